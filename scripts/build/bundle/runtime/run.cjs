// Becomes dist/commands/run.js, through which a checkout or the npm package runs a command or a worker.
'use strict';
const { readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { dirname, join } = require('node:path');
const { readCache } = require('./cache-file.cjs');
const { createLoader } = require('./loader.cjs');

/** The bundler supplies these. */
const { names, lmdbVersion } = BUILD;

const lmdbFolder = () => join(dirname(require.resolve('lmdb')), '..');

/** The copy of LMDB's JavaScript must match the installed addon, and be the only one in its thread. */
function canUseLmdbScript() {
  const { version } = require(join(lmdbFolder(), 'package.json'));
  return version === lmdbVersion && require.cache[require.resolve('lmdb')] === undefined;
}

function find(name) {
  if (!names.includes(name) || (name === 'lmdb' && !canUseLmdbScript())) return undefined;
  const filename = join(__dirname, `${name}.script.js`);
  const source = readFileSync(filename);
  return { filename, source: source.toString(), cachedData: readCache(name, source) };
}

function requireOther(name) {
  if (name !== 'addon:lmdb') return require(name);
  return createRequire(require.resolve('lmdb'))('node-gyp-build-optional-packages')(lmdbFolder());
}

module.exports = createLoader(find, requireOther);
