// Membership changes (Raft thesis, 4.1). Quorums overlap only if configurations differ by one change, and a change takes
// effect when it is applied. So a node must have applied the previous change before it proposes one or campaigns.
import { hex64 } from '@quorate/base';
import {
  allMembers,
  ConfChangeType,
  type ConfChangeV2,
  EntryType,
  isJoint,
  isVoter,
  type Membership,
  MessageType,
  NO_LIMIT,
  NO_NODE,
  Role,
} from '@quorate/raft';
import type { Report } from '../../violation.ts';
import type { Raft, Step } from './step.ts';

type Suffrage = 'voter' | 'learner' | 'absent';

const SUFFRAGE_AFTER: ReadonlyMap<number, Suffrage> = new Map([
  [ConfChangeType.ConfChangeAddNode, 'voter'],
  [ConfChangeType.ConfChangeAddLearnerNode, 'learner'],
  [ConfChangeType.ConfChangeRemoveNode, 'absent'],
]);

export function checkPendingChanges(
  raft: Raft,
  { message, before, after, sent }: Step,
  report: Report,
): void {
  const unapplied = (through: number): number => countChanges(raft, raft.log.applied, through);
  if (after.role === Role.leader) {
    if (countChanges(raft, before.log.index, after.log.index) > 0 && unapplied(after.log.index) > 1)
      report('membership', 'appends a membership change before it has applied the previous one');
    // The operator seldom sends a second change this early, so the new leader's readiness to take one is checked as well.
    if (
      before.role !== Role.leader &&
      unapplied(after.log.index) > 0 &&
      raft.pendingConfIndex <= raft.log.applied
    )
      report(
        'membership',
        'would accept a membership change before it has applied the one that it inherited',
      );
  } else if (message?.type !== MessageType.MsgPreVoteResp && sent.some(({ to }) => to === raft.id)) {
    // What a node other than the leader sends to itself is its own vote.
    if (unapplied(after.committed) > 0)
      report('membership', 'campaigns before it has applied a membership change');
  }
}

/** A change affects the members that it names, as it says, and no others. */
export function checkAppliedChange(
  before: Membership,
  { changes }: ConfChangeV2,
  after: Membership,
  report: Report,
): void {
  if (isJoint(before) || isJoint(after)) return;
  const named = changes.map(({ nodeID }) => nodeID).filter((id) => id !== NO_NODE);
  for (const id of [...allMembers(before), ...allMembers(after), ...named]) {
    const type = changes.findLast(({ nodeID }) => nodeID === id)?.type;
    const expected =
      SUFFRAGE_AFTER.get(type ?? ConfChangeType.ConfChangeUpdateNode) ?? suffrageOf(before, id);
    if (suffrageOf(after, id) !== expected)
      report('membership', `has ${hex64(id)} as ${suffrageOf(after, id)} after a change, not as ${expected}`);
  }
}

function suffrageOf(membership: Membership, id: bigint): Suffrage {
  if (isVoter(membership, id)) return 'voter';
  return membership.learners.includes(id) ? 'learner' : 'absent';
}

/** Membership changes among the entries after `after`, up to `through`. */
export function countChanges({ log }: Raft, after: number, through: number): number {
  if (through <= after) return 0;
  const entries = log.slice(Math.max(after + 1, log.firstIndex()), through + 1, NO_LIMIT);
  return entries.filter(({ type }) => type !== EntryType.EntryNormal).length;
}
