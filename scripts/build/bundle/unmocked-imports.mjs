// The libraries run inside applications, whose tests mock the file system. An import would follow such a mock, so this plugin binds the
// real functions when the library loads. esbuild drops those that are not used.
import { compiled } from './esbuild.mjs';

const MODULES = /^node:fs(\/promises)?$/;
const MEMBER_CODE = /[\\/]packages[\\/](host|server|storage|testing|tls)[\\/]dist[\\/]/;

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
        ...Object.keys(process.getBuiltinModule(path))
          .sort()
          .map((name) => `export const ${name} = /* @__PURE__ */ unmocked('${path}', '${name}', imported);`),
      ].join('\n'),
    }));
  },
};
