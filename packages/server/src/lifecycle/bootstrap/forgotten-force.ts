// The record's `forced`, which is set from a start with --force-new-cluster until the next start without it. The flag removes all
// other members at every start, so `decide` checks one that was left in the configuration.

import type { Disk } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import { type DataPaths, lockDataDir } from '../../datadir/data-dir.ts';
import { clearAdvice, readRecord, updateRecord } from '../../datadir/record.ts';

export function recordForce(disk: Disk, paths: DataPaths, logger: Logger): void {
  try {
    updateRecord(disk, paths, { forced: 'acted' });
  } catch (error) {
    logger.warn('cannot record that --force-new-cluster has acted', { error: String(error) });
  }
}

/**
 * Whether --force-new-cluster acts at this start of the process. With --self-heal, a refusal is recorded, and the flag
 * is ignored from then on. Otherwise a retry could succeed while the other members reboot, and they would replace their data with this member's.
 */
export function forcesNewCluster(
  disk: Disk,
  paths: DataPaths,
  logger: Logger,
  flags: { readonly forceNewCluster?: boolean | undefined; readonly selfHeal?: unknown },
): boolean {
  try {
    const { forced } = readRecord(disk, paths);
    if (flags.forceNewCluster !== true && forced !== undefined) {
      const lock = lockDataDir(disk, paths);
      try {
        updateRecord(disk, paths, { forced: undefined });
      } finally {
        lock.release();
      }
    } else if (flags.selfHeal && forced === 'refused') {
      logger.warn(
        `--force-new-cluster has already acted on this member, and is ignored: remove the flag. To use it again on purpose, stop this member and ${clearAdvice(paths, 'forced')}`,
      );
      return false;
    }
  } catch {
    // The start reports an unusable data directory.
  }
  return flags.forceNewCluster === true;
}
