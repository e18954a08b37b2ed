// Connects the archive's uploader to a member.

import { assert, type Clock } from '@quorate/base';
import { ConfState } from '@quorate/proto';
import type { ArchiveSettings } from '../../config/archive-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { readRecordIfIntact, updateRecordInBackground } from '../../datadir/record.ts';
import type { ApplySettings } from '../../maintenance/archive/format/manifest.ts';
import { NO_HISTORY } from '../../maintenance/archive/format/names.ts';
import type { ArchivedMember } from '../../maintenance/archive/upload/archived-member.ts';
import { EntryBuffer } from '../../maintenance/archive/upload/entry-buffer.ts';
import { objectWriter } from '../../maintenance/archive/upload/object-writer.ts';
import { recipientsDigest } from '../../maintenance/archive/upload/recipients.ts';
import { Uploader } from '../../maintenance/archive/upload/uploader.ts';
import { hasCorruptAlarm, UNKNOWN_MEMBER } from '../../maintenance/corruption/alarm.ts';
import { readBarrier } from '../../maintenance/corruption/ask-all.ts';
import type { MemberHost } from '../../member/host.ts';
import { votersOf } from '../../peer/snapshot-files/conf-state.ts';
import { SnapshotProvider } from '../../peer/snapshot-files/provider.ts';
import type { InstanceParts } from './shared.ts';

export interface Archiving {
  /** For `createMember`, so that the entries that a restart replays are seen too. */
  readonly onApplied: NonNullable<MemberHost['onApplied']>;
  /** Uploads from when the member is ready. */
  start(member: MemberApi): void;
  /** After the member has stopped, or has failed to start. Never rejects. */
  close(): Promise<void>;
}

export function prepareArchive(
  { config, metrics, platform, encrypt }: InstanceParts,
  { url, retentionMs, recipients }: ArchiveSettings,
  logger: Logger,
): Archiving {
  const { clock, random, disk, sizes } = platform;
  const { memberDir } = dataPaths(config.dataDir, config.walDir);
  const closing = new AbortController();
  const store = platform.openObjectStore(url, closing.signal);
  assert(recipients.length === 0 || encrypt !== undefined, 'an archive with recipients is encrypted');
  const buffer = new EntryBuffer(clock, {
    ...sizes?.archiveBuffer,
    stoppedAt: readRecordIfIntact(disk, { memberDir })?.archivePoint,
  });
  const counters = metrics.bindArchive();
  const { maxLearners, heartbeatIntervalMs, electionTimeoutMs } = config;
  const settings = {
    maxLearners,
    heartbeatIntervalMs,
    electionTimeoutMs,
    bcryptCost: config.auth.bcryptCost,
  };
  let uploader: Uploader | undefined;
  return {
    onApplied: (entry, revision) => buffer.add(entry, revision),
    start(member) {
      uploader = new Uploader({
        member: archivedMember(member, settings, clock),
        buffer,
        store,
        write: objectWriter(store, encrypt, counters),
        recipients: recipientsDigest(recipients),
        retentionMs,
        counters,
        clock,
        random,
        logger,
      });
      member.onReady(() => uploader?.start());
      member.onStopping(() => uploader?.stop());
    },
    async close() {
      await uploader?.finish();
      closing.abort();
      const point = buffer.pointAt(buffer.lastIndex);
      if (point === undefined) return;
      await updateRecordInBackground(disk, { memberDir }, { archivePoint: point }).catch((error: Error) =>
        logger.warn('cannot record the archive position', { error: error.message }),
      );
    },
  };
}

export function archivedMember(
  member: Pick<
    MemberApi,
    | 'memberId'
    | 'clusterId'
    | 'backend'
    | 'v2'
    | 'membership'
    | 'leaderId'
    | 'alarms'
    | 'readBarrier'
    | 'appliedIndex'
    | 'term'
  > & { readonly agreement: Pick<MemberApi['agreement'], 'history'> },
  settings: ApplySettings,
  clock: Clock,
): ArchivedMember {
  const { memberId, clusterId, backend, v2 } = member;
  return {
    memberId,
    clusterId,
    settings,
    history: () => member.agreement.history()?.id ?? NO_HISTORY,
    ancestors: () => member.agreement.history()?.ancestors,
    leaderId: () => member.leaderId(),
    isSuspect: () => hasCorruptAlarm(member, memberId) || hasCorruptAlarm(member, UNKNOWN_MEMBER),
    catchUp: () => readBarrier(member),
    async openState(pinning) {
      const applied = () => {
        pinning();
        const { voters, learners } = votersOf(member.membership.members());
        const confState = ConfState.create({ voters: [...voters], learners: [...learners] });
        return { index: member.appliedIndex(), term: member.term(), confState };
      };
      const { snapshot, store } = await new SnapshotProvider({ backend, v2, clock, applied }).open(false);
      return { v2: snapshot.data, store };
    },
  };
}
