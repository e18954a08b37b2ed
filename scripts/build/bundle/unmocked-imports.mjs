// The libraries run inside applications, whose tests mock the file system. An import would follow such a mock, so this plugin binds the
// real functions when the library loads. esbuild drops those that are not used.
import { readFileSync } from 'node:fs';
import { filesUnder } from '../../setup.mjs';
import { compiled } from './esbuild.mjs';

const MODULES = /^node:fs(\/promises)?$/;
const MEMBER_PACKAGES = ['host', 'server', 'storage', 'testing', 'tls'];
const MEMBER_CODE = new RegExp(String.raw`[\\/]packages[\\/](${MEMBER_PACKAGES.join('|')})[\\/]dist[\\/]`);

/** What the members' code takes from a module. Its full list of exports differs between releases of Node.js, and so would the chunks' names. */
function namesUsed(path) {
  const imports = new RegExp(`^import (?:\\{([^}]*)\\}|\\* as (\\w+)) from '${path}'`, 'gm');
  const names = MEMBER_PACKAGES.flatMap((name) => filesUnder(compiled(name)))
    .filter((file) => file.endsWith('.js') && !file.endsWith('.test.js'))
    .flatMap((file) => {
      const text = readFileSync(file, 'utf8');
      return [...text.matchAll(imports)].flatMap(
        ([, list, namespace]) =>
          (list === undefined
            ? text.match(new RegExp(`(?<=\\b${namespace}\\.)\\w+`, 'g'))
            : list.match(/(?<=(?:^|,)\s*)\w+/g)) ?? [],
      );
    });
  return [...new Set(names)].sort();
}

export const unmockedImports = {
  name: 'unmocked-imports',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: MODULES }, ({ path, importer }) =>
      MEMBER_CODE.test(importer) ? { path, namespace: 'unmocked', sideEffects: false } : undefined,
    );
    onLoad({ filter: MODULES, namespace: 'unmocked' }, ({ path }) => ({
      resolveDir: compiled('host', 'runtime'),
      contents: [
        `import * as imported from '${path}';`,
        "import { unmocked } from './unmocked.js';",
        ...namesUsed(path).map(
          (name) => `export const ${name} = /* @__PURE__ */ unmocked('${path}', '${name}', imported);`,
        ),
      ].join('\n'),
    }));
  },
};
