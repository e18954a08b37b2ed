// Renders docs/reference/API.md from the declarations in dist/types. TypeScript 7 has no compiler API for TypeDoc to use, but its
// output is regular: every top-level statement starts in the first column.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './setup.mjs';

/** Of `quorate/server`, only what `startMember` needs. The rest follows the member's internals. */
const ENTRY_POINTS = {
  client: () => true,
  server: ({ file, name }) =>
    /[\\/]embed[\\/](start-member|member-settings)\./.test(file) || name === 'SettingsError',
  testing: () => true,
};
const KINDS = {
  class: 'Classes',
  function: 'Functions',
  const: 'Constants',
  interface: 'Types',
  type: 'Types',
};

const STATEMENT =
  /^(\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)?((?:export|declare|type|interface) .*\n(?:[ }\])>].*\n)*)/gm;
const DECLARATION = /^(?:export )?(?:declare )?(?:abstract )?(class|function|const|interface|type) (\w+)/;
const REEXPORT = /^export (?:type )?(?:\{([^}]*)\}|\*) from ['"](.+)\.js['"]/;

function statementsOf(file) {
  return [...readFileSync(file, 'utf8').matchAll(STATEMENT)].map(([, comment = '', text]) => ({
    comment,
    text,
  }));
}

/** @returns {{ name: string, kind: string, comment: string, text: string, file: string }[]} what a declaration file exports */
export function exportsOf(file) {
  return statementsOf(file).flatMap(({ comment, text }) => {
    if (!text.startsWith('export ') || comment.includes('@deprecated')) return [];
    const [, kind, name] = DECLARATION.exec(text) ?? [];
    if (name !== undefined) return [{ name, kind, comment, text, file }, ...aliasedClass(file, name, text)];
    const [, list, target] = REEXPORT.exec(text) ?? [];
    if (target === undefined) return [];
    const all = exportsOf(join(dirname(file), `${target}.d.ts`));
    if (list === undefined) return all;
    return list.split(',').flatMap((item) => {
      const [original, alias = original] = item
        .trim()
        .replace(/^type /, '')
        .split(' as ');
      return all.filter((found) => found.name === original).map((found) => ({ ...found, name: alias }));
    });
  });
}

/** For `const Name: typeof Alias`, the imported class. */
function aliasedClass(file, name, text) {
  const alias = /^export declare const \w+: typeof (\w+);/.exec(text)?.[1];
  const target =
    alias && new RegExp(`as ${alias} \\} from '(.+)\\.js'`).exec(readFileSync(file, 'utf8'))?.[1];
  if (!target) return [];
  return exportsOf(join(dirname(file), `${target}.d.ts`))
    .filter((found) => found.name === name)
    .map((found) => ({ ...found, text: found.text.replace(`class ${name}`, `class ${alias}`) }));
}

function prose(comment) {
  return comment
    .replace(/^\/\*\*\s*(\* )?|\s*\*\/\n$/g, '')
    .replace(/^ \* ?/gm, '')
    .replace(/^@param (\w+) /gm, '\n`$1` ')
    .replace(/^@throws /gm, '\nThrows ');
}

/** Members with a computed name other than a well-known symbol are internal. */
function code(text) {
  return text
    .replace(/^export (declare )?/, '')
    .replace(
      /^ +(#private;|private .*|(get )?\[[A-Z_]+\].*[^{]|(get )?\[[A-Z_]+\].*\{\n(?: {8}.*\n)* {4}\}.*)\n/gm,
      '',
    )
    .replace(/^( {4})+/gm, (indent) => ' '.repeat(indent.length / 2));
}

function entryPoint(name, isListed) {
  const declarations = exportsOf(join(root, 'dist', 'types', name, 'index.d.ts')).filter(isListed);
  const names = [...new Set(declarations.map((declaration) => declaration.name))].sort();
  const named = (symbol) => declarations.filter((declaration) => declaration.name === symbol);
  const index = [...new Set(Object.values(KINDS))].flatMap((title) => {
    const links = names
      .filter((symbol) => KINDS[named(symbol)[0].kind] === title)
      .map((symbol) => `[${symbol}](#${symbol.toLowerCase()})`);
    return links.length === 0 ? [] : [`**${title}:** ${links.join(', ')}`];
  });
  const sections = names.flatMap((symbol) => [
    `### ${symbol}`,
    ...named(symbol)
      .map(({ comment }) => prose(comment))
      .filter(Boolean),
    `\`\`\`ts\n${named(symbol)
      .map(({ text }) => code(text))
      .join('')}\`\`\``,
  ]);
  return [`## quorate/${name}`, ...index, ...sections];
}

export function apiReference() {
  const parts = [
    '# API reference',
    "`npm run generate` writes this page from the package's type declarations. The guides are [Client](../CLIENT.md),\n" +
      '[Recipes](../RECIPES.md) and [Embedding and testing](../EMBEDDING.md). Of `quorate/server`, it covers `startMember`.',
    ...Object.entries(ENTRY_POINTS).flatMap(([name, isListed]) => entryPoint(name, isListed)),
  ];
  return `${parts.join('\n\n')}\n`;
}
