// The Raft state machine, and the wire types under the names that the server uses.
export {
  type ConfChange,
  ConfChangeType,
  type ConfState,
  type Entry,
  EntryType,
  type RaftMessage as Message,
  RaftMessageType as MessageType,
  type RaftSnapshot as Snapshot,
} from '@quorate/proto';
export { Consensus } from './consensus.ts';
export type * from './contract.ts';
export { committedByChanges, newEntry, newMessage, payloadBytes } from './entries.ts';
export { DEFAULT_LIMITS, HUNG_WRITE_TIMEOUTS } from './limits.ts';
