// `--force-new-cluster`: the other members are permanently lost. Discards uncommitted entries, and appends the removal of every
// other member.

import { FatalError, hex64, utf8Bytes } from '@quorate/base';
import { ConfChange } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType } from '@quorate/raft';
import { committedIndex } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import { encodeMember, encodePromotion, sortedIds } from '../../state/membership/cluster-member.ts';
import { rolesOf } from '../../state/membership/roles.ts';
import type { OpenedLog } from './open-log.ts';

/**
 * Appends the removals and returns the new log.
 * @param applied the index that the store has applied
 * @param beginHistory is given the last entry that is kept
 * @throws FatalError, before anything is written, if this member was removed from its cluster
 */
export function forceNewCluster(
  options: { readonly logger: Logger; readonly name: string; readonly peerURLs: readonly string[] },
  log: OpenedLog,
  applied: number,
  wasRemoved: boolean,
  beginHistory: (last: LogPosition) => void,
): OpenedLog {
  const { logger, peerURLs, name } = options;
  const { contents, memberId, wal } = log;
  const committed = Math.max(applied, committedIndex(contents, log.snapshot?.metadata.confState));
  const kept = contents.entries.filter(({ index }) => index <= committed);
  if (kept.length < contents.entries.length) {
    logger.info('dropping the log after the commit index', {
      'commit-index-from-wal': committed,
      'number-of-discarded-entries': contents.entries.length - kept.length,
    });
  }
  const roles = rolesOf(log.snapshot?.metadata.confState, kept);
  const own = roles.get(memberId);
  if (wasRemoved || own === 'removed') {
    throw new FatalError(
      `member ${hex64(memberId)} has been removed from its cluster and cannot start a new one. To keep its data, run "etcdutl export", then "etcdutl snapshot restore"`,
    );
  }
  const changes: ConfChange[] = [];
  const self = (type: number, urls: readonly string[]): ConfChange =>
    ConfChange.create({
      type,
      nodeID: memberId,
      context: utf8Bytes(
        encodeMember({ id: memberId, name, peerURLs: urls, clientURLs: [], isLearner: false }),
      ),
    });
  // The cluster must always have a voter, so this member is added first. It starts with a placeholder URL, because a member
  // that is about to be removed may have the same peer URLs.
  const isNew = own === undefined;
  if (isNew) changes.push(self(ConfChangeType.ConfChangeAddNode, [`http://${hex64(memberId)}.invalid:2380`]));
  if (own === 'learner') {
    const context = utf8Bytes(encodePromotion(memberId));
    changes.push(ConfChange.create({ type: ConfChangeType.ConfChangeAddNode, nodeID: memberId, context }));
  }
  for (const nodeID of sortedIds(roles.keys())) {
    if (nodeID !== memberId && roles.get(nodeID) !== 'removed') {
      changes.push(ConfChange.create({ type: ConfChangeType.ConfChangeRemoveNode, nodeID }));
    }
  }
  if (isNew) changes.push(self(ConfChangeType.ConfChangeUpdateNode, peerURLs));
  const { term, vote } = contents.hardState;
  const appended = changes.map(
    (change, at): Entry => ({
      type: EntryType.EntryConfChange,
      term,
      index: committed + 1 + at,
      data: ConfChange.encode(change),
    }),
  );
  const hardState = { term, vote, commit: committed + appended.length };
  // Begin the new history first, so that the removals never exist under the old one.
  if (changes.length > 0)
    beginHistory({ index: committed, term: (kept.at(-1) ?? log.snapshot?.metadata)?.term ?? 0 });
  wal.save(hardState, appended);
  wal.sync();
  const removed = changes.filter(({ type }) => type === ConfChangeType.ConfChangeRemoveNode);
  if (removed.length > 0) {
    logger.warn('--force-new-cluster removed the other members; remove the flag before the next start', {
      'removed-member-ids': removed.map(({ nodeID }) => hex64(nodeID)),
    });
  }
  logger.info('restarting as the only member of a new cluster', {
    'cluster-id': hex64(log.clusterId),
    'local-member-id': hex64(memberId),
    'commit-index': hardState.commit,
  });
  return { ...log, contents: { ...contents, hardState, entries: [...kept, ...appended] } };
}
