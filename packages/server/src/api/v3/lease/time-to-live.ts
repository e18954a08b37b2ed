// Responds to LeaseTimeToLive. A long list of keys is authorized in time slices.
import { type EtcdError, emptyBytes } from '@quorate/base';
import { LeaseTimeToLiveResponse } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type { TimeToLiveSink } from '../../../contracts/member-api.ts';
import { keysIn } from '../../../state/lease/key-fields.ts';
import { KEYS_LISTED_PER_STEP } from '../../../state/lease/limits.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Handler } from '../../dispatch/pending-call.ts';
import type { V3Context } from '../context.ts';

type LeaseContext = V3Context<'lease' | 'revision'>;

/** Asks the leader at once, so that this round trip overlaps that of the permission check. */
export function prefetchTimeToLive(
  context: LeaseContext,
  call: UnaryCall,
  id: bigint,
): Handler<UnaryCall, unknown> {
  const outcome = new Promise<(sink: TimeToLiveSink) => void>((resolve) =>
    context.member.lease.timeToLive(id, false, {
      get cancelled() {
        return call.cancelled;
      },
      answered: (...response) => resolve((sink) => sink.answered(...response)),
      failed: (error) => resolve((sink) => sink.failed(error)),
    }),
  );
  return async (_call, _request, caller) => {
    const deliver = await outcome;
    if (!call.cancelled) deliver(new TimeToLiveResponder(context, call, caller, id));
  };
}

export class TimeToLiveResponder implements TimeToLiveSink {
  readonly #context: LeaseContext;
  readonly #call: UnaryCall;
  readonly #caller: Caller;
  readonly #id: bigint;

  constructor(context: LeaseContext, call: UnaryCall, caller: Caller, id: bigint) {
    this.#context = context;
    this.#call = call;
    this.#caller = caller;
    this.#id = id;
  }

  get cancelled(): boolean {
    return this.#call.cancelled;
  }

  answered(ttl: number, grantedTtl: number, keyFields: Uint8Array): void {
    const steps = this.#respond(ttl, grantedTtl, keyFields);
    const step = (): boolean => !this.cancelled && steps.next().done !== true;
    if (step()) this.#context.slices.run({ caller: this.#caller, step });
  }

  *#respond(ttl: number, grantedTtl: number, keyFields: Uint8Array): Generator<void, void> {
    let checked = 0;
    // Keys may have been attached since the request was authorized.
    for (const key of keysIn(keyFields)) {
      const denial = this.#context.auth.checkRead(this.#caller.identity, key, emptyBytes);
      if (denial !== undefined) return this.failed(denial);
      if (++checked % KEYS_LISTED_PER_STEP === 0) yield;
    }
    const body = LeaseTimeToLiveResponse.create({ ID: this.#id, TTL: ttl, grantedTTL: grantedTtl });
    const { headers, member } = this.#context;
    this.#call.reply([headers.field(member.revision()), LeaseTimeToLiveResponse.encode(body), keyFields]);
  }

  failed(error: EtcdError): void {
    this.#call.fail(error.code, error.message);
  }
}
