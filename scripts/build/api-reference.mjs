// Renders docs/reference/API.md from the declarations in dist/types.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync } from 'oxc-parser';
import { root } from '../setup.mjs';

const KINDS = {
  class: 'Classes',
  function: 'Functions',
  const: 'Constants',
  interface: 'Types',
  type: 'Types',
};

/** The exports of an entry point. The rollup adds `_2` to a name that is taken, as by the constant that exports a class. */
function statementsOf(entryPoint) {
  const text = readFileSync(join(root, 'dist', 'types', `${entryPoint}.d.ts`), 'utf8');
  const { program, comments } = parseSync('index.d.ts', text);
  return program.body.flatMap(({ start, end }) => {
    const [, isExported, code, kind, name, isAliased] =
      /^(export )?declare ((?:abstract )?(\w+) (\w+?)(_2)?\b.*)/s.exec(text.slice(start, end)) ?? [];
    if (!isExported && !(isAliased && kind === 'class')) return [];
    const comment = comments.find((candidate) => candidate.end + 1 === start);
    return {
      name,
      kind,
      code: code.replace(/^ +(#private;|private .*)\n/gm, '').replace(/_2\b/g, ''),
      comment: comment === undefined ? '' : text.slice(comment.start, start),
    };
  });
}

/** Examples are for editors, because the guides have their own. */
function withoutExamples(text) {
  return text
    .replace(/^ *\* @example\n[\s\S]*?(?=^ *\*\/)/gm, '')
    .replace(/\/\*\*\n +\* (.*)\n +\*\//g, '/** $1 */');
}

function prose(comment) {
  return withoutExamples(comment)
    .replace(/^\/\*\*\s*(\* )?|\s*\*\/\n$/g, '')
    .replace(/^ \* ?/gm, '')
    .replace(/^@param (\w+) /gm, '\n`$1` ')
    .replace(/^@throws /gm, '\nThrows ');
}

/** A constructor that takes one of the client's own parts, which an application does not have. */
const INTERNAL_CONSTRUCTOR = /^( +\/\*\*.*\*\/\n)? +constructor\((caller|scope|hub|http): .*\n/gm;
/** The `name` of an error repeats that of its class. */
const ERROR_NAME = /^ +readonly name = "\w+Error";\n/gm;

/** Members with a computed name other than a well-known symbol are internal. */
function listing({ code }) {
  return `${withoutExamples(code)}\n`
    .replace(/^ +((get )?\[[A-Z_]+\].*[^{]|(get )?\[[A-Z_]+\].*\{\n(?: {8}.*\n)* {4}\}.*)\n/gm, '')
    .replace(INTERNAL_CONSTRUCTOR, '')
    .replace(ERROR_NAME, '')
    .replace(/^( +readonly \w+\?: .*) \| undefined;$/gm, '$1;')
    .replace(/^( {4})+/gm, (indent) => ' '.repeat(indent.length / 2));
}

function entryPoint(name) {
  const declarations = statementsOf(name);
  const names = [...new Set(declarations.map((declaration) => declaration.name))].sort();
  const named = (symbol) => {
    const all = declarations.filter((declaration) => declaration.name === symbol);
    // The type and the constant that export a class under its own name would seem to refer to themselves.
    const isClass = all.some(({ kind }) => kind === 'class');
    return isClass ? all.filter(({ kind }) => kind !== 'type' && kind !== 'const') : all;
  };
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
    `\`\`\`ts\n${named(symbol).map(listing).join('')}\`\`\``,
  ]);
  return [`## quorate/${name}`, ...index, ...sections];
}

export function apiReference() {
  const parts = [
    '# API reference',
    "`npm run generate` writes this page from the package's type declarations. The guides are [Client](../CLIENT.md),\n" +
      '[Recipes](../RECIPES.md) and [Embedding and testing](../EMBEDDING.md). It lists every export.',
    ...['client', 'server', 'testing'].flatMap(entryPoint),
  ];
  return `${parts.join('\n\n')}\n`;
}
