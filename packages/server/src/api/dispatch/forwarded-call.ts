// Base class for wrappers of a unary call, with everything that they delegate unchanged. A wrapper lasts for one attempt, and the
// next attempt wraps the original call again.
import type { CallMeter, PeerInfo, Postponed, UnaryCall } from '@quorate/wire';

export abstract class ForwardedCall {
  readonly path: string;
  readonly peer: PeerInfo;
  readonly deadlineMs: number;
  protected readonly call: UnaryCall;

  constructor(call: UnaryCall) {
    this.path = call.path;
    this.peer = call.peer;
    this.deadlineMs = call.deadlineMs;
    this.call = call;
  }

  get state(): unknown {
    return this.call.state;
  }
  set state(state: unknown) {
    this.call.state = state;
  }
  get meter(): CallMeter | undefined {
    return this.call.meter;
  }
  set meter(meter: CallMeter | undefined) {
    this.call.meter = meter;
  }
  drainConnection(delaysReturn?: () => boolean): void {
    this.call.drainConnection?.(delaysReturn);
  }
  get cancelled(): boolean {
    return this.call.cancelled;
  }
  set isOpenEnded(value: boolean) {
    this.call.isOpenEnded = value;
  }
  postpone(answer: Postponed): boolean {
    return this.call.postpone?.(answer) === true;
  }
  header(name: string): string | undefined {
    return this.call.header(name);
  }
  headerBytes(name: string): Uint8Array | undefined {
    return this.call.headerBytes(name);
  }
  headers(): readonly (readonly [string, string])[] {
    return this.call.headers();
  }
  setHeader(name: string, value: string | Uint8Array): void {
    this.call.setHeader(name, value);
  }
  setTrailer(name: string, value: string | Uint8Array): void {
    this.call.setTrailer(name, value);
  }
}
