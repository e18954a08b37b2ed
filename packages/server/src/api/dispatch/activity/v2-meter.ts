// Measures one v2 request for the activity recorder. The request is recorded when its response headers are written. The body of a
// watch or a large listing is recorded as it is sent.
import type { V2Call, V2Response } from '../v2-call.ts';
import type { ActivityRecorder, MeteredRequest, RequestDetails } from './recorder.ts';

export class V2Meter implements V2Response, MeteredRequest {
  readonly startedMs: number;
  readonly weight: number;
  /** True even for a watch, because its headers are sent immediately. */
  readonly isRanked = true;
  readonly isUnary = true;
  bytesOut = 0;
  keysScanned = 0;
  readonly #activity: ActivityRecorder;
  readonly #call: V2Call;
  readonly #response: V2Response;
  #status = 0;
  #isChunked = false;

  constructor(activity: ActivityRecorder, call: V2Call, response: V2Response) {
    this.#activity = activity;
    this.#call = call;
    this.#response = response;
    this.startedMs = activity.startMs();
    this.weight = activity.weigh(this.startedMs);
  }

  get bytesIn(): number {
    return this.#call.bodyBytes + (this.#call.request.url?.length ?? 0);
  }

  describe(): RequestDetails {
    const call = this.#call;
    const { method, category, keyRange } = call;
    const error = this.#status >= 400 ? `HTTP ${this.#status}` : '';
    const readsKey = category === 'read' && call.isAuthorized && call.keyRequest?.wait === false;
    const keysScanned = Math.max(this.keysScanned, readsKey ? 1 : 0);
    return {
      api: 'v2',
      method,
      caller: call,
      error,
      category,
      ranges: keyRange ? [keyRange] : [],
      keysScanned,
    };
  }

  countKeys(count: number): void {
    if (this.#status === 0) this.keysScanned += count;
    else this.#activity.sent(this.describe(), 1, 0, count);
  }

  writeHead(status: number, headers?: Parameters<V2Response['writeHead']>[1]): void {
    const length = headers?.['Content-Length'];
    this.#status = status;
    this.#isChunked = length === undefined;
    if (this.#call.request.method !== 'HEAD') this.bytesOut = Number(length ?? 0);
    this.#activity.request(this);
    this.#response.writeHead(status, headers);
  }

  write(chunk: string | Uint8Array): boolean {
    const weight = this.#isChunked ? this.#activity.weighSent(chunk.length) : 0;
    if (weight > 0) this.#activity.sent(this.describe(), weight, Buffer.byteLength(chunk));
    return this.#response.write(chunk);
  }

  flushHeaders(): void {
    this.#response.flushHeaders();
  }
  end(chunk?: string | Uint8Array): void {
    this.#response.end(chunk);
  }
  on(event: 'close' | 'drain' | 'finish', listener: () => void): void {
    this.#response.on(event, listener);
  }
  destroy(): void {
    this.#response.destroy?.();
  }
  get headersSent(): boolean {
    return this.#response.headersSent;
  }

  get destroyed(): boolean {
    return this.#response.destroyed;
  }
}
