// A restart within the process, as after a received snapshot, must not take an absent volume for an empty data directory.
import { FatalError, sleep } from '@quorate/base';
import { Wal } from '@quorate/storage';
import { type DataPaths, hasStore, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { EXIT_AFTER_MS, lostFilesText } from '../../member/fitness/file-watch.ts';
import type { Platform } from './platform.ts';

const POLL_MS = 100;

/** @throws FatalError (rejects); the signal's reason */
export async function awaitFiles(
  { disk, clock }: Pick<Platform, 'disk' | 'clock'>,
  paths: DataPaths,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = clock.nowMs() + EXIT_AFTER_MS;
  while (!reportingDiskErrors(() => Wal.exists(disk, paths.walDir) && hasStore(disk, paths))) {
    if (clock.nowMs() >= untilMs) throw new FatalError(lostFilesText(paths.dataDir));
    await sleep(clock, POLL_MS);
    signal.throwIfAborted();
  }
}
