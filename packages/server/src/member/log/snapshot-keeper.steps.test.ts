import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfState } from '@quorate/proto';
import { silentLogger } from '../../contracts/logger.ts';
import {
  CATCH_UP_BYTES,
  ENTRY_OVERHEAD_BYTES,
  LOG_HOLD_BYTES,
  LOG_HOLD_MS,
  MAX_SNAPSHOT_LOG_BYTES,
  SNAPSHOT_LOG_BYTES,
  SNAPSHOT_LOG_FACTOR,
  SNAPSHOT_MIN_INTERVAL_MS,
  TRIM_SHARE,
} from '../limits.ts';
import { TestClock } from '../testing/test-clock.ts';
import { SnapshotKeeper, type SnapshotKeeperOptions } from './snapshot-keeper.ts';

const STEPS = [
  'serialize',
  'commit',
  'file',
  'record',
  'release 150',
  'discard 110',
  'purge WAL 5',
  'purge files',
  'saved in 8 ms',
];

/** A keeper with a snapshot at index 100, whose effects are listed. Each takes a millisecond. */
function setUp() {
  const clock = new TestClock();
  const steps: string[] = [];
  const world = { failAt: '', stopAt: '', entryBytes: 0, snapshotBytes: 0, followers: [] as object[] };
  const settings = { snapshotCount: 1000, snapshotCatchupEntries: 40, maxWals: 5 };
  const step = (name: string): boolean => {
    steps.push(name);
    clock.skip(1);
    if (name === world.stopAt) void keeper.stop();
    return name !== world.failAt;
  };
  const keeper: SnapshotKeeper = new SnapshotKeeper({
    clock,
    settings,
    logger: silentLogger,
    snapshotIndex: 100,
    kv: { consistentIndex: Number.POSITIVE_INFINITY },
    v2: {
      beginSave: (slices = 0) => ({
        step: () => slices++ > 0 || !step('serialize'),
        cancel() {},
        sizeBytes: world.snapshotBytes,
      }),
    },
    backend: { forceCommit: async () => step('commit') },
    snapshotter: {
      savePartsAsync: (_parts: unknown, _metadata: unknown, done: (error: unknown) => void) =>
        clock.defer(() => done(step('file') ? undefined : 'EIO')),
      purge: () => step('purge files'),
    },
    record: async () => step('record'),
    wal: {
      releaseTo: (index: number) => assert.ok(step(`release ${index}`)),
      purge: (kept: number) => [step(`purge WAL ${kept}`)],
    },
    node: {
      log: { first: 101, entryAt: () => ({ data: { length: world.entryBytes } }) },
      replication: () => world.followers,
      discardThrough: (index: number) => step(`discard ${index}`),
    },
    onSaved: (durationMs: number) => step(`saved in ${durationMs} ms`),
    onError: () => step('error'),
  } as unknown as SnapshotKeeperOptions);
  const take = async (index = 150): Promise<string[]> => {
    await keeper.takeIfChanged(index, 1);
    return steps.splice(0);
  };
  const offer = async (index: number): Promise<string[]> => {
    keeper.maybeTake(index, 1);
    await keeper.finish();
    return steps.splice(0);
  };
  return { clock, keeper, steps, world, settings, take, offer };
}

test('the log is freed only after the store, the file and the record are durable', async () => {
  const { take } = setUp();
  assert.deepEqual([await take(), await take()], [STEPS, []]);
  for (const [fault, expected] of [
    [{ failAt: 'file' }, [...STEPS.slice(0, 3), 'error']],
    [{ failAt: 'file', stopAt: 'file' }, STEPS.slice(0, 3)],
    [{ failAt: 'record' }, STEPS.slice(0, 4)],
    ...STEPS.slice(0, 4).map((stopAt, at) => [{ stopAt }, STEPS.slice(0, at + 1)]),
  ]) {
    const { world, take } = setUp();
    Object.assign(world, fault);
    assert.deepEqual(await take(), expected);
  }
});

