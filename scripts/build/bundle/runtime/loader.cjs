// Runs the scripts that the commands consist of. Node.js's own loaders take no code cache, and cost more than the scripts do.
'use strict';
const { Script } = require('node:vm');
const { getEnvironmentData, setEnvironmentData } = require('node:worker_threads');

/** Most runs use few of these. They are part of the executable, so loading one later needs no file and cannot fail. */
const LAZY_BUILT_IN =
  /^node:(child_process|crypto|dns|https?|net|os|perf_hooks|readline|tls|tty|v8|zlib|\w+\/promises)$/;

/** An object that inherits a module's exports from the first time that one is read. */
function lazily(load) {
  const get = (_, key) => {
    if (key === '__esModule') return undefined;
    return Object.setPrototypeOf(lazy, load())[key];
  };
  const lazy = Object.create(new Proxy({}, { get }));
  return lazy;
}

/** Where a cache's header has the hash of V8's flags. */
const FLAGS_HASH_OFFSET = 12;
/** The hash that V8 has accepted in this process. Threads inherit it. */
const INITIAL_FLAGS = 'quorate.initialV8Flags';

const flagsOf = (cache) =>
  cache?.length >= FLAGS_HASH_OFFSET + 4 ? cache.readUInt32LE(FLAGS_HASH_OFFSET) : Number.NaN;

/**
 * `etcd` sets flags of the collector and the optimizers before it starts threads, and V8 would then reject their caches. Bytecode
 * for the initial flags is still valid, as is that of the code which is already running.
 */
function forCurrentFlags(cache) {
  if (flagsOf(cache) !== getEnvironmentData(INITIAL_FLAGS)) return cache;
  const copy = Buffer.from(cache);
  copy.writeUInt32LE(flagsOf(new Script('').createCachedData()), FLAGS_HASH_OFFSET);
  return copy;
}

/** If V8 rejects the cache, it compiles the source. */
function compile({ filename, source, cachedData }) {
  const script = new Script(source, { filename, cachedData: forCurrentFlags(cachedData) });
  if (script.cachedDataRejected === false) setEnvironmentData(INITIAL_FLAGS, flagsOf(cachedData));
  return script.runInThisContext();
}

/**
 * @param find returns a script's `filename`, `source` and optional `cachedData`, or undefined if no script has the name
 * @param requireOther loads all other modules
 * @returns the scripts' `require`
 */
exports.createLoader = (find, requireOther) => {
  const loaded = new Map([
    ['node:module', { createRequire: () => load }],
    // The client imports it for schedules, which no command runs.
    ['croner', lazily(() => evaluate('croner'))],
  ]);

  function evaluate(name) {
    if (name.startsWith('node:'))
      return LAZY_BUILT_IN.test(name) ? lazily(() => require(name)) : require(name);
    const found = find(name);
    if (found === undefined) return requireOther(name);
    const module = { exports: {} };
    compile(found)(module, module.exports, load, found.filename);
    return module.exports;
  }

  function load(name) {
    if (!loaded.has(name)) loaded.set(name, evaluate(name));
    return loaded.get(name);
  }

  return load;
};
