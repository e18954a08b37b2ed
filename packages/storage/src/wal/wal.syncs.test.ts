import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { type Disk, DiskError, type DiskFile } from '@quorate/base';
import { FakeClock, testDirectory, threadlessDisk } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { Entry } from '@quorate/proto';
import { SLOW_SYNC_MS } from './limits.ts';
import { listSegments } from './names.ts';
import type { WalOptions } from './types.ts';
import { Wal, type WalCallback } from './wal.ts';

const START = { index: 0, term: 0 };
const SEGMENT_BYTES = 4096;

/** Real files, whose writes take 1 ms and whose syncs take `syncMs` on a fake clock. */
function setUp(t: TestContext, more: Partial<WalOptions> = {}) {
  const directory = testDirectory();
  const clock = new FakeClock({ defersAsTimers: true });
  const state = { syncMs: 5, failsWrites: false, unsyncedBytes: 0, openFiles: new Set<DiskFile>() };
  const disk: Disk = Object.assign(Object.create(nodeDisk), {
    ...threadlessDisk((callback) => clock.defer(callback)),
    syncDirectory() {},
  });
  disk.syncDirectoryAsync = (_, done) => clock.defer(() => done(undefined));
  disk.removeAsync = (path, done) => clock.defer(() => done(void rmSync(path)));
  disk.open = (path, mode) => {
    const real = nodeDisk.open(path, mode);
    const file: DiskFile = {
      path,
      read: real.read.bind(real),
      size: () => real.size(),
      truncate: (size) => real.truncate(size),
      close: () => state.openFiles.delete(file) && real.close(),
      write(from, start, length, position) {
        if (state.failsWrites) throw new DiskError('EIO', 'write', path);
        real.write(from, start, length, position);
        state.unsyncedBytes += length;
        clock.skip(1);
      },
      writeAsync: (_from, _start, _length, _position, done) => clock.defer(() => done(undefined)),
      dataSync() {
        state.unsyncedBytes = 0;
        clock.skip(state.syncMs);
      },
      dataSyncAsync: (done) => clock.defer(() => done(void file.dataSync())),
      truncateAsync: (size, done) => clock.defer(() => done(void real.truncate(size))),
      writeWithin(write, waitMs, late) {
        assert.equal(waitMs, 0, 'the log never waits for the disk');
        if (state.failsWrites) {
          clock.defer(() => late(new DiskError('EIO', 'write', path)));
          return false;
        }
        file.write(write.bytes, 0, write.bytes.length, write.position);
        write.writeMs = 1;
        if (write.sync) file.dataSyncAsync(late);
        return !write.sync;
      },
    };
    state.openFiles.add(file);
    return file;
  };
  const reports: string[] = [];
  const wal = Wal.create(disk, directory, Buffer.from('m'), {
    clock,
    segmentBytes: SEGMENT_BYTES,
    warn: (message) => reports.push(message),
    onSync: (ms) => reports.push(`sync ${ms}`),
    onWrite: (_, ms) => reports.push(`write ${ms}`),
    ...more,
  });
  const settle = (): void => {
    while (clock.step(Number.POSITIVE_INFINITY));
  };
  t.after(() => {
    wal.close();
    settle();
    rmSync(directory, { recursive: true });
    assert.equal(state.openFiles.size, 0);
  });
  const save = (bytes = 1): void =>
    wal.save(undefined, [Entry.create({ term: 1, index: wal.lastIndex + 1, data: Buffer.alloc(bytes) })]);
  /** @returns when and how the operation ends */
  const run = (operation: (done: WalCallback) => unknown): string => {
    const ends: string[] = [];
    operation((error) => ends.push(error?.code ?? 'later'));
    assert.equal(ends.length, 0, 'a callback never runs inside its call');
    assert.throws(save, /under way/);
    settle();
    return ends.join();
  };
  return {
    clock,
    directory,
    disk,
    wal,
    state,
    reports,
    save,
    run,
    settle,
    read: (from = START) => Wal.read(disk, directory, from),
  };
}

test('a sync never blocks, and a flush does not sync', (t) => {
  const { wal, state, save, run, read } = setUp(t);
  for (const bytes of [1, SEGMENT_BYTES, 1]) {
    const before = wal.bytesWritten;
    save();
    assert.equal(
      run((done) => wal.flushAsync(done)),
      'later',
    );
    assert.deepEqual(
      [read().entries.length, state.unsyncedBytes, wal.hasUnsyncedEntries],
      [wal.lastIndex, wal.bytesWritten - before, true],
    );
    save(bytes);
    assert.equal(
      run((done) => wal.syncAsync(done)),
      'later',
    );
    assert.deepEqual(
      [read().entries.length, state.unsyncedBytes, wal.hasUnsyncedEntries],
      [wal.lastIndex, 0, false],
    );
  }
});

