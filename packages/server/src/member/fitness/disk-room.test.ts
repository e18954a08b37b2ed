// Measurements that end when the test says so. fitness.test.ts covers what a member does about a full disk.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk, DiskSpace } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { MemoryBackend } from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { SpaceReserve } from '../../datadir/space-reserve.ts';
import {
  AMPLE_SPACE,
  DISK_BYTES_PER_BYTE,
  MAX_BLOCKING_SNAPSHOT_MS,
  SPACE_STALE_MS,
  SPACE_WAIT_MS,
} from '../limits.ts';
import { DiskRoom } from './disk-room.ts';

const FREE_BYTES = 48 * 2 ** 20;

function setUp() {
  const clock = new FakeClock();
  const pending: ((space: DiskSpace) => void)[] = [];
  // It has no `space`, which would block.
  const disk: Partial<Disk> = {
    spaceAsync: (_, done) => pending.push(done),
    removeAsync() {},
    stat: () => undefined,
    openAsync() {},
  };
  const backend = new MemoryBackend({ clock, onError: assert.ifError });
  const kv = { compacting: false, isCompactionUrgent: false };
  const room = new DiskRoom({
    reserves: [new SpaceReserve(disk as Disk, 'member')],
    backend,
    kv,
    clock,
    logger: silentLogger,
  });
  const resumed: string[] = [];
  room.resumed.add(() => resumed.push(room.isFull ? 'full' : 'free'));
  const report = (freeBytes: number): void => pending.shift()!({ freeBytes, totalBytes: 2 ** 30 });
  return {
    clock,
    backend,
    kv,
    room,
    pending,
    resumed,
    report,
    holds: () => room.holdsProposals(clock.nowMs()),
  };
}

test('after a pause, proposals wait for one measurement, and so learn of a disk that has filled', () => {
  const { clock, resumed, report, holds } = setUp();
  assert.deepEqual([holds(), holds()], [true, true]);
  report(0);
  clock.skip(SPACE_STALE_MS);
  assert.deepEqual([resumed, holds()], [['full'], false]);
});

test('a busy member proposes during a measurement, and what it admits counts against the result', () => {
  const { clock, room, report, holds } = setUp();
  const claimMost = (): boolean => room.claim((0.6 * FREE_BYTES) / DISK_BYTES_PER_BYTE);
  room.written(clock.nowMs());
  assert.deepEqual([holds(), claimMost()], [false, true]);
  report(FREE_BYTES);
  assert.deepEqual([claimMost(), room.claim(1)], [false, true]);
});

test('a measurement that hangs holds proposals only briefly, is not repeated, and is ignored after a stop', () => {
  const { clock, room, pending, resumed, report, holds } = setUp();
  holds();
  clock.skip(SPACE_WAIT_MS);
  room.check(clock.nowMs());
  assert.deepEqual([resumed, holds(), holds(), pending.length], [['free'], false, false, 1]);
  room.stop();
  report(0);
  assert.equal(room.isFull, false);
});

test('ample space is measured less often, except after a pause or once writes have claimed it', () => {
  const { clock, room, pending, report, holds } = setUp();
  room.check(clock.nowMs());
  report(AMPLE_SPACE.bytes);
  clock.skip(SPACE_STALE_MS);
  assert.equal(holds(), true);
  report(AMPLE_SPACE.bytes);
  clock.skip(SPACE_STALE_MS);
  room.written(clock.nowMs());
  assert.equal(pending.length, 0);
  room.claim(1);
  room.written(clock.nowMs());
  assert.equal(pending.length, 1);
});

const MIB = 2 ** 20;
const GROWING = { grownBytes: 100 * MIB, freePageBytes: 16 * MIB };
const BELOW_RESERVE = { grownBytes: 4 * MIB, freeBytes: 28 * MIB };
const BLOCKING = { compacting: true, isCompactionUrgent: true, ageMs: MAX_BLOCKING_SNAPSHOT_MS };
const ROUTINE = { ...BLOCKING, isCompactionUrgent: false };

for (const [name, isCanceled, state] of [
  ['the file grows past the pages that it pins', true, GROWING],
  ['the file grows on a disk with room', false, { ...GROWING, freeBytes: 2 * FREE_BYTES }],
  ['the file grows by less than the disk can spare', false, { ...GROWING, grownBytes: 31 * MIB }],
  ['the file grows by more than the disk can spare', true, { ...GROWING, grownBytes: 33 * MIB }],
  ['the file grows a little, and writes are still accepted', false, { ...GROWING, ...BELOW_RESERVE }],
  ['the file grows for new data alone', false, { ...GROWING, freePageBytes: 0 }],
  ['the disk is full and the file stays the same', false, { ...GROWING, grownBytes: 0, freeBytes: 0 }],
  ['it is old and blocks a compaction', true, BLOCKING],
  ['it blocks a compaction that nobody waits for', false, ROUTINE],
  ['it blocks a compaction on a full disk', true, { ...ROUTINE, freeBytes: 20 * MIB }],
  ['it blocks a compaction while new data fills the disk', true, { ...ROUTINE, grownBytes: 33 * MIB }],
  ['it is young and blocks a compaction', false, { ...BLOCKING, ageMs: 1000 }],
  ['a compaction has room beside it', false, { ...BLOCKING, freeBytes: 200 * MIB }],
  ['it is only old', false, { ...ROUTINE, compacting: false, freeBytes: 20 * MIB }],
] as const) {
  test(`a snapshot transfer ${isCanceled ? 'is canceled' : 'goes on'} if ${name}`, () => {
    const { clock, backend, kv, room, report } = setUp();
    const given = { grownBytes: 0, freePageBytes: 0, freeBytes: FREE_BYTES, ...state };
    const reasons: Error[] = [];
    Object.assign(backend, {
      size: () => ({ bytes: given.freePageBytes, bytesInUse: 0 }),
      oldestTransfer: {
        ...given,
        blocksRemovals: (freeBytes: number) => freeBytes < 128 * MIB,
        cancel: (reason: Error) => reasons.push(reason),
      },
    });
    Object.assign(kv, state);
    room.check(clock.nowMs());
    report(given.freeBytes);
    assert.equal(reasons.length, Number(isCanceled));
  });
}
