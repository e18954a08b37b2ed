// Preloaded into each test file's process: a worker thread of the product starts from its bundle in dist/, as it does in the package.
// Loading its modules one by one would be most of the cost of a test that opens a store.
'use strict';
const { syncBuiltinESMExports } = require('node:module');
const { join } = require('node:path');
const { pathToFileURL } = require('node:url');
const threads = require('node:worker_threads');

const root = pathToFileURL(join(__dirname, '..', '..')).href;

function bundleOf(entry) {
  const isWorker = entry instanceof URL && entry.href.startsWith(`${root}/packages/`);
  const name = isWorker ? /[^/]+-worker\.js$/.exec(entry.href)?.[0] : undefined;
  return name === undefined ? entry : new URL(`${root}/dist/${name}`);
}

threads.Worker = new Proxy(threads.Worker, {
  construct: (Worker, [entry, options], subclass) =>
    Reflect.construct(Worker, [bundleOf(entry), options], subclass),
});
syncBuiltinESMExports();
