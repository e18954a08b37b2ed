// Reads a member's history, or begins one for a founder.

import { historyPath, readHistory, Wal } from '@quorate/storage';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { expectNoRecovery } from '../../datadir/recovery-record.ts';
import { sideFile } from '../../datadir/side-files.ts';
import { expectNotSuperseded } from '../../datadir/superseded.ts';
import { OwnHistory } from '../../member/history/own-history.ts';
import type { MemberHost } from '../../member/host.ts';
import type { OpenedLog } from './open-log.ts';
import type { Startup } from './startup.ts';

/** Call before the WAL is opened. @throws FatalError if the member must not start */
export function checkHistoryFiles({ host: { disk }, settings, paths }: Startup): void {
  const { memberDir, walDir } = paths;
  reportingDiskErrors(() => {
    expectNoRecovery(disk, paths);
    const hasLog = Wal.exists(disk, walDir);
    if (hasLog && !settings.forceNewCluster) expectNotSuperseded(disk, memberDir);
    sideFile(disk, paths, 'superseded').remove();
  });
}

/** @throws FatalError */
export function openHistory(
  {
    host,
    paths,
  }: Pick<Startup, 'paths'> & {
    readonly host: Pick<MemberHost, 'disk' | 'clock' | 'random' | 'logger'>;
  },
  { memberId, clusterId, founding }: Pick<OpenedLog, 'memberId' | 'clusterId' | 'founding'>,
): OwnHistory {
  const { disk, clock, random, logger } = host;
  const { memberDir } = paths;
  const found = reportingDiskErrors(() => readHistory(disk, memberDir));
  const stored = found?.memberId === memberId && found.clusterId === clusterId ? found : undefined;
  if (stored === undefined && disk.stat(historyPath(memberDir)) !== undefined) {
    logger.warn('ignored a history file that is damaged or belongs to another member', {
      path: historyPath(memberDir),
    });
  }
  const history = new OwnHistory({ disk, paths, clock, random, logger, memberId, clusterId, stored });
  if (founding !== undefined && stored === undefined) history.found(founding.members.length);
  return history;
}
