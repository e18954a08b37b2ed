// Preload (`node --require`) that imitates macOS on Linux: the platform's name, the pages of Apple Silicon, and no /proc.
// macos.c, which goes in LD_PRELOAD, adds its semaphores and its slow flushes.
'use strict';
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');

// The addons choose their binaries by platform.
for (const addon of ['koffi', 'lmdb', '@node-rs/crc32', '@node-rs/bcrypt']) require(addon);
Object.defineProperty(process, 'platform', { value: 'darwin' });
require('./16k-pages.cjs');

// Node.js itself still needs /proc, so it is only hidden from node:fs.
const hide = (path) => (typeof path === 'string' ? path.replace(/^\/proc\b/, '/nonexistent$&') : path);
const hiding = {
  apply: (native, self, [path, ...rest]) => Reflect.apply(native, self, [hide(path), ...rest]),
};
for (const functions of [fs, fs.promises])
  for (const name of Object.keys(functions))
    if (/^(access|exists|l?stat|open(dir)?|read(dir|link|File)|realpath|writeFile)(Sync)?$/.test(name))
      functions[name] = new Proxy(functions[name], hiding);
syncBuiltinESMExports();
require('./in-threads.cjs')(__filename);
