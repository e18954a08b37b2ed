// Loads the libraries that a member needs late or never. The client must not import this file, because a bundler follows every name in it.
import { createRequire } from 'node:module';
import { hostProcess } from './host-process.ts';

/** Spelled out, because tools that copy an application's dependencies, such as Next.js's standalone output, follow only literal names. */
const LIBRARIES = {
  '@node-rs/bcrypt': () => createRequire(import.meta.url)('@node-rs/bcrypt'),
  '@node-rs/crc32': () => createRequire(import.meta.url)('@node-rs/crc32'),
  koffi: () => createRequire(import.meta.url)('koffi'),
  lmdb: () => createRequire(import.meta.url)('lmdb'),
  'prom-client': () => createRequire(import.meta.url)('prom-client'),
  ws: () => createRequire(import.meta.url)('ws'),
  yaml: () => createRequire(import.meta.url)('yaml'),
};

/** Whether a test's DOM environment, such as jsdom, has added or replaced globals. */
function isUnderDom(): boolean {
  return 'document' in globalThis || !(Buffer.alloc(0).buffer instanceof globalThis.ArrayBuffer);
}

/** Under a DOM, it loads outside the test's sandbox. Inside, a library would resolve to its build for browsers, and miss Node.js's globals. */
export function loadLibrary(name: keyof typeof LIBRARIES): unknown {
  if (!isUnderDom()) return LIBRARIES[name]();
  return hostProcess()
    .getBuiltinModule('node:module')
    .createRequire(import.meta.url)(name);
}
