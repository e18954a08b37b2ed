// The fair queues of a member, which all its APIs share. See DESIGN.md.
import type { Clock } from '@quorate/base';
import type { MemberApi, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import { HeldBack, type QueuedCaller } from './held-back.ts';
import { LoginQueue } from './login-queue.ts';
import { ReadQueue } from './read-queue.ts';

/** What the APIs use of the `Backlog`. */
export interface Writes {
  readonly heldBack: HeldBack;
  propose(caller: QueuedCaller, op: RaftOp, sink: ResultSink): void;
  keepPlace?(caller: QueuedCaller, call: { readonly cancelled: boolean }): void;
  leavePlace?(caller: QueuedCaller): void;
}

/** A stand-in for a member has no backlog. */
export type WritingMember = Pick<MemberApi, 'propose'> & { readonly writes?: Writes };

export interface FairQueues {
  readonly writes: Writes;
  readonly reads: ReadQueue;
  readonly logins: LoginQueue;
  readonly heldBack: HeldBack;
}

export function createQueues(member: WritingMember, clock: Clock): FairQueues {
  const heldBack = member.writes?.heldBack ?? new HeldBack(clock);
  return {
    writes: member.writes ?? { heldBack, propose: (_caller, op, sink) => member.propose(op, sink) },
    reads: new ReadQueue(clock, heldBack),
    logins: new LoginQueue(clock, heldBack),
    heldBack,
  };
}
