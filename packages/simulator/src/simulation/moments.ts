// State changes of Raft at which a fault does the most harm. Each lasts about a network round trip, so a fault at a random
// time almost never meets one.
import { MessageType } from '@quorate/raft';

export type Moment =
  | 'campaigned'
  | 'voted'
  | 'elected'
  /** A leader learns that a follower has an entry that is not committed yet. */
  | 'halfReplicated'
  /** A leader has committed an entry, and no follower knows it. */
  | 'committed'
  | 'appended'
  | 'truncated'
  | 'readRequested'
  | 'transferring'
  | 'changeAppended'
  /** A member that was added to the cluster has started. */
  | 'joined'
  | 'snapshotSent'
  | 'snapshotReceived';

export const MOMENT_OF_RECEIVED: ReadonlyMap<number, Moment> = new Map([
  [MessageType.MsgVote, 'voted'],
  [MessageType.MsgReadIndex, 'readRequested'],
  [MessageType.MsgSnap, 'snapshotReceived'],
]);

export const MOMENT_OF_SENT: ReadonlyMap<number, Moment> = new Map([
  [MessageType.MsgTimeoutNow, 'transferring'],
  [MessageType.MsgSnap, 'snapshotSent'],
]);
