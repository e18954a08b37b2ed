/** A watch as an async sequence of responses, with bounded memory for a slow consumer. */

import { GrpcCode, inCallerContext, systemClock } from '@quorate/base';
import type { MessageInit, WatchCreateRequest, WatchResponse } from '@quorate/proto';
import { callBack, GrpcError } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import { numberOption } from '../common/ignored-options.ts';
import { EVENT_OVERHEAD_BYTES, MAX_WATCH_BUFFER_BYTES } from '../common/limits.ts';
import { asNotApplied } from './request-error.ts';
import type { Services } from './services.ts';
import type { Watch, WatchOptions } from './watch.ts';

export interface WatchReaderOptions extends Pick<WatchOptions, 'onStale' | 'after'> {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
  readonly requireLeader?: boolean;
  readonly maxBufferBytes?: number;
  /** Called once, when the reader is closed or the watch fails. The iteration throws the same error. */
  readonly onEnd?: ((error?: unknown) => void) | undefined;
  /** Limits the wait for `ready`. The watch itself keeps trying. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/**
 * Starts watching at once. Pausing the shared stream would stall other watches, so a full buffer cancels this watch
 * instead, and it resumes at the next revision when the buffer has drained.
 */
export class WatchReader implements AsyncIterable<WatchResponse> {
  /** Resolves when the server has created the watch or the reader is closed; rejects on a refusal or timeout. */
  readonly ready: Promise<void>;
  readonly #start: (startRevision: number | undefined, after: WatchOptions['after']) => Watch;
  #watch: Watch;
  #buffer: WatchResponse[] = [];
  #bufferBytes = 0;
  #closed = false;
  #onEnd: WatchReaderOptions['onEnd'];
  #hasConsumer = false;
  #wake = (): void => {};
  #settleReady = (_error?: unknown): void => {};
  #unsubscribe = (): void => {};

  constructor(
    client: Pick<Services, 'watch' | 'closeSignal'>,
    request: MessageInit<Omit<WatchCreateRequest, 'fragment'>>,
    options: WatchReaderOptions = {},
  ) {
    const { signal, requireLeader = false, onStale } = options;
    const maxBufferBytes = numberOption('maxBufferBytes', options.maxBufferBytes) ?? MAX_WATCH_BUFFER_BYTES;
    const timeoutMs = numberOption('timeoutMs', options.timeoutMs) ?? 0;
    this.#onEnd = options.onEnd && inCallerContext(options.onEnd);
    this.ready = new Promise((resolve, reject) => {
      const expire = (): void =>
        reject(
          asNotApplied(
            new GrpcError(GrpcCode.DeadlineExceeded, `the watch was not created within ${timeoutMs} ms`),
          ),
        );
      const timer = timeoutMs > 0 ? systemClock.setTimer(timeoutMs, expire) : undefined;
      this.#settleReady = (error) => {
        timer?.cancel();
        if (error === undefined) resolve();
        else reject(error);
      };
    });
    // Awaiting `ready` is optional: the iteration throws a refusal too.
    this.ready.catch(() => {});
    const onResponse = (response: WatchResponse): void => {
      this.#buffer.push(response);
      this.#bufferBytes += sizeOf(response);
      if (response.canceled) {
        this.#end(asNotApplied(this.#watch.error));
      } else if (this.#bufferBytes > maxBufferBytes) this.#watch.cancel();
      this.#wake();
    };
    this.#start = inCallerContext((startRevision, after) =>
      client.watch(
        { ...request, startRevision, fragment: false },
        { requireLeader, after, onStale, onResponse, onCreated: () => this.#settleReady() },
      ),
    );
    this.#watch = this.#start(request.startRevision, options.after);
    this.#unsubscribe = onAbort([signal, client.closeSignal], () => this.close());
  }

  /** Whether the watch has lost contact with a healthy member. */
  get stale(): boolean {
    return this.#watch.stale;
  }

  /** Whether events are waiting for the consumer. */
  get hasBacklog(): boolean {
    return this.#buffer.some(({ events }) => events.length > 0);
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Cancels the watch and ends the iteration. */
  close(): void {
    this.#closed = true;
    this.#buffer = [];
    this.#watch.cancel();
    this.#end();
    this.#wake();
  }

  #end(error?: unknown): void {
    const onEnd = this.#onEnd;
    this.#onEnd = undefined;
    this.#unsubscribe();
    this.#settleReady(error);
    callBack(onEnd, error);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchResponse, void> {
    if (this.#hasConsumer) throw new Error('a watch can be iterated only once; start another watch');
    this.#hasConsumer = true;
    try {
      while (!this.#closed) {
        const response = this.#buffer.shift();
        if (response === undefined) {
          if (this.#watch.done) this.#watch = this.#start(this.#watch.nextRevision, this.#watch.position);
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
          continue;
        }
        if (response.canceled) throw asNotApplied(this.#watch.error);
        this.#bufferBytes -= sizeOf(response);
        yield response;
      }
    } finally {
      this.close();
    }
  }
}

function sizeOf({ events }: WatchResponse): number {
  let bytes = EVENT_OVERHEAD_BYTES * Math.max(1, events.length);
  for (const { kv, prevKv } of events)
    bytes += (kv?.key.length ?? 0) + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
  return bytes;
}
