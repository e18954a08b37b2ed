// An embedded member's threads skip the preloads in NODE_OPTIONS. A preload that must reach them passes its path to this function.
'use strict';
const { syncBuiltinESMExports } = require('node:module');
const threads = require('node:worker_threads');

module.exports = function preloadInThreads(path) {
  threads.Worker = new Proxy(threads.Worker, {
    construct(Worker, [entry, options], subclass) {
      const execArgv = [...(options?.execArgv ?? []), `--require=${path}`];
      return Reflect.construct(Worker, [entry, { ...options, execArgv }], subclass);
    },
  });
  syncBuiltinESMExports();
};
