// Runs the working directory's compile.js, and fails if V8 collects garbage meanwhile. A code cache includes the uninitialized
// padding of each bytecode array, which is zero only until the heap reuses memory.
'use strict';
const { resolve } = require('node:path');
const { GCProfiler, setFlagsFromString } = require('node:v8');

// A cache is valid only with the flags under which it was made. The heap keeps the sizes that it started with.
for (const flag of process.execArgv)
  if (flag.includes('-space-size=')) setFlagsFromString(flag.replace(/\d+$/, '0'));

const profiler = new GCProfiler();
profiler.start();
require(resolve('compile.js'));
if (profiler.stop().statistics.length > 0)
  throw new Error(
    'a garbage collection has made the code caches irreproducible; see LARGE_HEAP in scripts/release/code-caches.mjs',
  );
