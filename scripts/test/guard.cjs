// Preloaded into each test file's process: fails a file that runs past TEST_TIMEOUT_SECONDS, exits early, or has a member that logs
// a bug. It kills the child processes that are left behind, so that a failed test can neither hang the run nor leak members.
'use strict';
const { subscribe } = require('node:diagnostics_channel');
const { existsSync, readFileSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { isMainThread } = require('node:worker_threads');

if (isMainThread && process.env.NODE_TEST_CONTEXT !== undefined) {
  const children = [];
  subscribe('child_process', (message) => children.push(message.process));
  process.on('exit', () => {
    for (const child of children) if (child.pid !== undefined) child.kill('SIGKILL');
  });
  // The runner would take `process.exit(0)` for a pass. A process that a test forks inherits this file, and may exit as it likes.
  let mayExit = process.send !== undefined;
  process.once('beforeExit', () => (mayExit = true));
  process.on('exit', (code) => {
    if (code !== 0 || mayExit) return;
    console.error('process.exit(0) was called before the tests had finished');
    process.exitCode = 1;
  });
  if (process.send === undefined) failOnLoggedBugs();
  const seconds = Number(process.env.TEST_TIMEOUT_SECONDS);
  setTimeout(() => {
    console.error(`timed out after ${seconds} s; still open: ${process.getActiveResourcesInfo().join(', ')}`);
    process.exit(1);
  }, seconds * 1000).unref();
}

/** Threads and child processes inherit the variable. */
function failOnLoggedBugs() {
  const path = join(tmpdir(), `quorate-bugs-${process.pid}-${Date.now()}`);
  process.env.QUORATE_BUG_LOG = path;
  process.on('exit', () => {
    if (!existsSync(path)) return;
    console.error(`a member logged a bug: ${readFileSync(path, 'utf8')}`);
    rmSync(path);
    process.exitCode = 1;
  });
}
