// Which WALs a store that has just been restored accepts. test/src/snapshot/foreign-wal.long.test.ts has whole members.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { needsUnix } from '@quorate/base/testing';
import { ConfState, Entry } from '@quorate/proto';
import { foundCluster, Snapshotter, Wal, writeRestoredLog } from '@quorate/storage';
import { historyOf, peerUrlsOf, testProcess } from '../lifecycle/testing/fixtures.ts';
import { dataPaths } from './data-dir.ts';
import { expectOwnLog } from './foreign-log.ts';
import { claimWal } from './restored-wal.ts';

const RESTORED = { index: 1, term: 1 };
const SNAPSHOT = { index: 9, term: 2, confState: ConfState.create({ voters: [1n] }) };

/** A restore without --wal-dir, whose WAL may then be moved or copied there. An earlier restore's WAL would have the same records. */
function restored(t: TestContext, transfer: 'moved' | 'copied' | 'left', token = 'token') {
  const { disk, clock, paths, logger } = testProcess(t, { hasSeparateWal: true });
  const target = dataPaths(paths.dataDir, undefined);
  const options = { clock, segmentBytes: 4096 };
  const cluster = foundCluster(new Map([['m1', peerUrlsOf(1)]]), token, 'm1');
  writeRestoredLog(
    disk,
    target,
    { cluster, v2: Buffer.from('{}'), origin: historyOf(1).id, ancestors: [] },
    options,
  );
  if (transfer === 'moved') renameSync(target.walDir, paths.walDir);
  if (transfer === 'copied') cpSync(target.walDir, paths.walDir, { recursive: true });
  return {
    paths,
    snapshotter: new Snapshotter(disk, paths.snapDir),
    /** Appends requests up to index 9, each in its own segment. */
    append(commit: number, snapshot?: typeof SNAPSHOT): void {
      const { wal } = Wal.openAndRead(disk, paths.walDir, RESTORED, options);
      for (let index = 2; index <= SNAPSHOT.index; index++) {
        const entry = Entry.create({ index, term: 2, data: Buffer.alloc(5000, 1) });
        wal.save({ term: 2, vote: 1n, commit: Math.min(index, commit) }, [entry]);
        wal.sync();
      }
      if (snapshot !== undefined) wal.saveSnapshot(snapshot);
      wal.close();
    },
    claim: (position = RESTORED): boolean => {
      claimWal(disk, paths, { position, removed: [] }, { logger });
      return Wal.exists(disk, paths.walDir);
    },
    check: (position = RESTORED): void => expectOwnLog(disk, paths, { position, removed: [] }),
  };
}

test('a member may crash with entries that it has not applied', (t) => {
  for (const [transfer, commit] of [
    ['moved', 1],
    ['moved', 9],
    ['copied', 1],
  ] as const) {
    const { append, check } = restored(t, transfer);
    check();
    append(commit);
    check();
  }
});

test("a member may crash while it installs a leader's snapshot", (t) => {
  const { append, snapshotter, check } = restored(t, 'copied');
  snapshotter.save({ data: Buffer.from('{}'), metadata: SNAPSHOT });
  append(9, SNAPSHOT);
  check();
  check(SNAPSHOT);
});

test('committed requests beside an unused WAL have two meanings, and the refusal has a cure for each', (t) => {
  const { append, check } = restored(t, 'copied');
  append(9);
  check({ index: 2, term: 2 });
  assert.throws(check, ({ message }: Error) => {
    const [, unused = ''] =
      /Move the \.wal files .* delete (\S+) instead$/.exec(message) ?? assert.fail(message);
    rmSync(unused, { recursive: true });
    return true;
  });
  check();
});

test('a WAL with a snapshot that this member never had is foreign, also if it was purged', (t) => {
  const { paths, append, check } = restored(t, 'moved');
  append(9, SNAPSHOT);
  assert.throws(check, /belongs to another store/);
  for (const name of readdirSync(paths.walDir).sort().slice(0, 3)) rmSync(join(paths.walDir, name));
  assert.throws(check, /belongs to another store/);
});

test('the WAL of another restored member is foreign, although it began at the same index', (t) => {
  const [own, other] = [restored(t, 'moved'), restored(t, 'moved', 'another token')];
  other.append(9);
  rmSync(own.paths.walDir, { recursive: true });
  renameSync(other.paths.walDir, own.paths.walDir);
  assert.throws(own.check, /belongs to another store/);
});

test('a start moves the restored WAL to an empty --wal-dir, unless the store has gone on', (t) => {
  const { paths, claim, append } = restored(t, 'left');
  assert.equal(claim({ index: 2, term: 2 }), false);
  assert.equal(claim(), true);
  append(1);
  rmSync(paths.walDir, { recursive: true });
  assert.equal(claim(), false);
});

test('the restored WAL stays if --wal-dir cannot be written', needsUnix('symbolic links'), (t) => {
  const { paths, claim } = restored(t, 'left');
  rmSync(paths.walDir, { recursive: true, force: true });
  symlinkSync(join(paths.dataDir, 'not/mounted'), paths.walDir);
  assert.equal(claim(), false);
  rmSync(paths.walDir);
  assert.equal(claim(), true);
});

test('a member that has started on a copy keeps to it, even if it has applied nothing', (t) => {
  const { paths, claim, append } = restored(t, 'copied');
  claim();
  append(9);
  assert.equal(claim(), true);
  renameSync(paths.walDir, `${paths.walDir}.unmounted`);
  assert.equal(claim(), false);
});

test('a start that fails on a damaged old WAL does not count as a run', (t) => {
  const { paths, claim } = restored(t, 'copied');
  for (const name of readdirSync(paths.walDir)) writeFileSync(join(paths.walDir, name), 'x'.repeat(100));
  claim();
  rmSync(paths.walDir, { recursive: true });
  assert.equal(claim(), true);
});

test('the WAL must have the restore only if this very member was restored', (t) => {
  for (const originIndex of [0, RESTORED.index]) {
    const { disk, paths, writeWal, setRecord } = testProcess(t, { hasSeparateWal: true });
    const history = { ...historyOf(1), kind: 'restored' as const };
    setRecord({ history: { memberId: 1n, clusterId: 9n, history, originIndex } });
    // A member that has joined the restored cluster has no snapshot until the leader sends one.
    if (originIndex > 0)
      new Snapshotter(disk, paths.snapDir).save({
        data: Buffer.from('{}'),
        metadata: { ...SNAPSHOT, ...RESTORED },
      });
    writeWal(1n, originIndex > 0 ? [Entry.create({ index: 1, term: 2 })] : []);
    const check = () =>
      expectOwnLog(disk, paths, { position: { index: originIndex, term: originIndex }, removed: [] });
    if (originIndex > 0) assert.throws(check, /lacks the restore/);
    else check();
  }
});
