// Becomes dist/commands/run.js, through which a checkout or the npm package runs a command or a worker.
'use strict';
const { existsSync, readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { dirname, join } = require('node:path');
const { readCache } = require('./cache-file.cjs');
const { createLoader } = require('./loader.cjs');

/** The bundler supplies these, and `MODULES`. */
const { names, lmdbVersion, scriptStart } = BUILD;

const lmdbFolder = () => join(dirname(require.resolve('lmdb')), '..');

/** The copy of LMDB's JavaScript must match the installed addon, and be the only one in its thread. */
function canUseLmdbScript() {
  const { version } = require(join(lmdbFolder(), 'package.json'));
  return version === lmdbVersion && require.cache[require.resolve('lmdb')] === undefined;
}

function find(name) {
  if (!names.includes(name) || (name === 'lmdb' && !canUseLmdbScript())) return undefined;
  const filename = join(__dirname, `${name}.script.js`);
  const bytes = existsSync(filename) ? readFileSync(filename) : undefined;
  const source = bytes?.toString();
  // A script that was bundled or minified is loaded as a module: what such a tool adds must not become global.
  if (!source?.startsWith(scriptStart)) return { filename, compiled: MODULES[name]() };
  return { filename, source, cachedData: readCache(name, bytes) };
}

function requireOther(name) {
  if (name === 'addon:lmdb')
    return createRequire(require.resolve('lmdb'))('node-gyp-build-optional-packages')(lmdbFolder());
  try {
    return require(name);
  } catch (error) {
    if (error.code !== 'MODULE_NOT_FOUND' || !Object.hasOwn(MODULES, name)) throw error;
    return MODULES[name]();
  }
}

module.exports = createLoader(find, requireOther);
