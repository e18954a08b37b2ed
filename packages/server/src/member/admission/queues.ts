// The fair queues of a member, which all its APIs share. See DESIGN.md.
import type { Clock } from '@quorate/base';
import type { RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { HeldBack, QueuedCaller } from './held-back.ts';
import { LoginQueue } from './login-queue.ts';
import { ReadQueue } from './read-queue.ts';

/** What the APIs use of the `Backlog`. */
export interface Writes {
  readonly heldBack: HeldBack;
  propose(caller: QueuedCaller, op: RaftOp, sink: ResultSink): void;
  keepPlace(caller: QueuedCaller, call: { readonly cancelled: boolean }): void;
  leavePlace(caller: QueuedCaller): void;
}

export interface WritingMember {
  readonly writes: Writes;
}

export interface FairQueues {
  readonly writes: Writes;
  readonly reads: ReadQueue;
  readonly logins: LoginQueue;
  readonly heldBack: HeldBack;
}

export function createQueues({ writes }: WritingMember, clock: Clock): FairQueues {
  const { heldBack } = writes;
  return {
    writes,
    reads: new ReadQueue(clock, heldBack),
    logins: new LoginQueue(clock, heldBack),
    heldBack,
  };
}
