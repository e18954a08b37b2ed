// Renders docs/reference/API.md from the declarations in dist/types.
import { publicDeclarations, resolve } from './declaration-files.mjs';

/** Of `quorate/server`, only what `startMember` needs. The rest follows the member's internals. */
const ENTRY_POINTS = {
  // An application leaves its `Connection` to `EtcdClient`.
  client: ({ name }) => name !== 'Connection',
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

/** The statements that declare an export. For `const Name: typeof Alias`, the class follows. */
function statementsOf({ file, alias: name, statements }) {
  return statements
    .filter(({ comment }) => !comment.includes('@deprecated'))
    .flatMap((statement) => {
      const alias = /^const \w+: typeof (\w+);/.exec(statement.code)?.[1];
      const aliased = alias === undefined ? [] : resolve(file, alias).statements;
      return [
        statement,
        ...aliased.map((found) => ({
          ...found,
          code: found.code.replace(`class ${name}`, `class ${alias}`),
        })),
      ];
    })
    .map((statement) => ({ ...statement, name }));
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

function entryPoint(name, isListed) {
  const declarations = publicDeclarations(name)
    .filter((declaration) => !declaration.isDeprecated && isListed(declaration))
    .flatMap(statementsOf);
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
    `\`\`\`ts\n${named(symbol).map(listing).join('')}\`\`\``,
  ]);
  return [`## quorate/${name}`, ...index, ...sections];
}

export function apiReference() {
  const parts = [
    '# API reference',
    "`npm run generate` writes this page from the package's type declarations. The guides are [Client](../CLIENT.md),\n" +
      '[Recipes](../RECIPES.md) and [Embedding and testing](../EMBEDDING.md). Of `quorate/server`, it covers `startMember`.\n' +
      'The declarations also have the class `Connection`, and the constructors that only the client calls.',
    ...Object.entries(ENTRY_POINTS).flatMap(([name, isListed]) => entryPoint(name, isListed)),
  ];
  return `${parts.join('\n\n')}\n`;
}
