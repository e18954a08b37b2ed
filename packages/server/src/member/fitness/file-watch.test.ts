// What a member does whose files stay away. `embed/deleted-files.long.test.ts` has the rest, with whole members.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { FakeClock, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { Snapshotter, Wal } from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { AnchoredDisk } from '../../datadir/anchored-disk.ts';
import { type DataPaths, dataPaths, makeDataDirs } from '../../datadir/data-dir.ts';
import { RESTART_AFTER_MS } from '../../datadir/restart-verdict.ts';
import { Lifecycle } from '../lifecycle.ts';
import { FileWatch } from './file-watch.ts';

type Outcome = 'exits' | 'fails its liveness probe' | 'goes on waiting';

interface Loss {
  readonly lose: (paths: DataPaths) => void;
  readonly outcome: Outcome;
  readonly othersServe?: boolean;
  readonly hasWalDir?: boolean;
  readonly voters?: bigint[];
}

const detach = ({ dataDir }: DataPaths): void => renameSync(dataDir, `${dataDir}-away`);
const remove = ({ dataDir }: DataPaths): void => rmSync(dataDir, { recursive: true });
/** Unlike a mode, a link to an absent volume stops root too. */
const unwritable =
  (lose: Loss['lose']): Loss['lose'] =>
  (paths) => {
    lose(paths);
    symlinkSync(`${paths.dataDir}-unmounted`, paths.dataDir);
  };

const LOSSES: Record<string, Loss> = {
  'its volume is absent': { lose: detach, outcome: 'goes on waiting' },
  'its volume is absent, and the others serve': { lose: detach, othersServe: true, outcome: 'exits' },
  'its volume is absent, and its path cannot be written': {
    lose: unwritable(detach),
    outcome: 'fails its liveness probe',
  },
  'the path of the only voter cannot be written': {
    lose: unwritable(detach),
    voters: [1n],
    outcome: 'fails its liveness probe',
  },
  'only the volume of its store is absent': { lose: detach, hasWalDir: true, outcome: 'goes on waiting' },
  'only the volume of its WAL is absent': {
    lose: ({ walDir }) => renameSync(walDir, `${walDir}-away`),
    hasWalDir: true,
    outcome: 'fails its liveness probe',
  },
  'its files were deleted': { lose: remove, outcome: 'exits' },
  'the files of the only voter were deleted': { lose: remove, voters: [1n], outcome: 'goes on waiting' },
  'the files of the only voter were deleted, and its path cannot be written': {
    lose: unwritable(remove),
    voters: [1n],
    outcome: 'goes on waiting',
  },
  'its store was deleted, but not its WAL, and its path cannot be written': {
    lose: unwritable(remove),
    hasWalDir: true,
    outcome: 'goes on waiting',
  },
  'the store of the only voter was deleted, but not its WAL, and its path cannot be written': {
    lose: unwritable(remove),
    hasWalDir: true,
    voters: [1n],
    outcome: 'goes on waiting',
  },
  'only the volume of its store is absent, and that path cannot be written': {
    lose: unwritable(detach),
    hasWalDir: true,
    outcome: 'fails its liveness probe',
  },
  'a copy has taken the place of its files': {
    lose(paths) {
      detach(paths);
      cpSync(`${paths.dataDir}-away`, paths.dataDir, { recursive: true });
    },
    outcome: 'exits',
  },
};

async function outcomeAfter(t: TestContext, loss: Loss): Promise<Outcome> {
  const root = testDirectory(t);
  const paths = dataPaths(join(root, 'data'), loss.hasWalDir ? join(root, 'wal') : undefined);
  const [disk, clock, lifecycle] = [new AnchoredDisk(paths), new FakeClock(), new Lifecycle()];
  makeDataDirs(disk, paths);
  mkdirSync(paths.backendDir);
  const wal = Wal.create(disk, paths.walDir, new Uint8Array(1), { clock, segmentBytes: 4096 });
  const cluster = { localId: 1n, votingMembers: () => (loss.voters ?? [1n, 2n, 3n]).map((id) => ({ id })) };
  const snapshotter = new Snapshotter(disk, paths.snapDir);
  const node = { isQuorumAlone: false };
  const logger = silentLogger;
  const parts = { wal, snapshotter, cluster, node, lifecycle, clock, logger, anchoredDisk: disk };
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
  clock.advance(RESTART_AFTER_MS);
  // A check begins only when the previous one has ended.
  await until(() => {
    clock.advance(1000);
    watch.tick(clock.nowMs());
    return seen.hasExited || seen.overdueChecks > 1;
  });
  lifecycle.beginStopping();
  wal.close();
  if (seen.hasExited) return 'exits';
  return watch.needsRestart ? 'fails its liveness probe' : 'goes on waiting';
}

for (const [name, loss] of Object.entries(LOSSES)) {
  test(`a member ${loss.outcome} if ${name}`, needsUnix('renames of open files'), async (t) => {
    assert.equal(await outcomeAfter(t, loss), loss.outcome);
  });
}
