// When a member exits whose files stay away. `embed/deleted-files.long.test.ts` has the rest, with whole members.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { FakeClock, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { Snapshotter, Wal } from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { AnchoredDisk } from '../../datadir/anchored-disk.ts';
import { type DataPaths, dataPaths, makeDataDirs } from '../../datadir/data-dir.ts';
import { Lifecycle } from '../lifecycle.ts';
import { EXIT_AFTER_MS, FileWatch } from './file-watch.ts';

interface Loss {
  readonly lose: (paths: DataPaths) => void;
  readonly exits: boolean;
  readonly othersServe?: boolean;
  readonly hasWalDir?: boolean;
  readonly voters?: bigint[];
}

const detach = ({ dataDir }: DataPaths): void => renameSync(dataDir, `${dataDir}-away`);
const remove = ({ dataDir }: DataPaths): void => rmSync(dataDir, { recursive: true });

const LOSSES: Record<string, Loss> = {
  'its volume is absent': { lose: detach, exits: false },
  'its volume is absent, and the others serve': { lose: detach, othersServe: true, exits: true },
  'only the volume of its store is absent': { lose: detach, hasWalDir: true, exits: false },
  'its files were deleted': { lose: remove, exits: true },
  'the files of the only voter were deleted': { lose: remove, voters: [1n], exits: false },
  'a copy has taken the place of its files': {
    lose(paths) {
      detach(paths);
      cpSync(`${paths.dataDir}-away`, paths.dataDir, { recursive: true });
    },
    exits: true,
  },
};

async function exitsAfter(t: TestContext, loss: Loss): Promise<boolean> {
  const root = testDirectory(t);
  const paths = dataPaths(join(root, 'data'), loss.hasWalDir ? join(root, 'wal') : undefined);
  const [disk, clock, lifecycle] = [new AnchoredDisk(paths), new FakeClock(), new Lifecycle()];
  makeDataDirs(disk, paths);
  mkdirSync(paths.backendDir);
  const wal = Wal.create(disk, paths.walDir, new Uint8Array(1), { clock, segmentBytes: 4096 });
  const cluster = { localId: 1n, votingMembers: () => (loss.voters ?? [1n, 2n, 3n]).map((id) => ({ id })) };
  const snapshotter = new Snapshotter(disk, paths.snapDir);
  const parts = { wal, snapshotter, cluster, lifecycle, clock, logger: silentLogger, anchoredDisk: disk };
  const seen = { overdueChecks: 0, hasExited: false };
  const watch = new FileWatch(
    { ...parts, hasRealFiles: true } as unknown as ConstructorParameters<typeof FileWatch>[0],
    {
      snapshotIndex: () => 0,
      takeSnapshot: () => false,
      othersServe: () => ++seen.overdueChecks > 0 && loss.othersServe === true,
      fail: () => Object.assign(seen, { hasExited: true }),
    },
  );
  lifecycle.ready();
  loss.lose(paths);
  disk.list(paths.snapDir);
  assert.ok(watch.isLost);
  clock.advance(EXIT_AFTER_MS);
  // A check begins only when the previous one has ended.
  await until(() => {
    clock.advance(1000);
    watch.tick(clock.nowMs());
    return seen.hasExited || seen.overdueChecks > 1;
  });
  lifecycle.beginStopping();
  wal.close();
  return seen.hasExited;
}

for (const [name, loss] of Object.entries(LOSSES)) {
  test(
    `a member ${loss.exits ? 'exits' : 'goes on waiting'} if ${name}`,
    needsUnix('renames of open files'),
    async (t) => {
      assert.equal(await exitsAfter(t, loss), loss.exits);
    },
  );
}
