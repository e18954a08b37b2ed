import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const imports = `
  import { writeSync } from 'node:fs';
  import { Worker, parentPort } from 'node:worker_threads';
  import { parkAtExit, parkIfAsked } from ${JSON.stringify(new URL('./thread-parking.js', import.meta.url))};
  parentPort?.on('message', parkIfAsked);`;

const startWorker = (source: string, onMessage: string) => `
  const url = new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(imports + source)}`)});
  parkAtExit(new Worker(url, { execArgv: [] }).on('message', () => ${onMessage}));`;

/** Exits while a worker's own worker is blocked. */
function exitDuringCall(blockedMs: number) {
  const call = `
    parentPort.postMessage('busy');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockedMs});
    writeSync(1, 'returned');`;
  const script =
    imports + startWorker(startWorker(call, "parentPort.postMessage('busy')"), 'process.exit(3)');
  const options = { encoding: 'utf8', timeout: 30_000, killSignal: 'SIGKILL' } as const;
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], options);
  return [status, stdout];
}

test('an exit lets nested threads finish their current turn', () => {
  assert.deepEqual(exitDuringCall(50), [3, 'returned']);
});

test('a thread that never responds does not prevent the exit', () => {
  assert.deepEqual(exitDuringCall(Number.POSITIVE_INFINITY), [3, '']);
});
