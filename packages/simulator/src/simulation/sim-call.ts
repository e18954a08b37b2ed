// One gRPC call, as the product's router sees it.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { tryElsewhere } from '@quorate/server/internal';
import {
  type MessageBytes,
  type OutputGate,
  type PeerInfo,
  packedMessages,
  type ServerStream,
  type UnaryCall,
} from '@quorate/wire';

/** Stands for the status OK at the end of a stream. */
export const streamEnded: EtcdError = new EtcdError(GrpcCode.Unavailable, 'the stream ended');

/** The shared error objects by message, because clients and checkers compare errors by identity. */
const ERRORS = new Map(
  [...Object.values<EtcdError>(errors), tryElsewhere, streamEnded].map((error) => [error.message, error]),
);

export interface SimCallOptions {
  readonly path: string;
  readonly peer: PeerInfo;
  readonly headers: Readonly<Record<string, string>>;
  /** By the member's clock. */
  readonly deadlineMs: number;
  drainConnection(): void;
  defer(run: () => void): void;
  respond(outcome: Uint8Array | EtcdError): void;
}

export class SimCall implements UnaryCall, ServerStream {
  readonly path: string;
  readonly peer: PeerInfo;
  readonly deadlineMs: number;
  readonly bufferedBytes = 0;
  cancelled = false;
  isEnded = false;
  /** Whether the client has stopped reading. */
  isStalled = false;
  state: unknown;
  onCancel: (() => void) | undefined;
  gate: OutputGate | undefined;
  onMessage: ((message: Uint8Array) => void) | undefined;
  onHalfClose: (() => void) | undefined;
  onDrain: (() => void) | undefined;
  readonly #options: SimCallOptions;
  readonly #unread: Uint8Array[] = [];
  #isPaused = false;

  constructor(options: SimCallOptions) {
    this.path = options.path;
    this.peer = options.peer;
    this.deadlineMs = options.deadlineMs;
    this.#options = options;
  }

  /** A message of a stream arrives. */
  receive(message: Uint8Array): void {
    this.#unread.push(message);
    this.#read();
  }

  cancel(): void {
    if (this.cancelled || this.isEnded) return;
    this.cancelled = true;
    this.gate?.closed();
    this.onCancel?.();
  }

  header(name: string): string | undefined {
    return this.#options.headers[name];
  }

  headers(): [string, string][] {
    return Object.entries(this.#options.headers);
  }

  reply(message: MessageBytes, released?: () => void): void {
    this.#finish(joined(message));
    released?.();
  }

  send(message: MessageBytes): boolean {
    return this.gate === undefined ? this.sendNow(message) : this.gate.send(message);
  }

  sendPacked(messages: Uint8Array, count: number): boolean {
    return this.gate === undefined ? this.sendPackedNow(messages) : this.gate.sendPacked(messages, count);
  }

  end(code?: number, message?: string): void {
    if (this.gate === undefined) this.endNow(code, message);
    else this.gate.end(code, message);
  }

  sendNow(message: MessageBytes): boolean {
    if (!this.cancelled && !this.isEnded) this.#options.respond(joined(message));
    return !this.isStalled;
  }

  sendPackedNow(messages: Uint8Array): boolean {
    for (const message of packedMessages(messages)) this.sendNow(message);
    return !this.isStalled;
  }

  fail(code: number, message: string): void {
    this.#finish(ERRORS.get(message) ?? new EtcdError(code as GrpcCode, message));
  }

  endNow(code: number = streamEnded.code, message: string = streamEnded.message): void {
    this.fail(code, message);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#options.defer(() => this.#read());
  }

  drainConnection(): void {
    this.#options.drainConnection();
  }

  headerBytes(): undefined {}
  setHeader(): void {}
  setTrailer(): void {}
  sendHeaders(): void {}

  #read(): void {
    while (!this.#isPaused && !this.isEnded && !this.cancelled && this.#unread.length > 0) {
      const message = this.#unread.shift()!;
      this.onMessage?.(message);
    }
  }

  #finish(outcome: Uint8Array | EtcdError): void {
    if (this.isEnded || this.cancelled) return;
    this.isEnded = true;
    this.gate?.closed();
    this.#options.respond(outcome);
  }
}

function joined(message: MessageBytes): Buffer {
  return Buffer.concat(message instanceof Uint8Array ? [message] : message);
}
