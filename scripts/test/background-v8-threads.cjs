// Preload (`node --require`) for Linux, which gives V8's compiler and collector threads the lowest priority. Three new members on two
// cores otherwise spend two fifths of their first seconds in those threads, while requests wait.
'use strict';
const { readdirSync, readFileSync } = require('node:fs');
const { constants, setPriority } = require('node:os');
const { isMainThread } = require('node:worker_threads');

if (isMainThread) {
  for (const thread of readdirSync('/proc/self/task')) {
    if (readFileSync(`/proc/self/task/${thread}/comm`, 'utf8').includes('V8Worker'))
      setPriority(Number(thread), constants.priority.PRIORITY_LOW);
  }
}
