// Reads a member's history, or begins one for a founder.

import { recordPath, Wal } from '@quorate/storage';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { migrateRecord, readHistory, readRecord, updateRecord } from '../../datadir/record.ts';
import { expectNoRecovery, expectNotSuperseded } from '../../datadir/refusal.ts';
import { OwnHistory } from '../../member/history/own-history.ts';
import type { MemberHost } from '../../member/host.ts';
import type { OpenedLog } from './open-log.ts';
import type { Startup } from './startup.ts';

/** Call before the WAL is opened. @throws FatalError if the member must not start */
export function checkHistoryFiles({ host: { disk }, settings, paths }: Startup): void {
  const { memberDir, walDir } = paths;
  reportingDiskErrors(() => {
    expectNoRecovery(disk, paths);
    if (!Wal.exists(disk, walDir)) return;
    if (!settings.forceNewCluster) expectNotSuperseded(disk, memberDir);
    else if (readRecord(disk, paths).refusal !== undefined) updateRecord(disk, paths, { refusal: undefined });
  });
}

/** Also migrates the files of earlier releases, so the caller holds the directory's lock. @throws FatalError */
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
  if (stored !== found)
    logger.warn('ignored a history that belongs to another member', { path: recordPath(memberDir) });
  const history = new OwnHistory({ disk, paths, clock, random, logger, memberId, clusterId, stored });
  if (founding !== undefined && stored === undefined) history.found(founding.members.length);
  reportingDiskErrors(() => migrateRecord(disk, paths));
  return history;
}
