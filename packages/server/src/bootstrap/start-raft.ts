// Creates the Raft node from the opened log.

import { emptyBytes, tunable } from '@quorate/base';
import { committedByChanges, MemoryStorage, type Logger as RaftLogger, RawNode } from '@quorate/raft';
import { foundingPeers } from '@quorate/storage';
import { RAFT_LIMITS } from '../member/limits.ts';
import type { MemberParts } from '../member/member-parts.ts';
import type { MemberOptions } from '../member/options.ts';
import type { MemberSettings } from '../member/settings.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import type { OpenedLog } from './open-log.ts';

/** @throws FatalError when --force-new-cluster is given to a removed member */
export function startRaft(
  options: MemberOptions,
  settings: MemberSettings,
  opened: OpenedLog,
  { kv, cluster, history }: Pick<MemberParts, 'kv' | 'cluster' | 'history'>,
): { node: RawNode; storage: MemoryStorage } {
  // Whatever the store has applied was committed, even if the WAL's commit index is lower.
  const committed = Math.max(
    opened.contents.hardState.commit,
    committedByChanges(opened.contents.entries),
    kv.consistentIndex,
    opened.snapshot?.metadata.index ?? 0,
  );
  const isForced = settings.forceNewCluster && opened.founding === undefined && opened.remotes.length === 0;
  const log = isForced
    ? forceNewCluster(options, opened, committed, cluster.isRemoved(opened.memberId), history)
    : opened;
  const storage = restoreStorage(log, committed);
  const { createRaftNode = (config) => new RawNode(config) } = options;
  const node = createRaftNode({
    id: log.memberId,
    electionTicks: settings.electionTicks,
    heartbeatTicks: 1,
    storage,
    random: options.random,
    applied: log.snapshot?.metadata.index ?? 0,
    ...RAFT_LIMITS,
    maxSizePerMessage: tunable('appendBytes', RAFT_LIMITS.maxSizePerMessage),
    maxInflightMessages: tunable('inflightAppends', RAFT_LIMITS.maxInflightMessages),
    checkQuorum: true,
    deferCommitNews: true,
    requesterConfirmsRead: true,
    preVote: settings.preVote,
    logger: raftLogger(options),
  });
  if (log.founding !== undefined) node.bootstrap(foundingPeers(log.founding.members));
  return { node, storage };
}

function restoreStorage(log: OpenedLog, committed: number): MemoryStorage {
  const storage = new MemoryStorage();
  const { contents, snapshot } = log;
  if (snapshot !== undefined) storage.applySnapshot({ ...snapshot, data: emptyBytes });
  storage.append(contents.entries);
  if (log.founding === undefined) {
    const commit = Math.max(contents.hardState.commit, committed);
    const hardState = { ...contents.hardState, commit };
    storage.setHardState(hardState);
    // Persist it: the next start ignores snapshots beyond the WAL's commit index.
    if (commit > contents.hardState.commit) log.wal.save(hardState, []);
  }
  return storage;
}

function raftLogger({ logger }: MemberOptions): RaftLogger {
  return {
    debugEnabled: false,
    debug: (message) => logger.debug(message),
    info: (message) => logger.info(message),
    warn: (message) => logger.warn(message),
    error: (message) => logger.error(message),
  };
}
