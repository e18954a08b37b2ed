// The deprecated option `createRaftNode`. No release exports a Raft node, so a program can only inspect the argument, or throw.
import { emptyBytes } from '@quorate/base';
import type { LogView, Options } from '@quorate/raft';
import { RAFT_LIMITS } from '../../member/limits.ts';
import type { Startup } from './startup.ts';

export function callCreateRaftNode(startup: Startup, core: Options, log: LogView): void {
  const { createRaftNode, logger, random } = startup.options;
  if (createRaftNode === undefined) return;
  const { hardState, snapshot } = core.stored;
  createRaftNode({
    id: core.id,
    electionTicks: startup.settings.electionTicks,
    heartbeatTicks: 1,
    storage: {
      initialState: () => ({ hardState, confState: snapshot.confState }),
      entries: (start, end, maxBytes) => log.read(start - 1, end - 1, maxBytes),
      term: (index) => log.termAt(index) ?? 0,
      firstIndex: () => log.first,
      lastIndex: () => log.handed,
      snapshot: () => ({ data: emptyBytes, metadata: snapshot }),
    },
    random,
    applied: snapshot.index,
    maxSizePerMessage: RAFT_LIMITS.appendBytes,
    maxCommittedSizePerReady: RAFT_LIMITS.applyBytes,
    maxUncommittedSize: RAFT_LIMITS.backlogBytes,
    maxInflightMessages: RAFT_LIMITS.windowAppends,
    maxInflightBytes: RAFT_LIMITS.windowBytes,
    checkQuorum: true,
    preVote: core.preVote,
    deferCommitNews: true,
    requesterConfirmsRead: true,
    appendFilter: {
      firstWithheld: ({ id, match }, entries) => {
        const withheld = core.firstWithheld?.(id, match, entries);
        return entries.findIndex(({ index }) => index === withheld);
      },
      appliedState: () => startup.member?.receiver.appliedState() ?? snapshot,
    },
    logger: {
      debugEnabled: false,
      debug: (message) => logger.debug(message),
      info: (message) => logger.info(message),
      warn: (message) => logger.warn(message),
      error: (message) => logger.error(message),
    },
  });
  logger.warn('the option createRaftNode is deprecated; the member uses its built-in Raft core');
}
