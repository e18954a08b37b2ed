// In a bundle without chunks, an import of a package's index evaluates every module behind it that any command uses. This
// plugin points each named import at the module that declares the name, so a command evaluates only what it needs.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { parseSync } from 'oxc-parser';

/** As tsc prints it. Any other form is left as it is. */
const NAMED_IMPORT = /^import \{ (.+?),? \} from ['"](@quorate\/.+|\..*\/index\.js)['"];$/gm;

const require = createRequire(import.meta.url);
const tables = new Map();

const resolve = (specifier, importer) =>
  specifier.startsWith('.') ? join(dirname(importer), specifier) : require.resolve(specifier);

/** @returns the file and the name that each export of a module comes from */
function exportsOf(file) {
  if (tables.has(file)) return tables.get(file);
  const table = new Map();
  tables.set(file, table);
  const { staticExports } = parseSync(file, readFileSync(file, 'utf8')).module;
  for (const { moduleRequest, importName, exportName } of staticExports.flatMap(({ entries }) => entries)) {
    const from = /^(\.|@quorate\/)/.test(moduleRequest?.value) && resolve(moduleRequest.value, file);
    if (from && importName.kind === 'AllButDefault') {
      for (const [name, origin] of exportsOf(from)) if (!table.has(name)) table.set(name, origin);
    } else {
      const origin = from && importName.kind === 'Name' && exportsOf(from).get(importName.name);
      table.set(exportName.name, origin || { file, name: exportName.name });
    }
  }
  return table;
}

/** The path is relative, so that the columns in a source map do not depend on the checkout's location. */
function directImport(binding, index, importer) {
  const [imported, local = imported] = binding.split(' as ');
  const { file, name } = exportsOf(index).get(imported) ?? { file: index, name: imported };
  return `import { ${name} as ${local} } from ${JSON.stringify(`./${relative(dirname(importer), file)}`)};`;
}

export const directImports = {
  name: 'direct-imports',
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]packages[\\/]\w+[\\/]dist[\\/].*\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(NAMED_IMPORT, (_, bindings, specifier) =>
        bindings
          .split(', ')
          .map((binding) => directImport(binding, resolve(specifier, path), path))
          .join(''),
      ),
    }));
  },
};
