// Reads the declarations in dist/types. TypeScript 7 has no compiler API, but its output is regular: each statement
// starts with a keyword in the first column.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../setup.mjs';

const COMMENT = String.raw`\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n`;
/** A statement runs up to the next line that starts with a lowercase letter, less the comments before that line. */
const STATEMENT = new RegExp(String.raw`^(${COMMENT})?([a-z].*\n(?:(?!(?:${COMMENT})*[a-z]).*\n)*)`, 'gm');
const DECLARATION =
  /^(export )?(?:declare )?(?:abstract )?(class|interface|type|const|function|namespace|enum) (\w+)/;

const modules = new Map();

/** `links` maps a local or exported name to [file, name], and `declarations` to its statements. */
function moduleAt(file) {
  if (modules.has(file)) return modules.get(file);
  const module = { declarations: new Map(), links: new Map(), exported: new Set(), stars: [] };
  modules.set(file, module);
  for (const [, comment = '', text] of readFileSync(file, 'utf8').matchAll(STATEMENT)) {
    const statement = text.trim();
    const [, isExported, kind, declared] = DECLARATION.exec(statement) ?? [];
    const [, keyword, list] = /^(import|export) (?:type )?\{([^}]*)\}/.exec(statement) ?? [];
    const specifier = / from ['"](.*)['"];$/.exec(statement)?.[1];
    const source = specifier === undefined ? file : fileOf(file, specifier);
    if (declared !== undefined) {
      const earlier = module.declarations.get(declared) ?? [];
      const code = statement
        .replace(/^(export )?(declare )?/, '')
        .replace(/^ +(#private;|private .*)\n/gm, '');
      module.declarations.set(declared, [...earlier, { kind, comment, code }]);
      if (isExported) module.exported.add(declared);
    } else if (list !== undefined) {
      for (const [, name, alias = name] of list.matchAll(/(?:type )?(\w+)(?: as (\w+))?/g)) {
        if (source !== undefined && (source !== file || alias !== name))
          module.links.set(alias, [source, name]);
        if (keyword === 'export') module.exported.add(alias);
      }
    } else if (/^export (type )?\* from/.test(statement)) module.stars.push(source);
    else if (/^(export|import) (type )?\* as/.test(statement) && source !== undefined) {
      throw new Error(`${file}: cannot follow a module namespace: ${statement}`);
    }
  }
  return module;
}

/** Undefined for a library. */
export function fileOf(importer, specifier) {
  return specifier.startsWith('.') ? join(dirname(importer), specifier.replace(/\.js$/, '.d.ts')) : undefined;
}

/** @returns {[file: string, name: string][]} */
function exportsOf(file) {
  const { exported, stars } = moduleAt(file);
  return [...[...exported].map((name) => [file, name]), ...stars.flatMap(exportsOf)];
}

/** Follows a name that a file uses or exports to its declaration: `{ file, name, statements }`. */
export function resolve(file, name) {
  const { declarations, links, stars } = moduleAt(file);
  if (declarations.has(name)) return { file, name, statements: declarations.get(name) };
  const link = links.get(name) ?? stars.flatMap(exportsOf).find(([, exported]) => exported === name);
  return link && resolve(...link);
}

/** What `quorate/NAME` exports. `alias` is the exported name. */
export function publicDeclarations(entryPoint) {
  return exportsOf(join(root, 'dist', 'types', entryPoint, 'index.d.ts')).map(([file, alias]) => ({
    ...resolve(file, alias),
    alias,
    isDeprecated: file.endsWith('deprecated.d.ts'),
  }));
}
