// The libraries' `createRequire`. See ../node-globals.mjs.
import { createRequire as createLocalRequire } from 'node:module';
import { NodeArrayBuffer, nodeGlobal } from './node-globals.mjs';

/** The client loads these to verify a chain that OpenSSL refuses. A bundler includes only what is named literally. */
const BUNDLED = {
  'reflect-metadata': () => createLocalRequire(import.meta.url)('reflect-metadata'),
  '@peculiar/x509': () => createLocalRequire(import.meta.url)('@peculiar/x509'),
};

/** Loads dependencies outside a window's sandbox. Inside, they would resolve to their builds for browsers, and miss Node.js's globals. */
function createLibraryRequire(url) {
  const inside = createLocalRequire(url);
  // webpack replaces that call with undefined, because it cannot evaluate the argument.
  if (inside === undefined || (typeof document === 'undefined' && globalThis.ArrayBuffer === NodeArrayBuffer))
    return (name) => (BUNDLED[name] ?? inside)(name);
  const outside = nodeGlobal.process.getBuiltinModule('node:module').createRequire(url);
  return (name) => {
    // This library accepts only the dates and bytes of its own realm. So it stays inside, as the copy that is built with these
    // globals.
    if (name === '@peculiar/x509') return inside('./cjs/x509.js');
    return name === './x509.js' || name === 'reflect-metadata' ? inside(name) : outside(name);
  };
}

// Bundlers keep the declared name. An application's banner often imports `createRequire`, and the two would collide.
export { createLibraryRequire as createRequire };
