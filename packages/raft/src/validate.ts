// Checks the form of a message, so that network input never reaches an assertion.
import {
  ConfChange,
  ConfChangeType,
  EntryType,
  type RaftMessage,
  RaftMessageType as Type,
} from '@quorate/proto';
import type { Proposal } from './contract.ts';
import { NUMBER_LIMIT } from './limits.ts';
import { isJoint } from './members.ts';

/** A forwarded message keeps the `from` of the member where it originated, which can be the recipient itself. */
export const MESSAGE_KINDS: Partial<Record<Type, 'request' | 'response' | 'forwarded'>> = {
  [Type.MsgPreVote]: 'request',
  [Type.MsgVote]: 'request',
  [Type.MsgApp]: 'request',
  [Type.MsgHeartbeat]: 'request',
  [Type.MsgSnap]: 'request',
  [Type.MsgTimeoutNow]: 'request',
  [Type.MsgPreVoteResp]: 'response',
  [Type.MsgVoteResp]: 'response',
  [Type.MsgAppResp]: 'response',
  [Type.MsgHeartbeatResp]: 'response',
  [Type.MsgReadIndexResp]: 'response',
  [Type.MsgProp]: 'forwarded',
  [Type.MsgReadIndex]: 'forwarded',
  [Type.MsgTransferLeader]: 'forwarded',
};

/** Why the message is invalid, if it is. */
export function defectOf(message: RaftMessage, recipient: bigint): string | undefined {
  const { type, from, to, term, index, logTerm, commit, rejectHint } = message;
  const kind = MESSAGE_KINDS[type];
  if (kind === undefined) return 'unsupported message type';
  if (to !== recipient) return 'wrong recipient';
  if (from === 0n || (from === recipient && kind !== 'forwarded')) return 'invalid sender';
  if ((term === 0) !== (type === Type.MsgProp || type === Type.MsgReadIndex))
    return 'missing or unexpected term';
  if (![term, index, logTerm, commit, rejectHint].every(isInRange)) return 'number out of range';
  if (message.responses.length > 0) return 'unexpected responses';
  return defectOfEntries(message) ?? defectOfSnapshot(message);
}

function isInRange(value: number): boolean {
  return value >= 0 && value < NUMBER_LIMIT;
}

function defectOfEntries({ type, term, index, logTerm, entries }: RaftMessage): string | undefined {
  if (!entries.every((entry) => isInRange(entry.index) && isInRange(entry.term)))
    return 'number out of range';
  switch (type) {
    case Type.MsgApp: {
      let previous = { index, term: Math.max(logTerm, 1) };
      for (const entry of entries) {
        if (entry.index !== previous.index + 1) return 'misnumbered entries';
        if (entry.term < previous.term || entry.term > term) return 'invalid entry term';
        previous = entry;
      }
      return undefined;
    }
    case Type.MsgProp:
      return isValidBatch(entries) ? undefined : 'invalid proposal';
    case Type.MsgReadIndex:
    case Type.MsgReadIndexResp:
      return entries.length === 1 ? undefined : 'a read needs exactly one entry';
    default:
      return entries.length === 0 ? undefined : 'unexpected entries';
  }
}

function defectOfSnapshot(message: RaftMessage): string | undefined {
  const isExpected = message.type === Type.MsgSnap;
  if (message.snapshot === undefined) return isExpected ? 'missing snapshot' : undefined;
  const { index, term, confState } = message.snapshot.metadata;
  if (isJoint(confState)) return 'joint configuration';
  const ids = [...confState.voters, ...confState.learners];
  if (!isExpected)
    return index + term + ids.length + message.snapshot.data.length === 0 ? undefined : 'unexpected snapshot';
  if (!isInRange(index) || term === 0 || term > message.term) return 'invalid snapshot position';
  if (confState.voters.length === 0 || ids.includes(0n) || new Set(ids).size < ids.length)
    return 'invalid snapshot members';
  return undefined;
}

export function isValidBatch(batch: readonly Proposal[]): boolean {
  return batch.length > 0 && batch.every(isValidProposal);
}

function isValidProposal({ type, data }: Proposal): boolean {
  if (type !== EntryType.EntryConfChange) return type === EntryType.EntryNormal;
  try {
    return Object.values<number>(ConfChangeType).includes(ConfChange.decode(data).type);
  } catch {
    return false;
  }
}
