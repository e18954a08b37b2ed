// One client's watch stream: its requests, its watch IDs and its flow control.
import {
  EMPTY_BYTES,
  type ExactWatchCreateRequest,
  ExactWatchRequest,
  ExactWatchResponse,
  type ResponseHeader,
  type WatchResponse,
} from '@quorate/proto';
import type { MessageBytes, ServerStream } from '@quorate/wire';
import { MAX_WATCH_BUFFER_BYTES } from '../limits.ts';
import type { Namespace } from './namespace.ts';
import { byteString } from './range-cache.ts';
import { endOnError } from './status.ts';
import type { WatchClient, Watcher } from './watch-types.ts';

/** What a session needs of its hub. */
export interface SessionHub {
  /** The latest header from the member. */
  readonly header: ResponseHeader | undefined;
  attach(watchers: Iterable<Watcher>): void;
  detach(watcher: Watcher): void;
  requestProgress(client: WatchClient): void;
  leave(client: WatchClient): void;
}

export const NO_WATCH_ID = -1n;
const DUPLICATE_ID = 'mvcc: duplicate watch ID provided on the WatchStream';

export class WatchSession implements WatchClient {
  readonly suspended: Set<Watcher> = new Set();
  readonly #stream: ServerStream;
  readonly #hub: SessionHub;
  readonly #watchers = new Map<bigint, Watcher>();
  /** The watcher whose create request is in flight. The stream is paused meanwhile, which keeps responses in request order. */
  #creating: Watcher | undefined;
  #writable = true;
  #nextId = 0n;

  constructor(stream: ServerStream, hub: SessionHub, namespace: Namespace) {
    this.#stream = stream;
    this.#hub = hub;
    stream.onCancel = () => this.end();
    stream.onDrain = () => this.#onDrain();
    stream.onMessage = endOnError(this, (bytes) => {
      // A copy, because the watcher keeps views into it.
      this.#onRequest(ExactWatchRequest.decode(new Uint8Array(namespace.request(ExactWatchRequest, bytes))));
      if (this.#creating !== undefined || !this.#writable) stream.pause();
    });
  }

  get congested(): boolean {
    return !this.#writable && this.#stream.bufferedBytes > MAX_WATCH_BUFFER_BYTES;
  }

  get isWatching(): boolean {
    return this.#watchers.size > 0;
  }

  confirm(watcher: Watcher, response: WatchResponse): boolean {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    const requestedId = watcher.request.watchId;
    if (response.canceled) this.#respond({ ...response, watchId: NO_WATCH_ID });
    else if (requestedId !== 0n && this.#watchers.has(requestedId)) {
      this.#respond({ ...response, watchId: NO_WATCH_ID, canceled: true, cancelReason: DUPLICATE_ID });
    } else {
      const watchId = requestedId || this.#nextId++;
      watcher.id = watchId;
      watcher.idField = ExactWatchResponse.encode(ExactWatchResponse.create({ watchId }));
      this.#watchers.set(watchId, watcher);
      this.#respond({ ...response, watchId });
    }
    this.#creating = undefined;
    // The hub must finish with this watcher before the next request, which may cancel it.
    queueMicrotask(() => this.#resume());
    return watcher.id !== undefined;
  }

  deliver(watcher: Watcher, body: Uint8Array): void {
    this.#send([watcher.idField, body]);
  }

  cancel(watcher: Watcher, response: Partial<WatchResponse>): void {
    const watchId = watcher.id ?? NO_WATCH_ID;
    this.#watchers.delete(watchId);
    this.suspended.delete(watcher);
    this.#hub.detach(watcher);
    this.#respond({ ...response, watchId, created: false, canceled: true });
  }

  progress(response: WatchResponse): void {
    const nextRevision = (response.header?.revision ?? 0) + 1;
    // Drop the response unless it is true for this client: it promises that every watcher of the stream is exactly at this
    // revision.
    for (const watcher of this.#watchers.values()) {
      if (watcher.feed?.id === undefined || watcher.nextRevision > nextRevision) return;
    }
    this.#respond({ ...response, watchId: NO_WATCH_ID });
  }

  end(code?: number, message?: string): void {
    this.#stream.end(code, message);
    this.#hub.leave(this);
    if (this.#creating !== undefined) this.#hub.detach(this.#creating);
    for (const watcher of this.#watchers.values()) this.#hub.detach(watcher);
    this.#watchers.clear();
    this.suspended.clear();
  }

  #onRequest({ createRequest, cancelRequest, progressRequest }: ExactWatchRequest): void {
    if (createRequest !== undefined) this.#create(createRequest);
    else if (progressRequest !== undefined) this.#hub.requestProgress(this);
    else if (cancelRequest !== undefined) {
      const watcher = this.#watchers.get(cancelRequest.watchId);
      if (watcher !== undefined) this.cancel(watcher, { header: this.#hub.header });
    }
  }

  #create(request: ExactWatchCreateRequest): void {
    const { key, rangeEnd, prevKv, filters, startRevision } = request;
    this.#creating = {
      client: this,
      request,
      selector: JSON.stringify([byteString(key), byteString(rangeEnd), prevKv, filters]),
      id: undefined,
      idField: EMPTY_BYTES,
      nextRevision: startRevision,
      feed: undefined,
    };
    this.#hub.attach([this.#creating]);
  }

  #onDrain(): void {
    this.#writable = true;
    this.#hub.attach(this.suspended);
    this.suspended.clear();
    this.#resume();
  }

  #resume(): void {
    if (this.#creating === undefined && this.#writable) this.#stream.resume();
  }

  #respond(response: Partial<ExactWatchResponse>): void {
    this.#send(ExactWatchResponse.encode(ExactWatchResponse.create(response)));
  }

  #send(message: MessageBytes): void {
    this.#writable = this.#stream.send(message);
  }
}
