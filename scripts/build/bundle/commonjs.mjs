// The CommonJS form of the library entry points, for loaders that cannot require an ES module, such as Jest's.
//
// A process must hold one copy of each error class. esbuild cannot split CommonJS output, so the ES chunks are converted
// one by one and stay shared. The conditions in package.json's `exports` give `import` and `require` the same form:
// `module-sync` (Node.js) and `module` (bundlers) select the ES modules for both, and `node-addons` selects CommonJS for
// both in a Node.js whose require() of ES modules is turned off.
import { basename, join } from 'node:path';
import { transform } from 'esbuild';

/** Dependencies that exist only as ES modules, by the name of their CommonJS copy. */
export const ES_ONLY_LIBRARIES = { jose: 'jose', x509: '@peculiar/x509' };

/** The ES modules use the copy of `jose` too. The original refuses a Buffer under jsdom, and the copy is built with `nodeGlobals`. */
export const copiedJose = {
  name: 'copied-jose',
  setup({ onResolve }) {
    onResolve({ filter: /^jose$/ }, () => ({ path: './cjs/jose.js', external: true }));
  },
};

/** The same for `@peculiar/x509`, which `createRequire` loads, so that no plugin sees it. */
export const withCopiedX509 = (text) => text.replaceAll('("@peculiar/x509")', '("./cjs/x509.js")');

const MODULE_URL = 'const __moduleUrl = require("node:url").pathToFileURL(__filename).href;';

/** @returns [path under `directory`, text] for each of the ES chunks */
export function toCommonJs(chunks, directory) {
  return Promise.all(
    chunks.map(async ({ path, text }) => {
      let { code } = await transform(text, {
        format: 'cjs',
        platform: 'node',
        target: 'node26',
        supported: { 'dynamic-import': false },
        define: { 'import.meta.url': '__moduleUrl' },
        banner: `"use strict";\n${MODULE_URL}`,
      });
      for (const [file, name] of Object.entries(ES_ONLY_LIBRARIES))
        for (const specifier of [name, `./cjs/${file}.js`])
          code = code.replaceAll(`("${specifier}")`, `("./${file}.js")`);
      return [join(directory, basename(path)), code];
    }),
  );
}
