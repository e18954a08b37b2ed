// One decoded request on its way to its handler: identify, wait for a read index if the row asks for it, authorize.
import type { EtcdError } from '@quorate/base';
import type { CallContext, Postponed, UnaryCall } from '@quorate/wire';
import type { MemberApi, ReadSink } from '../contracts/member-api.ts';
import type { Caller } from './caller.ts';
import type { Barrier, Method } from './method.ts';
import type { Policy } from './policy.ts';

/** `bytes` is the request as the client encoded it. */
export type Handler<Call, Request> = (
  call: Call,
  request: Request,
  caller: Caller,
  bytes: Uint8Array,
) => void;

/** What all calls of a method share. */
export interface Endpoint<Call, Request> {
  readonly method: Method<Request>;
  readonly policy: Policy;
  readonly member: Pick<MemberApi, 'readBarrier'>;
  readonly handle: Handler<Call, Request>;
  readonly refuse: (call: Call, error: EtcdError) => void;
}

export class PendingCall<Call extends CallContext & Pick<UnaryCall, 'postpone'>, Request>
  implements ReadSink, Postponed
{
  readonly #endpoint: Endpoint<Call, Request>;
  readonly #call: Call;
  readonly #request: Request;
  readonly #caller: Caller;
  readonly #bytes: Uint8Array;
  /** From admission or validation. It is sent after identification, so that the audit log names the user. */
  readonly #refusal: EtcdError | undefined;
  /** Becomes `never` once the call has waited. */
  #barrier: Barrier;

  constructor(
    endpoint: Endpoint<Call, Request>,
    call: Call,
    request: Request,
    caller: Caller,
    bytes: Uint8Array,
    refusal: EtcdError | undefined,
  ) {
    this.#endpoint = endpoint;
    this.#call = call;
    this.#request = request;
    this.#caller = caller;
    this.#bytes = bytes;
    this.#refusal = refusal;
    const barrier = refusal === undefined ? endpoint.method.barrier : 'never';
    this.#barrier = typeof barrier === 'string' ? barrier : barrier(request);
  }

  get cancelled(): boolean {
    return this.#call.cancelled;
  }

  /** Runs when the request arrives, and again after the read index: auth may have changed in between. */
  begin(): void {
    const identifying = this.#endpoint.policy.identify(this.#call, this.#caller);
    if (identifying === undefined) this.#proceed();
    else void identifying.then(this.#proceed.bind(this));
  }

  /** Many reads reach their read index at once; their responses are built only as fast as the client takes them. */
  ready(): void {
    this.#barrier = 'never';
    if (this.#call.postpone?.(this) !== true) this.begin();
  }

  failed(error: EtcdError): void {
    this.#endpoint.refuse(this.#call, error);
  }

  #proceed(): void {
    if (this.#call.cancelled) return;
    const { method, policy, member, handle } = this.#endpoint;
    const barrier = this.#barrier;
    if (barrier === 'always' || (barrier === 'with-auth' && policy.authEnabled)) {
      member.readBarrier(this);
      return;
    }
    const error = this.#refusal ?? policy.authorize(method, this.#caller, this.#request);
    if (error === undefined) handle(this.#call, this.#request, this.#caller, this.#bytes);
    else if (barrier === 'if-denied') member.readBarrier(this);
    else this.failed(error);
  }
}
