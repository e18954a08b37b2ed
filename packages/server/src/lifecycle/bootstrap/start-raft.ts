// Creates the Raft core from the opened log.

import { SnapshotMetadata } from '@quorate/proto';
import { Consensus, committedByChanges, type Options, type Stored } from '@quorate/raft';
import { foundingEntries } from '@quorate/storage';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { describeAloneWrites } from '../../datadir/evidence/lost-holder.ts';
import { withholdV2Entries } from '../../member/features/v2-support.ts';
import { COMMIT_NOTIFY_DELAY_MS, RAFT_LIMITS } from '../../member/limits.ts';
import type { MemberParts } from '../../member/member-parts.ts';
import { electionTicks } from '../../member/timeouts.ts';
import { storedMembers } from '../../state/membership/cluster.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import type { OpenedLog } from './open-log.ts';
import type { Startup } from './startup.ts';

/** @throws FatalError when --force-new-cluster is given to a removed member */
export function startRaft(
  startup: Startup,
  opened: OpenedLog,
  { kv, backend, cluster, history }: Pick<MemberParts, 'kv' | 'backend' | 'cluster' | 'history'>,
): Consensus {
  const { host, settings } = startup;
  // Whatever the store has applied was committed, even if the WAL's commit index is lower.
  const committed = Math.max(
    opened.contents.hardState.commit,
    committedByChanges(opened.contents.entries),
    kv.consistentIndex,
    opened.snapshot?.metadata.index ?? 0,
  );
  const isForced = settings.forceNewCluster && opened.founding === undefined && opened.remotes.length === 0;
  const self = { logger: host.logger, name: settings.name, peerURLs: settings.initialAdvertisePeerUrls };
  const log = isForced
    ? forceNewCluster(self, opened, committed, cluster.isRemoved(opened.memberId), (last) => {
        const members = storedMembers(backend);
        const unseen = members.flatMap(({ id }) => (id === opened.memberId ? [] : [id]));
        const loss = reportingDiskErrors(() =>
          describeAloneWrites(host.disk, startup.paths, { historyId: history.current?.id, last, unseen }),
        );
        if (loss !== undefined)
          host.logger.warn(`--force-new-cluster gives up the peer's newer writes. ${loss}`);
        history.recover(members, last);
      })
    : opened;
  const core: Options = {
    id: log.memberId,
    stored: makeDurable(log, committed),
    nowMs: host.clock.nowMs(),
    heartbeatMs: settings.heartbeatIntervalMs,
    electionTimeoutMs: electionTicks(settings) * settings.heartbeatIntervalMs,
    commitDelayMs: COMMIT_NOTIFY_DELAY_MS,
    preVote: settings.preVote,
    random: host.random,
    logger: host.logger,
    limits: RAFT_LIMITS,
    // The transport is created later.
    firstWithheld: withholdV2Entries((id) => startup.transport?.softwareOf(id)),
    isQuorate: (peer) => startup.transport?.softwareOf(peer)?.isOurs === true,
  };
  return new Consensus(core);
}

/** Writes what the start adds to the WAL: a founder's first entries, or a higher commit index. */
function makeDurable({ wal, contents, snapshot, founding }: OpenedLog, committed: number): Stored {
  const added = foundingEntries(founding?.members ?? []);
  const hardState =
    founding === undefined
      ? { ...contents.hardState, commit: Math.max(contents.hardState.commit, committed) }
      : { term: 1, vote: 0n, commit: added.length };
  if (hardState.commit > contents.hardState.commit) wal.save(hardState, added);
  wal.sync();
  const metadata = snapshot?.metadata ?? SnapshotMetadata.create();
  const entries = contents.entries.filter(({ index }) => index > metadata.index).concat(added);
  return { hardState, snapshot: metadata, entries };
}
