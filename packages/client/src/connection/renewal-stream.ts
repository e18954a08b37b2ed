/** A LeaseKeepAlive stream that the leases of a client share, because members limit the streams of a connection. */
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, services } from '@quorate/proto';
import { type CallStatus, type ClientStream, GrpcError } from '@quorate/wire';
import type { Caller } from './caller.ts';
import { isOverload } from './request-error.ts';

export interface StreamEnd {
  /** The member refused a renewal on this stream while this lease's renewal had no response yet. */
  readonly isSuspect: boolean;
  readonly isOverloaded?: boolean;
}

export interface Renewer {
  /** The lease lives for at least the response's TTL from `sentMs` (performance.now milliseconds). */
  onRenewed(response: LeaseKeepAliveResponse, sentMs: number): void;
  onEnd(end: StreamEnd): void;
}

interface Request {
  readonly renewer: Renewer;
  readonly sentMs: number;
}

const sharedStreams = new WeakMap<Caller, Promise<RenewalStream>>();

export class RenewalStream {
  readonly #caller: Caller;
  readonly #stream: ClientStream;
  readonly #renewers = new Set<Renewer>();
  /** Unanswered requests by lease, oldest first. */
  readonly #requests = new Map<bigint, Request[]>();
  readonly #stopListening: () => void;
  #hasEnded = false;

  private constructor(caller: Caller, stream: ClientStream) {
    this.#caller = caller;
    this.#stream = stream;
    stream.onMessage = (message) => this.#received(LeaseKeepAliveResponse.decode(message));
    stream.onEnd = (status) => this.#broken(status);
    this.#stopListening = caller.onAbandon(stream, (error) => this.#broken(error));
  }

  static async open(caller: Caller): Promise<RenewalStream> {
    const stream = await caller.stream(services.Lease.LeaseKeepAlive.path, { requireLeader: true });
    return new RenewalStream(caller, stream);
  }

  /** The client's stream to the member in use. */
  static async shared(caller: Caller): Promise<RenewalStream> {
    const known = sharedStreams.get(caller);
    const stream = await known;
    if (stream !== undefined && !stream.#hasEnded && !stream.isLeftBehind) return stream;
    const newer = sharedStreams.get(caller);
    if (newer !== undefined && newer !== known) return newer;
    const opening = RenewalStream.open(caller);
    sharedStreams.set(caller, opening);
    opening.catch(() => sharedStreams.delete(caller));
    return opening;
  }

  get isLeftBehind(): boolean {
    return this.#caller.isLeftBehind(this.#stream);
  }

  /** Throws if the stream has ended. */
  join(renewer: Renewer): void {
    if (this.#hasEnded) throw new Error('the keep-alive stream has ended');
    this.#renewers.add(renewer);
  }

  /** The stream ends when its last renewer leaves. */
  leave(renewer: Renewer): void {
    if (this.#renewers.delete(renewer) && this.#renewers.size === 0) this.#end();
  }

  renew(renewer: Renewer, ID: bigint): void {
    this.#requests.set(ID, [...(this.#requests.get(ID) ?? []), { renewer, sentMs: performance.now() }]);
    this.#stream.send(LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ ID })));
  }

  /** Makes the client look for another member. */
  reportSilence(): void {
    this.#caller.streamUnanswered(this.#stream);
  }

  #received(response: LeaseKeepAliveResponse): void {
    const requests = this.#requests.get(response.ID);
    const request = requests?.shift();
    if (requests?.length === 0) this.#requests.delete(response.ID);
    if (request !== undefined && this.#renewers.has(request.renewer))
      request.renewer.onRenewed(response, request.sentMs);
  }

  #end(): void {
    this.#hasEnded = true;
    this.#stopListening();
    this.#stream.cancel();
  }

  #broken(status: CallStatus): void {
    if (this.#hasEnded) return;
    this.#end();
    this.#caller.streamEnded(this.#stream, status);
    const error = new GrpcError(status.code, status.message);
    const isRefusal = !this.#caller.mayRecover(error);
    const isOverloaded = isOverload(error);
    const unanswered = new Set([...this.#requests.values()].flat().map(({ renewer }) => renewer));
    for (const renewer of this.#renewers)
      renewer.onEnd({ isSuspect: isRefusal && unanswered.has(renewer), isOverloaded });
  }
}
