// A volume goes away before each disk operation in turn. A link to an empty directory stands for its mount point.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type DiskCallback, systemClock } from '@quorate/base';
import { combinations, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { EntryType, SnapshotMetadata } from '@quorate/proto';
import { isGone, Snapshotter, Wal } from '@quorate/storage';
import { AnchoredDisk } from './anchored-disk.ts';
import { dataPaths, makeDataDirs } from './data-dir.ts';
import { readRecord, updateRecord, updateRecordInBackground } from './record.ts';

function setUp(t: TestContext, mounted: string) {
  const root = testDirectory(t);
  const paths = dataPaths(join(root, 'data'), undefined);
  const disk = new AnchoredDisk(paths);
  makeDataDirs(disk, paths);
  updateRecord(disk, paths, { hasRun: true });
  const wal = Wal.create(disk, paths.walDir, new Uint8Array(1), { clock: systemClock, segmentBytes: 4096 });
  const snapshotter = new Snapshotter(disk, paths.snapDir);
  const mount = (target: string): void => {
    symlinkSync(join(root, target), join(root, 'link'));
    renameSync(join(root, 'link'), join(root, mounted));
  };
  mkdirSync(join(root, 'empty'));
  renameSync(join(root, mounted), join(root, 'volume'));
  mount('volume');
  t.after(() => disk.stopWaiting());
  const state = { isAbsent: false, isDone: false };
  disk.anchor(wal.end?.path ?? '', () => {
    state.isAbsent = true;
  });
  const entry = { index: 1, term: 1, type: EntryType.EntryNormal, data: new Uint8Array(2 ** 22) };
  const work = {
    'a new segment': async () => {
      wal.save({ term: 1, vote: 0n, commit: 1 }, [entry]);
      assert.ifError(await new Promise((resolve) => wal.syncAsync(resolve)));
      assert.equal(readdirSync(paths.walDir).filter((name) => name.endsWith('.wal')).length, 2);
      assert.equal(Wal.read(nodeDisk, paths.walDir, { index: 0, term: 0 }).entries.length, 1);
    },
    'a snapshot': async () => {
      const metadata = SnapshotMetadata.create({ index: 1, term: 1 });
      assert.ifError(
        await new Promise((resolve) => snapshotter.savePartsAsync([new Uint8Array(1)], metadata, resolve)),
      );
      assert.equal(snapshotter.loadNewest()?.metadata.index, 1);
    },
    'the record': async () => {
      await updateRecordInBackground(disk, paths, { catchUp: 7 });
      assert.deepEqual(readRecord(disk, paths), { hasRun: true, catchUp: 7 });
    },
  };
  return { disk, wal, snapshotter, state, work, mount, created: () => readdirSync(join(root, 'empty')) };
}

for (const { job, mounted } of combinations({
  job: ['a new segment', 'a snapshot', 'the record'],
  mounted: ['data', 'data/member', 'data/member/wal', 'data/member/snap'],
})) {
  test(
    `${job} waits for the volume at ${mounted}, and creates nothing in its place`,
    needsUnix('symbolic links'),
    async (t) => {
      for (const step of ['start', 'renameAsync', 'syncDirectoryAsync'] as const) {
        const { disk, wal, state, work, mount, created } = setUp(t, mounted);
        if (step === 'start') mount('empty');
        else {
          // After the check that precedes the operation.
          const real = nodeDisk;
          const late = (...args: unknown[]): void => {
            mock.restore();
            mount('empty');
            Reflect.apply(real[step], real, args);
          };
          const { mock } = t.mock.method(real, step, late);
        }
        const done = work[job]().finally(() => {
          state.isDone = true;
        });
        await until(() => state.isAbsent || state.isDone);
        assert.equal(await disk.resumeIf(async () => false), false);
        assert.deepEqual([state.isDone, created()], [false, []], step);
        mount('volume');
        assert.equal(await disk.resumeIf(async () => true), true);
        await done;
        wal.close();
      }
    },
  );
}

test(
  'while the volume is absent, a purge does nothing, and a stop ends what waits',
  needsUnix('symbolic links'),
  async (t) => {
    const { disk, wal, snapshotter, work, mount, created } = setUp(t, 'data');
    mount('empty');
    wal.releaseTo(1);
    assert.deepEqual([wal.purge(1), snapshotter.purge(1)], [[], []]);
    const written = work['the record']();
    assert.equal(await disk.resumeIf(async () => true), false);
    disk.stopWaiting();
    await assert.rejects(written, isGone);
    wal.close();
    assert.deepEqual(created(), []);
  },
);

test(
  'an operation is repeated if the volume is back before it has failed',
  needsUnix('symbolic links'),
  async (t) => {
    const { wal, work, mount } = setUp(t, 'data');
    const real = nodeDisk;
    const { mock } = t.mock.method(real, 'renameAsync', (from: string, to: string, done: DiskCallback) => {
      mock.restore();
      mount('empty');
      real.renameAsync(from, to, (error) => {
        mount('volume');
        done(error);
      });
    });
    await work['the record']();
    wal.close();
  },
);

test('files that were absent when they were anchored can return', needsUnix('symbolic links'), async (t) => {
  const { disk, wal, mount } = setUp(t, 'data');
  mount('empty');
  disk.anchor(wal.end?.path ?? '', () => {});
  mount('volume');
  assert.equal(await disk.resumeIf(async () => true), true);
  wal.close();
});
