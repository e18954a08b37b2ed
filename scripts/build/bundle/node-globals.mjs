// The libraries run inside applications, whose tests may use jsdom or happy-dom. These either replace some of Node.js's globals, or
// run the test in a sandbox that has only those of a browser. So the build points the libraries at runtime/node-globals.mjs.
//
// `AbortController` stays the environment's, because applications pass the client's signals to its other functions.
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';

const GLOBALS = fileURLToPath(new URL('./runtime/node-globals.mjs', import.meta.url));

/** Replaced even without a sandbox. A Buffer is not an instance of jsdom's Uint8Array. */
const REPLACED = ['ArrayBuffer', 'Uint8Array', 'URL', 'URLSearchParams'];

/** Missing or different in a sandbox, where a timer is a number, for example. They are looked up at each use. */
const SANDBOXED = [
  ...['Timeout', 'Interval', 'Immediate'].flatMap((name) => [`set${name}`, `clear${name}`]),
  ...[
    'queueMicrotask',
    'performance',
    'structuredClone',
    'TextEncoder',
    'TextDecoder',
    'crypto',
    'CryptoKey',
  ],
  ...['fetch', 'Headers', 'Request', 'Response', 'ReadableStream', 'WritableStream', 'TransformStream'],
];

/** Options for esbuild. */
export const nodeGlobals = {
  inject: [GLOBALS],
  define: Object.fromEntries([
    ...REPLACED.map((name) => [name, `Node${name}`]),
    ...SANDBOXED.map((name) => [name, `nodeGlobal.${name}`]),
  ]),
};

/** Does the same to a folder of ES modules that are shipped without bundling. It rewrites them in place. */
export function bindToNodeGlobals(folder) {
  const names = ['nodeGlobal', ...REPLACED.map((name) => `Node${name}`)];
  for (const file of readdirSync(folder, { recursive: true }).filter((name) => name.endsWith('.js'))) {
    const path = join(folder, file);
    const { code } = transformSync(readFileSync(path, 'utf8'), { define: nodeGlobals.define });
    const used = names.filter((name) => code.includes(name));
    const globals = `./${'../'.repeat(file.split(sep).length - 1)}node-globals.mjs`;
    if (used.length > 0) writeFileSync(path, `import { ${used.join(', ')} } from '${globals}';\n${code}`);
  }
  cpSync(GLOBALS, join(folder, 'node-globals.mjs'));
}
