// Runs the scripts that the commands consist of. Node.js's own loaders take no code cache, and cost more than the scripts do.
'use strict';
const { runScript } = require('../../../../packages/host/dist/runtime/code-cache.js');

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

/**
 * @param find returns a script's `filename` with its `source` and optional `cachedData`, or with its `compiled` function;
 *   undefined if no script has the name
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
    (found.compiled ?? runScript(found))(module, module.exports, load, found.filename);
    return module.exports;
  }

  function load(name) {
    if (!loaded.has(name)) loaded.set(name, evaluate(name));
    return loaded.get(name);
  }

  return load;
};
