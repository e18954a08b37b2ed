// Routes a message from the network to the role that it concerns.
import { type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import type { MessageProblem } from './contract.ts';
import type { Elections } from './elections.ts';
import type { Shared } from './shared.ts';
import { defectOf, MESSAGE_KINDS } from './validate.ts';

export function receive(
  shared: Shared,
  elections: Elections,
  message: RaftMessage,
): MessageProblem | undefined {
  const reason = defectOf(message, shared.id);
  if (reason !== undefined) return { kind: 'invalid', reason };
  if (MESSAGE_KINDS[message.type] === 'response' && !shared.members.all.has(message.from)) return undefined;
  switch (message.type) {
    case Type.MsgApp:
    case Type.MsgHeartbeat:
    case Type.MsgSnap:
      return fromLeader(shared, elections, message);
    case Type.MsgPreVote:
    case Type.MsgVote:
      elections.onVoteRequest(message);
      break;
    case Type.MsgPreVoteResp:
    case Type.MsgVoteResp:
      elections.onVoteResponse(message);
      break;
    case Type.MsgProp:
    case Type.MsgReadIndex:
      forLeader(shared, elections, message);
      break;
    default:
      elections.observeTerm(message.term);
      if (message.term === shared.journal.term) withinTerm(shared, elections, message);
  }
  return undefined;
}

function fromLeader(shared: Shared, elections: Elections, message: RaftMessage): MessageProblem | undefined {
  const { type, from, term, entries, snapshot } = message;
  if (term < shared.journal.term) {
    // Tell the stale leader the newer term, but only once that term is durable. Otherwise a candidate with a stalled disk would
    // depose the leader without being able to replace it.
    if (type !== Type.MsgSnap && shared.journal.isVoteDurable) shared.send(from, Type.MsgAppResp);
    return undefined;
  }
  elections.observeTerm(term);
  const { leader } = elections.role;
  if (leader !== 0n && leader !== from) return { kind: 'invalid', reason: 'the term has another leader' };
  const follower = elections.follow(from);
  if (type === Type.MsgHeartbeat) return follower.onHeartbeat(message);
  if (shared.journal.incoming !== undefined) return undefined;
  if (type === Type.MsgSnap) follower.onSnapshot(snapshot!);
  else if (elections.eligibility.mayAppend || entries.length === 0) follower.onAppend(message);
  return undefined;
}

function forLeader(shared: Shared, { leading, role }: Elections, message: RaftMessage): void {
  const { type, from, entries } = message;
  if (role.leader === 0n) return;
  if (leading === undefined) shared.send(role.leader, type, { from, term: 0, entries });
  else if (type === Type.MsgProp) leading.onProposal(message);
  else leading.reads.add({ from, context: entries[0]!.data });
}

function withinTerm(shared: Shared, elections: Elections, message: RaftMessage): void {
  switch (message.type) {
    case Type.MsgAppResp:
    case Type.MsgHeartbeatResp:
      elections.leading?.onResponse(message);
      break;
    case Type.MsgTransferLeader:
      elections.leading?.handOver(message.from);
      break;
    case Type.MsgTimeoutNow:
      elections.stand('transfer');
      break;
    case Type.MsgReadIndexResp:
      shared.reads.push({ context: message.entries[0]!.data, index: message.index });
  }
}
