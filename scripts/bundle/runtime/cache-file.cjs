// The code cache of an installed script. V8 checks only the source's length, so the file starts with a copy of the source.
'use strict';
const { mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } = require('node:fs');
const { dirname, join } = require('node:path');

/** Older versions of V8 would accept the cache of another build of the same version. The size tells builds apart. */
function pathOf(name) {
  const runtime = [process.version, process.platform, process.arch, statSync(process.execPath).size];
  return join(__dirname, 'cache', runtime.join('-'), name);
}

/** @returns undefined unless this Node.js has compiled exactly this source */
exports.readCache = (name, source) => {
  try {
    const file = readFileSync(pathOf(name));
    return source.equals(file.subarray(0, source.length)) ? file.subarray(source.length) : undefined;
  } catch {
    return undefined;
  }
};

/** V8 does not verify the content, so not even a power cut may leave a partial file. */
exports.writeCache = (name, source, cachedData) => {
  const path = pathOf(name);
  const partial = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  try {
    writeFileSync(partial, Buffer.concat([source, cachedData]), { flush: true });
    renameSync(partial, path);
  } finally {
    rmSync(partial, { force: true });
  }
};
