import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { testDirectory } from '@quorate/base/testing';
import { writeInPool } from './bounded-write.ts';
import { type FileCallback, SyncThread } from './sync-thread.ts';

test('a write has exactly one outcome, whether it is in time, overdue or failed', async (t) => {
  const directory = testDirectory();
  const file = openSync(join(directory, 'file'), 'w');
  t.after(() => {
    closeSync(file);
    rmSync(directory, { recursive: true });
  });
  const thread = new SyncThread();
  while (!thread.isReady) await sleep(5);
  let position = 0;
  const sync = (descriptor: number, waitMs: number): Promise<unknown> =>
    new Promise((resolve) => {
      const late = (error: NodeJS.ErrnoException | undefined): void => resolve(error?.code ?? 'late');
      if (thread.write(descriptor, { bytes: Buffer.from('ab'), position, sync: true }, waitMs, late))
        resolve('in time');
      else assert.equal(thread.isReady, false);
    });

  const NOT_OPEN = 2 ** 30;
  const outcomes = new Set<unknown>();
  for (let round = 0; round < 20; round++, position++) {
    outcomes.add(await sync(file, 0));
    assert.equal(await sync(NOT_OPEN, 0), 'EBADF');
    assert.equal(await sync(NOT_OPEN, 60_000), 'EBADF');
  }
  assert.ok(outcomes.has('late'));
  const failure = await new Promise<NodeJS.ErrnoException | undefined>((resolve) =>
    thread.call(['syncDirectory', join(directory, 'café')], resolve),
  );
  assert.match(`${failure?.code} ${failure?.message}`, /^ENOENT .*café/);
  assert.equal(await sync(file, 60_000), 'in time');
  assert.equal(readFileSync(join(directory, 'file'), 'latin1'), `${'a'.repeat(21)}b`);
});

test('the event loop turns between writes that end before the previous callback does', async (t) => {
  const file = openSync(devNull, 'w');
  t.after(() => closeSync(file));
  const thread = new SyncThread();
  while (!thread.isReady) await sleep(5);
  const events: string[] = [];
  await new Promise<void>((resolve) => {
    const write = (left: number): void => {
      events.push('write');
      if (left === 0) {
        resolve();
        return;
      }
      setImmediate(() => events.push('turn'));
      thread.write(file, { bytes: Buffer.from('ab'), position: -1, sync: false }, 0, () => write(left - 1));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    };
    write(6);
  });
  assert.doesNotMatch(events.join(), /write,write,write/);
});

const needsLinux = { skip: process.platform !== 'linux' && 'it needs /proc' };

test(
  'every sync of the thread, and of the pool that stands in for it, reaches the kernel',
  needsLinux,
  async (t) => {
    // /dev/null and /proc accept every call but a sync. A power cut on ext4 does not reveal a missing sync of a directory.
    const file = openSync('/dev/null', 'w');
    t.after(() => closeSync(file));
    const thread = new SyncThread();
    while (!thread.isReady) await sleep(5);
    const failedCall = (start: (done: FileCallback) => unknown): Promise<unknown> =>
      new Promise((resolve) => {
        const done = (error: NodeJS.ErrnoException | undefined): void => resolve(error?.syscall);
        if (start(done) === true) resolve(undefined);
      });

    assert.equal(await failedCall((done) => thread.call(['syncDirectory', '/proc'], done)), 'fsync');
    const write = { bytes: Buffer.from('ab'), position: 0, sync: true };
    assert.equal(await failedCall((done) => writeInPool(file, write, done)), 'fdatasync');
    for (let round = 0; round < 20; round++)
      for (const waitMs of [0, 60_000])
        assert.equal(await failedCall((done) => thread.write(file, write, waitMs, done)), 'fdatasync');
  },
);

test('a thread that is ended at once finishes loading first', async () => {
  let hasRun = false;
  const thread: SyncThread = new SyncThread(() => {
    hasRun ||= thread.isRunning;
  });
  await thread.end();
  assert.ok(hasRun);
  assert.equal(thread.isRunning, false);
});
