import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const imports = `
  import { writeSync } from 'node:fs';
  import { parentPort } from 'node:worker_threads';
  import { ManagedWorker, parkIfAsked, requireParking } from ${JSON.stringify(new URL('./thread-parking.js', import.meta.url))};
  parentPort?.on('message', parkIfAsked);`;

const startWorker = (source: string, onMessage: string) => `
  const url = new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(imports + source)}`)});
  new ManagedWorker(url, {}).on('message', () => ${onMessage});`;

const block = (blockedMs: number) => `
  parentPort.postMessage('busy');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockedMs});
  writeSync(1, 'returned');`;

/** Exits while a worker's own worker is busy. */
function exitDuringCall(call: string) {
  const script =
    imports + startWorker(startWorker(call, "parentPort.postMessage('busy')"), 'process.exit(3)');
  const options = { encoding: 'utf8', timeout: 30_000, killSignal: 'SIGKILL' } as const;
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], options);
  return [status, stdout];
}

test('an exit lets nested threads finish their current turn', () => {
  assert.deepEqual(exitDuringCall(block(50)), [3, 'returned']);
});

test('a thread that never responds does not prevent the exit', () => {
  assert.deepEqual(exitDuringCall(block(Number.POSITIVE_INFINITY)), [3, '']);
});

test('an exit waits for a slow call of a thread that must be parked', () => {
  assert.deepEqual(exitDuringCall(`requireParking(); ${block(1500)}`), [3, 'returned']);
});

test('an exit does not wait for a thread that has ended meanwhile', () => {
  assert.deepEqual(exitDuringCall(`requireParking(); ${block(50)} process.exit();`), [3, 'returned']);
});
