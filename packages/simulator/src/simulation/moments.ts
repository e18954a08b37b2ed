// State changes of Raft at which a fault does the most harm. Each lasts about a network round trip, so a fault at a random
// time almost never meets one.
import { MessageType, Role } from '@quorate/raft';
import { countChanges } from './checkers/raft/membership.ts';
import type { Raft, Step } from './checkers/raft/step.ts';

export type Moment =
  | 'campaigned'
  | 'voted'
  | 'elected'
  | 'halfReplicated'
  | 'committed'
  | 'appended'
  | 'truncated'
  | 'readRequested'
  | 'transferring'
  | 'changeAppended'
  | 'snapshotSent'
  | 'snapshotReceived';

export const MOMENTS: Readonly<Record<Moment, (raft: Raft, step: Step) => boolean>> = {
  campaigned: (_raft, { before, after }) => after.role === Role.candidate && after.term > before.term,
  voted: (raft, { sent }) =>
    sent.some(({ type, reject, to }) => type === MessageType.MsgVoteResp && !reject && to !== raft.id),
  elected: (_raft, { before, after }) => after.role === Role.leader && before.role !== Role.leader,
  /** A leader learns that a follower has an entry that is not committed yet. */
  halfReplicated: (raft, { message, after }) =>
    message?.type === MessageType.MsgAppResp && message.from !== raft.id && message.index > after.committed,
  /** A leader has committed an entry, and no follower knows it. */
  committed: (_raft, { before, after }) => after.role === Role.leader && after.committed > before.committed,
  appended: (_raft, { before, after }) => after.role === Role.follower && after.log.index > before.log.index,
  truncated: (raft, { message, before }) =>
    message?.type === MessageType.MsgApp && raft.log.term(before.log.index) !== before.log.term,
  readRequested: (_raft, { message, after }) =>
    after.role === Role.leader && message?.type === MessageType.MsgReadIndex,
  transferring: (_raft, { sent }) => sent.some(({ type }) => type === MessageType.MsgTimeoutNow),
  changeAppended: (raft, { before, after }) => countChanges(raft, before.log.index, after.log.index) > 0,
  snapshotSent: (_raft, { sent }) => sent.some(({ type }) => type === MessageType.MsgSnap),
  snapshotReceived: (_raft, { message }) => message?.type === MessageType.MsgSnap,
};