test('a snapshot is due by count at most once a second, and by size at any time', async () => {
  const { clock, keeper, world, offer } = setUp();
  const isTaken = async (index: number, bytes = 0): Promise<boolean> => {
    keeper.noteEntry(bytes);
    return (await offer(index)).includes('record');
  };
  assert.deepEqual([await isTaken(1100), await isTaken(1101), await isTaken(3000)], [false, true, false]);
  clock.skip(SNAPSHOT_MIN_INTERVAL_MS);
  assert.equal(await isTaken(3000), true);
  world.snapshotBytes = SNAPSHOT_LOG_BYTES;
  for (const factor of [1, SNAPSHOT_LOG_FACTOR]) {
    const dueBytes = Math.min(factor * SNAPSHOT_LOG_BYTES, MAX_SNAPSHOT_LOG_BYTES);
    assert.deepEqual([await isTaken(3001, dueBytes - 1), await isTaken(3001, 1)], [false, true]);
  }
  await keeper.stop();
  assert.deepEqual(await offer(9000), []);
});

test('apply waits only for a running snapshot that the log has outgrown', async () => {
  const { keeper, take } = setUp();
  const taken = Promise.all([take(), take()]);
  keeper.noteEntry(MAX_SNAPSHOT_LOG_BYTES);
  assert.equal(keeper.isBehind, false);
  keeper.noteEntry(1);
  keeper.maybeTake(151, 1);
  assert.equal(keeper.isBehind, true);
  assert.deepEqual([(await taken).flat(), keeper.isBehind], [STEPS, false]);
});

test('the log is held for the receiver of a snapshot, within limits of time and memory', async () => {
  const isHeld = async (follower: object, waitMs = 0, bytes = LOG_HOLD_BYTES): Promise<boolean> => {
    const { clock, keeper, world, take } = setUp();
    world.followers = [{ id: 2n, ...follower }];
    keeper.snapshotSent(2n);
    keeper.noteEntry(bytes - ENTRY_OVERHEAD_BYTES);
    clock.skip(waitMs);
    return !(await take()).includes('discard 110');
  };
  assert.deepEqual([await isHeld({}), await isHeld({ awaitsSnapshot: true }, LOG_HOLD_MS)], [true, true]);
  for (const held of [
    isHeld({ isStreaming: true }),
    isHeld({ id: 3n }),
    isHeld({}, LOG_HOLD_MS),
    isHeld({}, 0, LOG_HOLD_BYTES + 1),
  ])
    assert.equal(await held, false);
});

test('between snapshots the log is trimmed in steps, to a window of entries and bytes', async () => {
  const { keeper, world, take, offer } = setUp();
  await offer(200);
  assert.deepEqual([await offer(210), await offer(211)], [[], ['discard 171']]);
  world.entryBytes = CATCH_UP_BYTES / 2;
  for (const index of [212, 213, 214]) {
    if (index === 214) await take(213);
    keeper.noteEntry(CATCH_UP_BYTES * TRIM_SHARE - 2 * ENTRY_OVERHEAD_BYTES);
    assert.deepEqual(await offer(index), []);
    keeper.noteEntry(0);
    assert.deepEqual(await offer(index), [`discard ${index - 2}`]);
  }
});

test('a full disk frees the segments before the snapshot, unless all are to be kept', () => {
  const { keeper, steps, world, settings } = setUp();
  keeper.shrinkWal();
  world.failAt = 'release 100';
  keeper.shrinkWal();
  settings.maxWals = 0;
  keeper.shrinkWal();
  assert.deepEqual(steps, ['release 100', 'purge WAL 1', 'release 100', 'error']);
});

test('stopping waits for the file of a received snapshot', async () => {
  const { keeper, steps } = setUp();
  keeper.saveReceived(
    { data: new Uint8Array(), metadata: { index: 200, term: 1, confState: ConfState.create() } },
    100,
    () => steps.push('done'),
  );
  await keeper.stop();
  assert.deepEqual(steps, ['file', 'done']);
});