test('without syncs, an asynchronous write still ends in a later turn', (t) => {
  const { wal, reports, save, run, read } = setUp(t, { unsafeNoSync: true });
  save();
  assert.equal(
    run((done) => wal.syncAsync(done)),
    'later',
  );
  wal.sync();
  assert.deepEqual([read().entries.length, reports.length, wal.hasUnsyncedEntries], [1, 1, false]);
});

test('a log that is closed during a sync keeps its file, and its lock while another thread writes', async (t) => {
  const { directory, wal, state, save, settle } = setUp(t);
  const lock = (): void => nodeDisk.lockDirectory(directory).release();
  save();
  wal.syncAsync(assert.ifError);
  wal.close();
  const unlocked = wal.unlocked();
  assert.equal(state.openFiles.size, 1);
  assert.throws(lock, { code: 'ELOCKED' });
  settle();
  await unlocked;
  lock();
});

test('writes and syncs are timed separately, and a slow sync is logged', (t) => {
  const { wal, state, reports, save, run } = setUp(t);
  for (const sync of [() => wal.sync(), () => run((done) => wal.syncAsync(done))]) {
    state.syncMs = SLOW_SYNC_MS;
    save();
    sync();
    state.syncMs++;
    sync();
    assert.deepEqual(reports.splice(0), [
      'write 1',
      `sync ${SLOW_SYNC_MS}`,
      `sync ${SLOW_SYNC_MS + 1}`,
      'slow fdatasync',
    ]);
  }
});

test('an asynchronous sync ends in the turn in which the disk reports it', (t) => {
  const { clock, wal } = setUp(t);
  const done = t.mock.fn(() => {});
  wal.syncAsync(done);
  clock.step(Number.POSITIVE_INFINITY);
  assert.equal(done.mock.callCount(), 1);
});

test('a failed write ends an asynchronous sync and poisons the log', (t) => {
  const { wal, state, save, run } = setUp(t);
  save();
  state.failsWrites = true;
  assert.equal(
    run((done) => wal.syncAsync(done)),
    'DISK',
  );
  assert.throws(save, { code: 'POISONED' });
});

test('each segment repeats the last hard state that is not empty', (t) => {
  const { wal, save, read } = setUp(t);
  const stateInNextSegment = () => {
    wal.save({ term: 0, vote: 0n, commit: 0 }, []);
    for (const bytes of [SEGMENT_BYTES, 1]) {
      save(bytes);
      wal.saveSnapshot({ index: wal.lastIndex, term: 1 });
    }
    return read({ index: wal.lastIndex, term: 1 }).hardState;
  };
  const [first, second] = [
    { term: 1, vote: 0n, commit: 0 },
    { term: 2, vote: 3n, commit: 10 },
  ];
  wal.save(first, []);
  assert.deepEqual(stateInNextSegment(), first);
  wal.restartAt({ index: 10, term: 1 }, second, [Entry.create({ index: 11, term: 1 })]);
  const { entries, hardState } = read({ index: 10, term: 1 });
  assert.deepEqual([entries.length, hardState, wal.lastIndex, stateInNextSegment()], [1, second, 11, second]);
});

test('a purge keeps the unreleased and the requested segments, and can be repeated after a failure', (t) => {
  const { directory, disk, wal, reports, save, settle } = setUp(t);
  for (let at = 0; at < 7; at++) {
    save(SEGMENT_BYTES);
    wal.sync();
    settle();
  }
  const purge = (kept: number): string => {
    wal.purge(kept);
    assert.deepEqual(wal.purge(kept), []);
    settle();
    return listSegments(disk, directory)
      .map(({ firstIndex }) => firstIndex)
      .join('');
  };
  wal.releaseTo(4);
  wal.releaseTo(3);
  assert.deepEqual([0, 9, 7, 1].map(purge), ['02345678', '02345678', '2345678', '345678']);
  wal.releaseTo(100);
  for (const [method, left] of [
    ['removeAsync', '345678'],
    ['syncDirectoryAsync', '45678'],
  ] as const) {
    let fail = (): void => {};
    const { mock } = t.mock.method(disk, method, (path: string, done: (error: DiskError) => void) => {
      fail = () => done(new DiskError('EIO', method, path));
    });
    assert.equal(purge(1), left);
    fail();
    assert.equal(reports.pop(), 'could not purge a WAL segment');
    mock.restore();
  }
  assert.equal(purge(1), '78');
});
