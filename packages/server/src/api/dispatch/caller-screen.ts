// Decoding and validating a request of many small fields costs a hundred times as much as receiving it. While auth is
// enabled, a large request is therefore decoded only once its caller is known.
import { coverageMark, type EtcdError, errors } from '@quorate/base';
import type { CallContext } from '@quorate/wire';
import type { Sickness } from '../../contracts/fitness.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { Waiter } from '../../member/admission/waiting-room.ts';
import type { Admission } from './admission.ts';
import { anonymousCaller } from './caller.ts';
import type { Method } from './method.ts';
import type { Policy } from './policy.ts';
import { shedsWaiting, tryElsewhere } from './shedding.ts';

/** Receives undefined if the request may be decoded. */
export type ScreenCallback = (refusal: EtcdError | undefined) => void;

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
  screen(call: CallContext, bytes: number, decide: ScreenCallback): void {
    const policy = this.#policy;
    const caller = anonymousCaller(call.peer);
    const refusal = (): EtcdError | undefined => policy.authorize(anyUser, caller, undefined);
    const identifying = policy.identify(call, caller);
    if (identifying === undefined && refusal() === undefined) {
      decide(undefined);
      return;
    }
    coverageMark('a large request waits until its caller is known');
    const failed: ScreenCallback = (verdict) => call.cancelled || decide(verdict);
    const after = (pending: Promise<void> | undefined, ready: () => void): void =>
      pending === undefined
        ? ready()
        : void pending.then(policy.waitingRoom.hold({ call, ready, failed }, bytes)?.ready);
    // A refusal may only mean that this member has not yet applied a login or the disabling of auth, so check again after a read
    // index.
    const ready = (): void => after(policy.identify(call, caller), () => decide(refusal()));
    after(identifying, () => {
      if (refusal() === undefined) decide(undefined);
      else this.#awaitReadIndex({ call, ready, failed }, bytes, 'first');
    });
  }

  /**
   * A member that cannot get a read index refuses the call just like a small request, so that the client tries another member.
   */
  #awaitReadIndex(
    waiter: Waiter & { readonly call: CallContext },
    bytes: number,
    turn: 'first' | 'paused',
  ): void {
    const { call, failed } = waiter;
    const { shedding } = this.#admission;
    const diversion = shedding.divertCall(call, UNREAD_REQUEST);
    const shed = (sickness: Sickness): boolean => {
      const isShed = shedsWaiting(call, sickness);
      if (isShed) failed(tryElsewhere);
      return isShed;
    };
    if (diversion !== undefined) {
      const ready = (): void => this.#awaitReadIndex(waiter, bytes, 'paused');
      if (turn === 'paused' || !shedding.pause(diversion, { call, ready, failed }, bytes))
        failed(diversion.error);
    } else if (this.#admission.lacksLeaderFor(call)) failed(errors.noLeader);
    else {
      const place = this.#policy.waitingRoom.hold({ ...waiter, shed }, bytes);
      if (place !== undefined) this.#member.readBarrier(place);
    }
  }
}
