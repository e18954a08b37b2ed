// Shares bcrypt's threads among callers, so that a flood of wrong passwords does not keep others from logging in.
import { type Clock, coverageMark } from '@quorate/base';
import { MAX_WAITING_HASHES, USUAL_NAME_LENGTH } from '../../state/auth/limits.ts';
import { HASH_THREADS, type InTurn, tooManyPasswordChecks } from '../../state/auth/passwords.ts';
import type { HeldBack, QueuedCaller } from './held-back.ts';
import { RequestQueue, shareOf } from './request-queue.ts';

interface WaitingCheck {
  readonly start: () => void;
  readonly refuse: (error: Error) => void;
}

export class LoginQueue {
  readonly #clock: Clock;
  readonly #waiting: RequestQueue<WaitingCheck>;
  #freeThreads = HASH_THREADS;

  constructor(clock: Clock, heldBack: HeldBack) {
    this.#clock = clock;
    this.#waiting = new RequestQueue({
      name: 'logins',
      clock,
      heldBack,
      capacity: MAX_WAITING_HASHES,
      refuse: ({ refuse }) => refuse(tooManyPasswordChecks),
    });
  }

  /** `name` is the unverified user name. It only divides one host's share of the queue, and is never shown. */
  turnOf(caller: QueuedCaller, name: string): InTurn {
    return async (check) => {
      if (this.#freeThreads > 0) this.#freeThreads--;
      else {
        coverageMark('a login waits for a thread');
        const share = `${shareOf(caller)} ${name.slice(0, USUAL_NAME_LENGTH)}`;
        await new Promise<void>((start, refuse) => this.#waiting.add(caller, { start, refuse }, 0, share));
      }
      try {
        return await check();
      } finally {
        const next = this.#waiting.next(this.#clock.nowMs());
        if (next === undefined) this.#freeThreads++;
        else next.start();
      }
    };
  }
}
