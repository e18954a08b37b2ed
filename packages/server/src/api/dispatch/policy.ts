// The steps that unary calls and streams share: identify the caller, check the permission from the method table, notify
// observers.
import { EtcdError, GrpcCode } from '@quorate/base';
import type { CallContext } from '@quorate/wire';
import { WaitingRoom } from '../../member/admission/waiting-room.ts';
import type { Authorizer, Caller, Who } from './caller.ts';
import type { Complete, Outcome, RequestObserver } from './completion.ts';
import type { Method } from './method.ts';
import type { Shedding } from './shedding.ts';

export interface PolicyOptions {
  /** Without it, auth is off. */
  readonly auth?: Authorizer | undefined;
  /** `--client-cert-auth`: the common name of a client certificate identifies a user. */
  readonly clientCertAuth?: boolean;
  /** The audit log and the tracer. */
  readonly requestObserver?: RequestObserver | undefined;
}

/** Supplies a call's decoded request. A call that was refused before its request was decoded has no source. */
export interface RequestSource<Request> {
  readonly request: Request;
}

export class Policy {
  /**
   * Holds the calls of unidentified callers. It needs no limit on their number, because the queues for read indexes and tokens
   * have one.
   */
  readonly waitingRoom: WaitingRoom = new WaitingRoom(Number.POSITIVE_INFINITY);
  readonly #auth: Authorizer | undefined;
  readonly #clientCertAuth: boolean;
  readonly #observer: RequestObserver | undefined;
  readonly #shedding: Shedding;

  constructor(options: PolicyOptions, shedding: Shedding) {
    this.#shedding = shedding;
    this.#auth = options.auth;
    this.#clientCertAuth = options.clientCertAuth ?? false;
    this.#observer = options.requestObserver;
  }

  get authEnabled(): boolean {
    return this.#auth?.enabled === true;
  }

  /**
   * Fills in the caller's identity, unless it is known at the current auth revision.
   * @returns a promise only if the token cannot be resolved at once; it never rejects
   */
  identify(call: CallContext, caller: Caller): Promise<void> | undefined {
    const auth = this.#auth;
    if (auth?.enabled !== true || caller.identity?.authRevision === auth.revision) return undefined;
    const token = call.header('token') ?? call.header('authorization');
    const found = auth.identify(token, this.#clientCertAuth ? caller.peer.tlsCommonName : undefined);
    if (found instanceof Promise) {
      return this.#shedding.unlessShed(call, found).then((resolved) => setIdentity(caller, resolved));
    }
    setIdentity(caller, found);
    return undefined;
  }

  /** Why the caller may not make this request according to local state, if so. */
  authorize<Request>(
    { permission }: Pick<Method<Request>, 'permission'>,
    caller: Caller,
    request: Request,
  ): EtcdError | undefined {
    const auth = this.#auth;
    if (auth?.enabled !== true || permission === 'public') return undefined;
    return caller.authError ?? permission(auth, caller.identity, request);
  }

  /** Why the request must not run, if its outcome could not be recorded. */
  observerRefusal<Request>({ category, isProbe }: Method<Request>, request?: Request): EtcdError | undefined {
    if (this.#observer === undefined || isProbe) return undefined;
    return this.#observer.refusal?.(
      typeof category === 'string' ? category : request === undefined ? 'write' : category(request),
    );
  }

  /** The function to call with the request's outcome; undefined if nobody observes it. */
  observe<Request>(
    method: Method<Request>,
    call: CallContext,
    caller: Caller,
    source: RequestSource<Request> | undefined,
  ): Complete | undefined {
    if (this.#observer === undefined || method.isProbe) return undefined;
    return beginObserving(this.#observer, method, call, caller, source);
  }
}

/** Separate from `observe`, whose common path would otherwise allocate the context of these closures. */
function beginObserving<Request>(
  observer: RequestObserver,
  { codec, category, subject }: Method<Request>,
  call: CallContext,
  caller: Caller,
  source: RequestSource<Request> | undefined,
): Complete | undefined {
  return observer.begin({
    api: 'v3',
    method: codec.path.slice(1),
    category:
      typeof category === 'string' ? category : source === undefined ? 'write' : category(source.request),
    caller,
    header: (name) => call.header(name),
    subject: () => (source && subject?.(source.request)) ?? {},
  });
}

function setIdentity(caller: Caller, found: Who | EtcdError): void {
  const isRejected = found instanceof EtcdError;
  caller.identity = isRejected ? undefined : found;
  caller.authError = isRejected ? found : undefined;
}

export function outcomeOf(error: EtcdError | undefined): Outcome {
  return { code: error?.code ?? GrpcCode.OK, error: error?.message };
}

/** The client disconnected or its deadline passed. A write may still be applied. */
export const cancelledOutcome: Outcome = { code: GrpcCode.Canceled, error: 'context canceled' };
