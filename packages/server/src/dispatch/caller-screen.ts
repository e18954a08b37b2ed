// Decoding and validating a request of many small fields costs a hundred times as much as receiving it. While auth is
// enabled, a large request is therefore decoded only once its caller is known.
import { coverageMark, type EtcdError, errors } from '@quorate/base';
import type { CallContext } from '@quorate/wire';
import type { Sickness } from '../contracts/fitness.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import type { Admission } from './admission.ts';
import { anonymousCaller } from './caller.ts';
import type { Method } from './method.ts';
import type { Policy } from './policy.ts';
import { shedsWaiting, tryElsewhere } from './shedding.ts';

/** Receives undefined if the request may be decoded. */
export type Verdict = (refusal: EtcdError | undefined) => void;

const anyUser: Pick<Method<unknown>, 'permission'> = { permission: (auth, who) => auth.checkUser(who) };

const UNREAD_REQUEST = new Uint8Array(0);

export class CallerScreen {
  readonly #policy: Policy;
  readonly #admission: Admission;
  readonly #member: Pick<MemberApi, 'readBarrier'>;

  constructor(policy: Policy, admission: Admission, member: Pick<MemberApi, 'readBarrier'>) {
    this.#policy = policy;
    this.#admission = admission;
    this.#member = member;
  }

  /** Decides at once for a caller who is already known. Any other waits in the waiting room. */
  screen(call: CallContext, bytes: number, decide: Verdict): void {
    const policy = this.#policy;
    const caller = anonymousCaller(call.peer);
    const refusal = (): EtcdError | undefined => policy.authorize(anyUser, caller, undefined);
    const identifying = policy.identify(call, caller);
    const isKnown = identifying === undefined && refusal() === undefined;
    if (isKnown || !policy.waitingRoom.enter(bytes)) {
      decide(isKnown ? undefined : errors.tooManyRequests);
      return;
    }
    coverageMark('a large request waits until its caller is known');
    const conclude: Verdict = (verdict) => {
      policy.waitingRoom.leave(bytes);
      if (!call.cancelled) decide(verdict);
    };
    // A refusal may only mean that this member lags behind a login or the disabling of auth.
    const ready = (): void => after(policy.identify(call, caller), () => conclude(refusal()));
    after(identifying, () => {
      if (refusal() === undefined) conclude(undefined);
      else this.#awaitReadIndex(call, ready, conclude, 'first');
    });
  }

  /** A member that cannot get a read index refuses as it would a small request, so that the client turns to another. */
  #awaitReadIndex(call: CallContext, ready: () => void, failed: Verdict, turn: 'first' | 'paused'): void {
    const { shedding } = this.#admission;
    const diversion = shedding.divertCall(call, UNREAD_REQUEST);
    const resume = (): void => this.#awaitReadIndex(call, ready, failed, 'paused');
    const shed = (sickness: Sickness): boolean => {
      const isShed = shedsWaiting(call, sickness);
      if (isShed) failed(tryElsewhere);
      return isShed;
    };
    if (diversion !== undefined) {
      // The waiting room already counts the request's bytes.
      if (turn === 'paused' || !shedding.pause(diversion, 0, resume)) failed(diversion.error);
    } else if (this.#admission.lacksLeaderFor(call)) failed(errors.noLeader);
    else this.#member.readBarrier({ cancelled: false, ready, shed, failed });
  }
}

function after(pending: Promise<void> | undefined, next: () => void): void {
  if (pending === undefined) next();
  else void pending.then(next);
}
