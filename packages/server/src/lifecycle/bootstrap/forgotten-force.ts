// Detects a --force-new-cluster that was left in the configuration. The flag removes all other members at every start. For example,
// an operator recovers A with it and adds B and C. A's next restart would remove both, and lose the writes that A has not received.
//
// The record's `forced` is set from a start with the flag until the next start without it.

import { majorityOf } from '@quorate/admin/voters';
import { type Disk, FatalError, hex64, sleep } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Logger } from '../../contracts/logger.ts';
import { type DataPaths, lockDataDir } from '../../datadir/data-dir.ts';
import { hasStarted } from '../../datadir/evidence/authority.ts';
import { clearAdvice, readRecord, updateRecord } from '../../datadir/record.ts';
import type { OpenedLog } from './open-log.ts';
import type { Startup } from './startup.ts';

/** The other members are asked several times, because after a power failure they may be starting too. */
const ATTEMPTS = 5;
const ATTEMPT_MS = 1000;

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

/** @throws FatalError (rejects) if the flag has acted before, and a member that was added since is running or may be ahead */
export async function checkForceIsNew(
  { host, settings, paths }: Startup,
  { memberId, clusterId }: OpenedLog,
  members: readonly ClusterMember[],
): Promise<void> {
  const { disk, clock, inquirer } = host;
  const urls = members.flatMap(({ id, peerURLs }) => (id === memberId ? [] : peerURLs));
  if (!settings.forceNewCluster || urls.length === 0) return;
  if (readRecord(disk, paths).forced === undefined) return;
  const clear = clearAdvice(paths, 'forced');
  const selfHeals = Boolean(settings.selfHeal);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (attempt > 0) await sleep(clock, ATTEMPT_MS);
    const clusters = await Promise.all(urls.map((url) => inquirer.members([url], ATTEMPT_MS)));
    const at = clusters.findIndex((cluster) => cluster?.clusterId === clusterId);
    if (at < 0) continue;
    if (selfHeals) updateRecord(disk, paths, { forced: 'refused' });
    throw new FatalError(
      `--force-new-cluster has already acted on member ${hex64(memberId)}, and would now remove the running member at ${urls[at]}: remove the flag. To use it again on purpose, stop the other members first${selfHeals ? `, and ${clear}` : ''}`,
    );
  }
  // No member responds. If the others form a quorum, they may have committed writes that this member lacks. With --self-heal they
  // would rejoin automatically, and those writes would be lost without an error.
  if (!selfHeals || !majorityOf(members).canServe((voter) => voter.id !== memberId && hasStarted(voter)))
    return;
  updateRecord(disk, paths, { forced: 'refused' });
  throw new FatalError(
    `--force-new-cluster has already acted on member ${hex64(memberId)}, and the members at ${urls.join(', ')} may have newer writes, although they do not respond: remove the flag. If they are lost for good, ${clear} and start again`,
  );
}
