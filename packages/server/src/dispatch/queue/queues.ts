// The fair queues of a member, which all its APIs share. See DESIGN.md.
import type { Clock } from '@quorate/base';
import { HeldBack } from './held-back.ts';
import { LoginQueue } from './login-queue.ts';
import { ReadQueue } from './read-queue.ts';
import { WriteQueue, type WritingMember } from './write-queue.ts';

export interface FairQueues {
  readonly writes: WriteQueue;
  readonly reads: ReadQueue;
  readonly logins: LoginQueue;
  readonly heldBack: HeldBack;
}

export function createQueues(member: WritingMember, clock: Clock): FairQueues {
  const heldBack = new HeldBack(clock);
  return {
    writes: new WriteQueue(member, clock, heldBack),
    reads: new ReadQueue(clock, heldBack),
    logins: new LoginQueue(clock, heldBack),
    heldBack,
  };
}
