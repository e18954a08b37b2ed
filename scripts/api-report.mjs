// Writes the public API of each entry point to test/api, from the declarations that the package ships.
// With `--check` it fails if a report is out of date, so that no change of the API goes unnoticed.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { root, setUp } from './setup.mjs';

const ENTRY_POINTS = ['client', 'server', 'testing'];
const DECLARATION =
  /^(export )?(?:declare )?(?:abstract )?(?:class|interface|type|const|function|namespace|enum) (\w+)/;

/** The compiler prints each statement at the start of a line, and indents the rest of it up to its closing bracket. */
function statementsOf(text) {
  return text
    .replace(/^ *\/\*\*[\s\S]*?\*\/\n| *\/\*\*.*?\*\//gm, '')
    .replace(/^ +(#private;|private .*)\n/gm, '')
    .split(/\n(?=[a-z])/)
    .map((statement) => statement.trim());
}

const modules = new Map();

/** `links` maps a local or exported name to [file, name], and `declarations` to its text. */
function moduleAt(file) {
  if (modules.has(file)) return modules.get(file);
  const module = { declarations: new Map(), links: new Map(), exported: new Set(), stars: [] };
  modules.set(file, module);
  for (const statement of statementsOf(readFileSync(file, 'utf8'))) {
    const [, isExported, declared] = DECLARATION.exec(statement) ?? [];
    const [, keyword, list] = /^(import|export) (?:type )?\{([^}]*)\}/.exec(statement) ?? [];
    const specifier = / from ['"](.*)['"];$/.exec(statement)?.[1];
    const source = specifier === undefined ? file : fileOf(file, specifier);
    if (declared !== undefined) {
      const text = statement.replace(/^(export )?(declare )?/, '');
      module.declarations.set(declared, [module.declarations.get(declared), text].filter(Boolean).join('\n'));
      if (isExported) module.exported.add(declared);
    } else if (list !== undefined) {
      for (const [, name, alias = name] of list.matchAll(/(?:type )?(\w+)(?: as (\w+))?/g)) {
        if (source !== undefined && (source !== file || alias !== name))
          module.links.set(alias, [source, name]);
        if (keyword === 'export') module.exported.add(alias);
      }
    } else if (/^export (type )?\* from/.test(statement)) module.stars.push(source);
    else if (/^(export|import) (type )?\* as/.test(statement) && source !== undefined) {
      throw new Error(`${file}: the report cannot follow a module namespace: ${statement}`);
    }
  }
  return module;
}

/** Undefined for a library. */
function fileOf(importer, specifier) {
  return specifier.startsWith('.') ? join(dirname(importer), specifier.replace(/\.js$/, '.d.ts')) : undefined;
}

function exportsOf(file) {
  const { exported, stars } = moduleAt(file);
  return [...[...exported].map((name) => [file, name]), ...stars.flatMap(exportsOf)];
}

function resolve(file, name) {
  const { declarations, links, stars } = moduleAt(file);
  if (declarations.has(name)) return { file, name, text: declarations.get(name) };
  const link = links.get(name) ?? stars.flatMap(exportsOf).find(([, exported]) => exported === name);
  return link && resolve(...link);
}

/** What a declaration names. The parameters of a constructor count only if they are exported: the others are internal wiring. */
function referencesOf({ file, text }) {
  const code = text.replace(/^ +constructor\(.*\);$/gm, '').replace(/^ +(readonly )?\w+\??[:(]/gm, '');
  return [...code.matchAll(/import\(['"](.*?)['"]\)\.(\w+)|'[^']*'|"[^"]*"|(\w+)/g)]
    .map(([, specifier, imported, word]) => {
      const source = specifier === undefined ? file : fileOf(file, specifier);
      return source && (imported ?? word) && resolve(source, imported ?? word);
    })
    .filter(Boolean);
}

/** Sorted by name and free of paths, so that moving a declaration changes nothing. `known` are those of earlier reports. */
function reportOf(entryPoint, known) {
  const sections = { Exports: [], 'Deprecated exports': [], 'Types that the exports use': [] };
  const add = (section, declaration, alias = declaration.name) => {
    known.add(`${declaration.file} ${declaration.name}`);
    const text = declaration.text.replace(/import\(['"]\..*?['"]\)\./g, '');
    sections[section].push({
      name: alias,
      text: alias === declaration.name ? text : `// exported as ${alias}\n${text}`,
    });
  };
  const isNew = ({ file, name }) => !known.has(`${file} ${name}`);
  const [current, deprecated] = [[], []];
  for (const [file, name] of exportsOf(join(root, 'dist', 'types', entryPoint, 'index.d.ts'))) {
    const isDeprecated = file.endsWith('deprecated.d.ts');
    const declaration = resolve(file, name);
    add(isDeprecated ? 'Deprecated exports' : 'Exports', declaration, name);
    (isDeprecated ? deprecated : current).push(declaration);
  }
  // The list grows during the loop.
  for (const declaration of current) {
    for (const used of referencesOf(declaration)) {
      if (!isNew(used)) continue;
      add('Types that the exports use', used);
      current.push(used);
    }
  }
  // Of the deprecated namespaces, the members are listed, but not the internal types behind those.
  for (const used of deprecated.flatMap(referencesOf)) if (isNew(used)) add('Deprecated exports', used);
  const order = (a, b) => (`${a.name} ${a.text}` < `${b.name} ${b.text}` ? -1 : 1);
  const parts = Object.entries(sections)
    .filter(([, list]) => list.length > 0)
    .flatMap(([title, list]) => [`// ${title}`, ...list.sort(order).map(({ text }) => text)]);
  return `// The public API of quorate/${entryPoint}. Generated by scripts/api-report.mjs.\n\n${parts.join('\n\n')}\n`;
}

setUp();
const known = new Set();
for (const entryPoint of ENTRY_POINTS) {
  const path = join(root, 'test', 'api', `${entryPoint}.txt`);
  const report = reportOf(entryPoint, known);
  if (!process.argv.includes('--check')) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, report);
  } else if (readFileSync(path, 'utf8').replaceAll('\r\n', '\n') !== report) {
    console.log(
      `FAILED: the API differs from ${relative(root, path)}; run node scripts/api-report.mjs, and check that the difference breaks no program`,
    );
    process.exitCode = 1;
  }
}
