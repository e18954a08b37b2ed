// The product's v3 API on a simulated member. A call enters at the router, as one from a socket does, and passes through
// admission, validation, authorization, the read index and the service's handler.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { MethodInfo } from '@quorate/proto';
import type { MessageBytes, PeerInfo, ServerStream, UnaryCall } from '@quorate/wire';
import type { SimNode } from './sim-node.ts';
import type { Report } from './violation.ts';

/** The checkers compare errors by identity. */
const ERRORS = new Map(Object.values<EtcdError>(errors).map((error) => [error.message, error]));

export interface CallOptions {
  /** Without a token, the caller has root's client certificate. */
  readonly token?: string;
  readonly requiresLeader?: boolean;
}

type Respond<Response> = (outcome: Response | EtcdError) => void;

/** A unary call, or a stream with one request and one response. */
class SimCall implements UnaryCall, ServerStream {
  readonly path: string;
  readonly peer: PeerInfo;
  readonly deadlineMs = Number.POSITIVE_INFINITY;
  readonly bufferedBytes = 0;
  cancelled = false;
  state: unknown;
  onCancel: (() => void) | undefined;
  onMessage: ((message: Uint8Array) => void) | undefined;
  onHalfClose: (() => void) | undefined;
  onDrain: (() => void) | undefined;
  #isEnded = false;
  readonly #headers: Map<string, string> = new Map();
  readonly #respond: Respond<Uint8Array>;

  constructor(path: string, { token, requiresLeader }: CallOptions, respond: Respond<Uint8Array>) {
    const tlsCommonName = token === undefined ? 'root' : undefined;
    this.path = path;
    this.peer = { remoteAddress: '10.1.0.1', remotePort: 1, encrypted: true, tlsCommonName };
    if (token !== undefined) this.#headers.set('token', token);
    if (requiresLeader === true) this.#headers.set('hasleader', 'true');
    this.#respond = respond;
  }

  header(name: string): string | undefined {
    return this.#headers.get(name);
  }

  headers(): [string, string][] {
    return [...this.#headers];
  }

  reply(message: MessageBytes, released?: () => void): void {
    this.#isEnded = true;
    this.send(message);
    released?.();
  }

  send(message: MessageBytes): boolean {
    if (!this.cancelled) this.#respond(Buffer.concat(message instanceof Uint8Array ? [message] : message));
    return true;
  }

  fail(code: number, message: string): void {
    this.#isEnded = true;
    if (!this.cancelled) this.#respond(ERRORS.get(message) ?? new EtcdError(code as GrpcCode, message));
  }

  end(code: number = GrpcCode.Unavailable, message = 'the stream ended'): void {
    this.fail(code, message);
  }

  cancel(): void {
    if (this.cancelled || this.#isEnded) return;
    this.cancelled = true;
    this.onCancel?.();
  }

  sendPacked(): never {
    throw new Error('the simulator opens no watch stream');
  }

  headerBytes(): undefined {}
  setHeader(): void {}
  setTrailer(): void {}
  sendHeaders(): void {}
  pause(): void {}
  resume(): void {}
}

/** One per process. */
export class SimApi {
  readonly #node: SimNode;
  readonly #life: number;
  readonly #report: Report;

  constructor(node: SimNode, report: Report) {
    this.#node = node;
    this.#life = node.clock.life;
    this.#report = report;
  }

  /** `respond` is not called once the process is gone. @returns the function that cancels the call */
  call<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: Request,
    options: CallOptions,
    respond: Respond<Response>,
  ): () => void {
    const call = new SimCall(method.path, options, (outcome) => {
      if (!this.#isAlive) return;
      if (!(outcome instanceof EtcdError)) respond(method.response.decode(outcome));
      // The dispatcher turns an exception into this code, and logs it to the timeline.
      else if (outcome.code === GrpcCode.Internal)
        this.#report('exception', `${method.path}: ${outcome.message}`);
      else respond(outcome);
    });
    const route = this.#node.router?.find(method.path);
    const bytes = method.request.encode(request);
    route?.unary?.(call, bytes);
    route?.stream?.(call);
    call.onMessage?.(bytes);
    return () => {
      if (this.#isAlive) this.#node.clock.defer(() => call.cancel());
    };
  }

  get #isAlive(): boolean {
    return this.#node.clock.life === this.#life && !this.#node.disk.crashed;
  }
}
