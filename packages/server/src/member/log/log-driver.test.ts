import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeDisk, systemClock } from '@quorate/base';
import { ConfState } from '@quorate/proto';
import { type Entry, type RawNode, type Ready, Role, type Snapshot } from '@quorate/raft';
import { Snapshotter, Wal } from '@quorate/storage';
import { readLog } from '../../datadir/read-log.ts';
import { LogDriver, type LogDriverHooks, type LogDriverOptions } from './log-driver.ts';

const SECTOR_BYTES = 512;

test('a snapshot that waits for the WAL learns of a failed sync', () => {
  const ready = { readStates: [], messages: [], entries: [{}], committedEntries: [], mustSync: true };
  let due = 0;
  const node = {
    role: Role.follower,
    leader: 0n,
    hasReady: () => due > 0,
    ready: () => {
      due--;
      return ready as unknown as Ready;
    },
    advance() {},
    takeUrgent() {},
    takeStableCommitted() {},
  };
  let ended: (error: unknown) => void = () => assert.fail('nothing is being synced');
  const wal = {
    lastSyncMs: 1000, // the next one is not waited for in the loop
    save() {},
    syncWithin: () => true,
    syncAsync: (done: (error: unknown) => void) => {
      ended = done;
    },
  };
  const failures: unknown[] = [];
  const ignore = (): void => {};
  const hooks = {
    synced: ignore,
    softState: ignore,
    failed: (e: unknown) => failures.push(e),
  };
  const driver = new LogDriver({
    node: node as unknown as RawNode,
    storage: { append() {}, lastIndex: () => 1 },
    wal,
    clock: systemClock,
    transport: undefined,
    hooks: hooks as unknown as LogDriverHooks,
  } as unknown as LogDriverOptions);
  due = 1;
  driver.pump();
  due = 1;
  driver.pump();
  assert.equal(driver.isSyncing, true);
  const outcomes: boolean[] = [];
  driver.recordSnapshot({ index: 1, term: 1, confState: ConfState.create() }, (isDurable) =>
    outcomes.push(isDurable),
  );
  const error = new Error('EIO');
  ended(error);
  assert.deepEqual([outcomes, failures], [[false], [error]]);
});

/** Has a driver process a snapshot, and the entries after it, from a follower's Raft. */
function takeSnapshot(wal: object, taken: object, hooks: object): void {
  const ready = { readStates: [], messages: [], committedEntries: [], mustSync: true, ...taken };
  let due = true;
  const node = {
    role: Role.follower,
    leader: 0n,
    hasReady: () => due,
    ready: () => {
      due = false;
      return ready;
    },
  };
  new LogDriver({ node, wal, clock: systemClock, hooks } as unknown as LogDriverOptions).pump();
}

test('entries that follow a snapshot are persisted with it, because the commit index may cover them', () => {
  const entry = { type: 0, term: 2, index: 535, data: Buffer.alloc(0) };
  const hardState = { term: 2, vote: 0n, commit: 535 };
  const snapshot = { data: Buffer.alloc(0), metadata: { index: 534, term: 2, confState: {} } };
  const saved: unknown[] = [];
  takeSnapshot(
    { save: (...given: unknown[]) => saved.push(given), sync: () => {} },
    { entries: [entry], hardState, snapshot },
    { snapshot: () => saved.push('snapshot'), replaced: () => saved.push('replaced') },
  );
  // The snapshot is valid before any entry follows it.
  const counting = { ...hardState, commit: 534 };
  assert.deepEqual(saved, ['snapshot', [counting, []], [hardState, [entry]], 'replaced']);
});

test('the WAL is readable after any torn write of a snapshot and the entries after it', () => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-log-driver-'));
  const [directory, snapDirectory] = [join(root, 'wal'), join(root, 'snap')];
  const entries = (from: number, to: number, term: number): Entry[] =>
    Array.from({ length: to - from + 1 }, (_, at) => ({
      type: 0,
      term,
      index: from + at,
      data: Buffer.alloc(300),
    }));
  const confState = ConfState.create({ voters: [1n] });
  const snapshot: Snapshot = { data: Buffer.from('{}'), metadata: { index: 200, term: 2, confState } };
  mkdirSync(snapDirectory);
  const snapshotter = new Snapshotter(nodeDisk, snapDirectory);
  const wal = Wal.create(nodeDisk, directory, Buffer.from('m'), { clock: systemClock, segmentBytes: 64_000 });
  wal.save({ term: 1, vote: 1n, commit: 20 }, entries(1, 20, 1));
  wal.sync();
  const before = wal.bytesWritten; // the log's record of the snapshot comes next
  takeSnapshot(
    wal,
    { entries: entries(201, 205, 2), hardState: { term: 2, vote: 0n, commit: 205 }, snapshot },
    {
      snapshot: () => {
        snapshotter.save(snapshot);
        wal.saveSnapshot(snapshot.metadata);
      },
      replaced() {},
    },
  );
  const after = wal.bytesWritten;
  wal.close();
  const segment = join(directory, readdirSync(directory).find((name) => name.endsWith('.wal')) as string);
  const whole = readFileSync(segment);
  const begins = new Set<number>();
  for (let end = Math.ceil(before / SECTOR_BYTES) * SECTOR_BYTES; end < after; end += SECTOR_BYTES) {
    writeFileSync(segment, Buffer.concat([whole.subarray(0, end), Buffer.alloc(whole.length - end)]));
    const read = readLog(nodeDisk, directory, new Snapshotter(nodeDisk, snapDirectory), {
      clock: systemClock,
    });
    read.wal.close();
    begins.add(read.snapshot?.metadata.index ?? 0);
    // What is set aside as uncommitted is restored for the next truncation.
    if (read.snapshot === undefined) snapshotter.save(snapshot);
  }
  assert.deepEqual([...begins], [0, 200]);
  rmSync(root, { recursive: true, force: true });
});
