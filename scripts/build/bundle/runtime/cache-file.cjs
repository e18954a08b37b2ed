// The code cache of an installed script. V8 checks only the source's length, so the file starts with a copy of the source.
// V8 also crashes on damaged content, so the cache follows twice. Comparing the two needs no module, as a checksum would.
'use strict';
const { mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } = require('node:fs');
const { dirname, join } = require('node:path');

/** Older versions of V8 would accept the cache of another build of the same version. The size tells builds apart. */
function pathOf(name) {
  const runtime = [process.version, process.platform, process.arch, statSync(process.execPath).size];
  return join(__dirname, 'cache', runtime.join('-'), name);
}

/** @returns undefined unless this Node.js has compiled exactly this source, and the result is intact */
exports.readCache = (name, source) => {
  try {
    const file = readFileSync(pathOf(name));
    const middle = (source.length + file.length) >>> 1;
    const cachedData = file.subarray(source.length, middle);
    const isValid =
      source.equals(file.subarray(0, source.length)) && cachedData.equals(file.subarray(middle));
    return isValid ? cachedData : undefined;
  } catch {
    return undefined;
  }
};

/** Replaces the file atomically, because a command may be starting. */
exports.writeCache = (name, source, cachedData) => {
  const path = pathOf(name);
  const partial = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  try {
    writeFileSync(partial, Buffer.concat([source, cachedData, cachedData]), { flush: true });
    renameSync(partial, path);
  } finally {
    rmSync(partial, { force: true });
  }
};
