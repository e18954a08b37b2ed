// Term, vote and log are on disk before a member relies on them, and are still there after a restart (Raft thesis, 3.8).
// These rules fail on an early response even if no crash follows it.
import { hex64 } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import { describePosition } from './log-tree.ts';
import type { MemberView } from './member-view.ts';
import type { LogState } from './wal-tail.ts';

/** A new process must have everything that the previous one had synced. */
export function checkRecovery(previous: MemberView, view: MemberView): void {
  const { synced } = previous.wal;
  if (forgetsVote(synced, view.wal.written))
    view.reportOfWal(
      'persistence',
      `restarts without its term ${synced.term} or its vote for ${hex64(synced.vote)}`,
    );
  const kept = previous.undisputed(synced);
  if (!view.tree.contains(view.wal.written.log, kept))
    view.reportOfWal('persistence', `restarts without ${describePosition(kept)}`);
}

export function checkWrite(view: MemberView, before: LogState): void {
  const { tree } = view;
  const { written } = view.wal;
  if (forgetsVote(before, written))
    view.reportOfWal('vote-once', `overwrites its term ${before.term} or its vote for ${hex64(before.vote)}`);
  // A follower may have acknowledged its entries, so it drops them only if its leader does not have them.
  if (!tree.contains(written.log, before.log) && !tree.contains(written.log, view.undisputed(before)))
    view.reportOfWal(
      'log-matching',
      `drops ${describePosition(view.undisputed(before))}, which its leader has`,
    );
  if (written.commit < before.commit)
    view.reportOfWal('commit', `lowers its commit index from ${before.commit} to ${written.commit}`);
  // A restart refuses such a WAL as corrupt, even if the entry is committed on a quorum.
  if (written.commit > written.log.index)
    view.reportOfWal('commit', `records the commit index ${written.commit} before that entry`);
  if (!tree.contains(tree.committed, tree.prefix(written.log, written.commit)))
    view.reportOfWal('commit', `commits an entry ${written.commit} that is not in the committed log`);
}

/** A snapshot from the leader replaces the log, so a follower must not install one of a prefix of its log (Raft thesis, 5.1). */
export function checkInstall(view: MemberView, before: LogState): void {
  const { snapshot } = view.wal;
  if (view.tree.contains(view.undisputed(before), snapshot))
    view.reportOfWal('log-matching', `installs a snapshot of ${describePosition(snapshot)}, which it has`);
}

export function checkPromise(view: MemberView, { type, term, from, to, index, reject }: Message): void {
  const { tree } = view;
  const { synced } = view.wal;
  // Do not check a message of an older term: a later term has superseded it, and may have replaced its entries before they were
  // written.
  if (reject || term < synced.term) return;
  if (type === MessageType.MsgVote || type === MessageType.MsgVoteResp) {
    if (term > synced.term || synced.vote !== (type === MessageType.MsgVote ? from : to))
      view.reportOfWal('persistence', `votes in term ${term} before the vote is synced`);
  } else if (type === MessageType.MsgAppResp && index > 0) {
    if (term > synced.term || !tree.contains(synced.log, { index, term: tree.termAt(term, index) ?? 0 }))
      view.reportOfWal('persistence', `acknowledges entry ${index} in term ${term} before it is synced`);
  }
}

export function checkApplied(view: MemberView): void {
  const { tree, applied, wal } = view;
  if (!tree.contains(tree.committed, applied))
    view.report('commit', `applies ${describePosition(applied)}, which is not committed`);
  if (!tree.contains(wal.synced.log, applied))
    view.reportOfWal('persistence', `applies ${describePosition(applied)} before it is synced`);
  const early = view.changes.find((index) => index <= applied.index && index > wal.synced.commit);
  if (early !== undefined)
    view.reportOfWal('persistence', `applies membership change ${early} before its commit is synced`);
}

function forgetsVote(before: LogState, { term, vote }: LogState): boolean {
  return term < before.term || (term === before.term && before.vote !== 0n && vote !== before.vote);
}
