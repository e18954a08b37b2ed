// What a member does whose files stay away. `embed/deleted-files.long.test.ts` has the rest, with whole members.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { FatalError } from '@quorate/base';
import { FakeClock, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { EntryType } from '@quorate/proto';
import { Snapshotter, storeFilePath, Wal } from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { AnchoredDisk } from '../../datadir/anchored-disk.ts';
import { type DataPaths, dataPaths, makeDataDirs } from '../../datadir/data-dir.ts';
import {
  FilesLostError,
  RESTART_AFTER_MS,
  type RestartVerdict,
} from '../../datadir/evidence/restart-verdict.ts';
import { Lifecycle } from '../lifecycle.ts';
import { FileWatch } from './file-watch.ts';

type Outcome = 'exits' | 'opens its files again' | 'fails its liveness probe' | 'goes on waiting';

interface Loss {
  /** @param write appends an entry to the open WAL */
  readonly lose: (paths: DataPaths, write: () => void) => void;
  readonly outcome: Outcome;
  readonly verdict?: RestartVerdict;
  /** After the loss, the member has a fatal error, and then this happens. */
  readonly afterFailure?: (paths: DataPaths) => void;
}

const detach = ({ dataDir }: DataPaths): void => renameSync(dataDir, `${dataDir}-away`);
const attach = ({ dataDir }: DataPaths): void => renameSync(`${dataDir}-away`, dataDir);
const remove = ({ dataDir }: DataPaths): void => rmSync(dataDir, { recursive: true });
function replaceByCopy(paths: DataPaths): void {
  detach(paths);
  cpSync(`${paths.dataDir}-away`, paths.dataDir, { recursive: true });
}

const LOSSES: Record<string, Loss> = {
  'its volume is absent': { lose: detach, outcome: 'goes on waiting' },
  'its files were deleted': { lose: remove, outcome: 'goes on waiting' },
  'a quorum has its writes': { lose: detach, verdict: 'exit', outcome: 'exits' },
  'a peer has its writes': { lose: detach, verdict: 'offer', outcome: 'fails its liveness probe' },
  'a current copy has taken the place of its files': {
    lose: replaceByCopy,
    outcome: 'opens its files again',
  },
  'that copy lacks a write': {
    lose(paths, write) {
      replaceByCopy(paths);
      write();
    },
    outcome: 'goes on waiting',
  },
  'that copy lacks the store': {
    lose(paths) {
      replaceByCopy(paths);
      rmSync(storeFilePath(paths.backendDir));
    },
    outcome: 'goes on waiting',
  },
  'it fails while its volume is absent': { lose: detach, afterFailure() {}, outcome: 'goes on waiting' },
  'its volume returns after it has failed': {
    lose: detach,
    afterFailure: attach,
    outcome: 'opens its files again',
  },
  'it fails, and a quorum has its writes': {
    lose: remove,
    afterFailure() {},
    verdict: 'exit',
    outcome: 'exits',
  },
};

async function outcomeAfter(t: TestContext, loss: Loss): Promise<Outcome> {
  const paths = dataPaths(join(testDirectory(t), 'data'), undefined);
  const [disk, clock, lifecycle] = [new AnchoredDisk(paths), new FakeClock(), new Lifecycle()];
  makeDataDirs(disk, paths);
  mkdirSync(paths.backendDir);
  writeFileSync(storeFilePath(paths.backendDir), 'a store');
  const wal = Wal.create(disk, paths.walDir, new Uint8Array(1), { clock, segmentBytes: 4096 });
  let [index, verdicts] = [0, 0];
  const write = (): void => {
    const entry = { index: ++index, term: 1, type: EntryType.EntryNormal, data: new Uint8Array(8) };
    wal.save({ term: 1, vote: 0n, commit: 0 }, [entry]);
    wal.sync();
  };
  const judgeRestart = async (): Promise<RestartVerdict> => {
    verdicts++;
    return loss.verdict ?? 'wait';
  };
  const snapshotter = new Snapshotter(disk, paths.snapDir);
  const parts = {
    wal,
    snapshotter,
    lifecycle,
    clock,
    logger: silentLogger,
    anchoredDisk: disk,
    judgeRestart,
  };
  const watch = new FileWatch(parts as unknown as ConstructorParameters<typeof FileWatch>[0], {
    snapshotIndex: () => 0,
    takeSnapshot: () => false,
    lastEntry: () => ({ index, term: 1 }),
    fail: (error) => watch.holdsBack(error as FatalError) || lifecycle.failed(error as FatalError),
  });
  watch.start();
  write();
  assert.equal(watch.holdsBack(new FatalError('a failure with the files in place')), false);
  loss.lose(paths, write);
  if (loss.afterFailure === undefined) disk.noticeAbsence();
  else assert.ok(watch.holdsBack(new FatalError('a write has failed')));
  assert.ok(watch.isLost);
  loss.afterFailure?.(paths);
  clock.advance(RESTART_AFTER_MS);
  // A check begins only when the previous one has ended.
  await until(() => {
    clock.advance(1000);
    watch.tick(clock.nowMs());
    return lifecycle.hasFailed || verdicts > 1;
  });
  const { failure } = lifecycle;
  lifecycle.beginStopping();
  wal.close();
  if (failure !== undefined) return failure instanceof FilesLostError ? 'exits' : 'opens its files again';
  return watch.needsRestart ? 'fails its liveness probe' : 'goes on waiting';
}

for (const [name, loss] of Object.entries(LOSSES)) {
  test(`a member ${loss.outcome} if ${name}`, needsUnix('renames of open files'), async (t) => {
    assert.equal(await outcomeAfter(t, loss), loss.outcome);
  });
}
