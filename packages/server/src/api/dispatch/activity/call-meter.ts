// Measures one v3 call for the activity recorder. The transport reports what is sent and how the call ends.

import { GrpcCode } from '@quorate/base';
import type { MvccStore } from '@quorate/storage';
import type { CallContext, CallMeter } from '@quorate/wire';
import { codeNames } from '../audit-record.ts';
import { anonymousCaller, type Caller } from '../caller.ts';
import type { Category, KeyRange, Subject } from '../completion.ts';
import type { Method } from '../method.ts';
import type { RequestSource } from '../policy.ts';
import { largeRequestBytes } from './limits.ts';
import type { ActivityRecorder, MeteredRequest, RequestDetails } from './recorder.ts';
import { requestTypes } from './request-durations.ts';

/** What all calls of a method share. */
export interface MeteredMethod<Request> {
  readonly method: Method<Request>;
  readonly activity: ActivityRecorder;
  readonly keys: MvccStore;
}

export class V3Meter<Request> implements CallMeter, MeteredRequest {
  readonly startedMs: number;
  readonly weight: number;
  readonly caller: Caller;
  bytesIn: number;
  bytesOut = 0;
  /** −1 until the keys are counted. */
  keysScanned = -1;
  /** Undefined for a call that ended before it had a request. */
  source: RequestSource<Request> | undefined = undefined;
  readonly #endpoint: MeteredMethod<Request>;
  #code = 0;

  constructor(endpoint: MeteredMethod<Request>, caller: Caller, bytesIn: number) {
    this.#endpoint = endpoint;
    this.caller = caller;
    this.bytesIn = bytesIn;
    this.startedMs = endpoint.activity.startMs();
    this.weight = endpoint.activity.weigh(this.startedMs);
  }

  get isRanked(): boolean {
    const { mayWait, codec } = this.#endpoint.method;
    return !mayWait && !codec.clientStreaming;
  }

  get isUnary(): boolean {
    return !this.#endpoint.method.codec.serverStreaming;
  }

  /**
   * Called before the handler, to count the keys of a write while they still exist. The keys of a read are counted later, and
   * only if the read is recorded.
   */
  authorized(request: Request): void {
    const { method, keys } = this.#endpoint;
    if (method.scans !== undefined && method.category !== 'read')
      this.keysScanned = method.scans(request, keys);
  }

  sent(bytes: number): void {
    this.bytesOut += bytes;
  }

  ended(code: number): void {
    this.#code = code;
    const { activity, method } = this.#endpoint;
    const durationMs = activity.request(this);
    const type = requestTypes.get(method.codec.path);
    if (type === undefined) return;
    const txn = type === 'Txn' ? this.#request() : undefined;
    const isReadOnlyTxn = txn !== undefined && this.#categoryOf(txn) === 'read';
    activity.durations.observe(isReadOnlyTxn ? 'ReadonlyTxn' : type, code, durationMs);
  }

  /** A large request is not decoded again for a caller without permission. */
  #request(): Request | undefined {
    return this.caller.isAuthorized || this.bytesIn < largeRequestBytes ? this.source?.request : undefined;
  }

  #categoryOf(request: Request): Category {
    const { category } = this.#endpoint.method;
    return typeof category === 'string' ? category : category(request);
  }

  describe(): RequestDetails {
    const { method, keys } = this.#endpoint;
    const { caller } = this;
    const request = this.#request();
    const error = this.#code === GrpcCode.OK ? '' : (codeNames.get(this.#code) ?? 'Unknown');
    const { path } = method.codec;
    if (request === undefined)
      return { api: 'v3', method: path, caller, error, category: 'read', ranges: [], keysScanned: 0 };
    const category = this.#categoryOf(request);
    if (this.keysScanned < 0) this.keysScanned = error === '' ? (method.scans?.(request, keys) ?? 0) : 0;
    const ranges = category === 'admin' ? [] : rangesOf(method.subject?.(request) ?? {});
    return { api: 'v3', method: path, caller, error, category, ranges, keysScanned: this.keysScanned };
  }
}

/** The key ranges of a request. A txn's comparisons are included only if it has no other operations. */
function rangesOf(subject: Subject): readonly KeyRange[] {
  const { operations, key } = subject;
  if (operations === undefined) return key === undefined ? [] : [{ ...subject, key }];
  const actions = operations.filter(({ op }) => op !== 'compare');
  return actions.length > 0 ? actions : operations;
}

/** Starts to meter a call whose caller is not identified yet. */
export function meterOf<Request>(
  endpoint: MeteredMethod<Request>,
  call: CallContext,
  bytes: number,
): V3Meter<Request> {
  const meter = new V3Meter(endpoint, anonymousCaller(call.peer), bytes);
  if (!endpoint.method.isProbe) call.meter = meter;
  return meter;
}
