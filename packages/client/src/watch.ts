/**
 * Watches. Many share one stream; when it breaks, it is opened again and every watch goes on after the last revision it
 * delivered, so that no event is lost or seen twice.
 */
import { errors, GrpcCode } from '@quorate/base';
import {
  services,
  WatchCancelRequest,
  WatchCreateRequest,
  WatchProgressRequest,
  WatchRequest,
  WatchResponse,
} from '@quorate/proto';
import { type CallStatus, type ClientStream, callBack, GrpcError } from '@quorate/wire';
import type { Caller } from './caller.ts';
import { FOLLOWING_PAUSE_MS, MAX_LOGINS, STREAM_RESUME_MAX_MS, STREAM_RESUME_MIN_MS } from './limits.ts';

export interface WatchOptions {
  /** Events, progress notices, and at last a response with `canceled` set; then the watch has an `error`. */
  readonly onResponse: (response: WatchResponse) => void;
  /** Called once when the watch has begun. */
  readonly onCreated?: (response: WatchResponse) => void;
  /** Go on at another member when this one loses the leader, rather than wait for it there. */
  readonly requireLeader?: boolean;
}

/** A running watch. */
export class Watch {
  readonly #hub: Pick<WatchHub, 'cancel'>;
  readonly options: WatchOptions;
  readonly request: WatchCreateRequest;
  /** The server's number on the present stream; undefined while being created. */
  watchId: number | undefined;
  /** Where to go on after a break; 0 until a first revision is known. */
  nextRevision: number;
  created = false;
  done = false;
  /** Why it ended, unless by `cancel()`: errors.compacted where history is missing, else what refused it. */
  error: Error | undefined;

  constructor(hub: Pick<WatchHub, 'cancel'>, request: WatchCreateRequest, options: WatchOptions) {
    this.#hub = hub;
    this.request = request;
    this.options = options;
    this.nextRevision = request.startRevision;
  }

  /** Ends the watch; nothing is delivered afterwards. */
  cancel(): void {
    this.#hub.cancel(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cancel();
  }
}

const { Watch: Method } = services.Watch;

interface HubOptions {
  readonly requireLeader: boolean;
  /** Hands over a watch that needs a stream with a new token. */
  readonly onStaleToken: (watch: Watch, hub: WatchHub) => void;
}

/** Consecutive rejections of a watch's token, across streams. */
const staleTokens = new WeakMap<Watch, number>();

/** The watches of one stream. */
export class WatchHub {
  readonly #caller: Caller;
  readonly #options: HubOptions;
  #stream: ClientStream | undefined;
  #opening = false;
  #closed = false;
  #pauseMs = STREAM_RESUME_MIN_MS;
  #followedMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;
  readonly #watches = new Set<Watch>();
  /** Watches whose creation was asked for on the present stream, in order: answers come in the same order. */
  #pending: Watch[] = [];
  readonly #byId = new Map<number, Watch>();
  /** Progress requests made while there was no stream. */
  #progressWanted = false;

  constructor(caller: Caller, options: HubOptions) {
    this.#caller = caller;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#watches.size === 0;
  }

  /** Starts or resumes a watch on this stream. */
  add(watch: Watch): void {
    this.#watches.add(watch);
    if (this.#stream !== undefined) this.#create(this.#stream, watch);
    else this.#open();
  }

  /** Asks the server how far all watches of the stream have got; the answer reaches every watch. */
  requestProgress(): void {
    if (this.#watches.size === 0) return;
    if (this.#stream === undefined) {
      this.#progressWanted = true;
      this.#open();
      return;
    }
    this.#send(this.#stream, { progressRequest: WatchProgressRequest.create() });
  }

  cancel(watch: Watch): void {
    if (!this.#watches.delete(watch)) return;
    watch.done = true;
    if (watch.watchId !== undefined && this.#stream !== undefined) {
      this.#byId.delete(watch.watchId);
      this.#send(this.#stream, { cancelRequest: WatchCancelRequest.create({ watchId: watch.watchId }) });
    }
    if (this.#watches.size === 0) this.#dropStream();
  }

  close(): void {
    this.#closed = true;
    for (const watch of this.#watches) watch.done = true;
    this.#watches.clear();
    this.#dropStream();
  }

  /**
   * Goes on where calls go by now, if that is elsewhere. Not over and over: calls in a hurry may send the client from one
   * slow member to the next.
   */
  follow(): void {
    const nowMs = performance.now();
    if (this.#stream === undefined || nowMs - this.#followedMs < FOLLOWING_PAUSE_MS) return;
    if (!this.#caller.isLeftBehind(this.#stream)) return;
    this.#followedMs = nowMs;
    this.#dropStream();
    this.#open();
  }

  #dropStream(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const stream = this.#stream;
    this.#stream = undefined;
    this.#pending = [];
    this.#byId.clear();
    stream?.cancel();
  }

  #open(): void {
    if (this.#opening || this.#closed || this.#timer !== undefined) return;
    this.#opening = true;
    this.#caller.stream(Method.path, { requireLeader: this.#options.requireLeader }).then(
      (stream) => {
        this.#opening = false;
        if (this.#closed || this.#watches.size === 0) stream.cancel();
        else this.#adopt(stream);
      },
      (error: Error) => {
        this.#opening = false;
        this.#failed(error);
      },
    );
  }

  /** Waits for better times, or ends the watches if there will be none. */
  #failed(error: Error): void {
    if (this.#caller.mayRecover(error)) {
      this.#openLater();
      return;
    }
    for (const watch of [...this.#watches]) {
      watch.error = error;
      this.#deliver(watch, WatchResponse.create({ canceled: true, cancelReason: error.message }));
    }
  }

  #openLater(): void {
    if (this.#closed || this.#watches.size === 0 || this.#timer !== undefined) return;
    if (this.#caller.connection.closed) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#open();
    }, this.#pauseMs);
    this.#pauseMs = Math.min(this.#pauseMs * 2, STREAM_RESUME_MAX_MS);
  }

  #adopt(stream: ClientStream): void {
    this.#stream = stream;
    this.#pending = [];
    this.#byId.clear();
    stream.onMessage = (message) => {
      // Events are kept by their receivers, and the message is a view of the receive buffer.
      if (this.#stream === stream) this.#received(WatchResponse.decode(Buffer.from(message)));
    };
    stream.onEnd = (status) => this.#broken(stream, status);
    for (const watch of this.#watches) this.#create(stream, watch);
    if (this.#progressWanted) {
      this.#progressWanted = false;
      this.requestProgress();
    }
  }

  #create(stream: ClientStream, watch: Watch): void {
    watch.watchId = undefined;
    this.#pending.push(watch);
    const createRequest = WatchCreateRequest.create({ ...watch.request, startRevision: watch.nextRevision });
    this.#send(stream, { createRequest });
  }

  #send(stream: ClientStream, request: Partial<WatchRequest>): void {
    stream.send(WatchRequest.encode(WatchRequest.create(request)));
  }

  #received(response: WatchResponse): void {
    this.#pauseMs = STREAM_RESUME_MIN_MS;
    if (response.created) {
      this.#createdResponse(response);
      return;
    }
    const watch = this.#byId.get(response.watchId);
    if (watch === undefined) {
      // A progress answer for the whole stream carries the id -1. It says nothing of watches that the server does not
      // know yet.
      if (response.watchId === -1 && !response.canceled) {
        for (const each of [...this.#byId.values()]) this.#deliver(each, response);
      }
      return;
    }
    this.#deliver(watch, response);
  }

  #createdResponse(response: WatchResponse): void {
    const watch = this.#pending.shift();
    if (watch === undefined) return;
    if (watch.done) {
      if (!response.canceled && this.#stream !== undefined) {
        const cancelRequest = WatchCancelRequest.create({ watchId: response.watchId });
        this.#send(this.#stream, { cancelRequest });
      }
      return;
    }
    if (response.canceled) {
      this.#deliver(watch, response);
      return;
    }
    staleTokens.delete(watch);
    watch.watchId = response.watchId;
    this.#byId.set(response.watchId, watch);
    if (watch.nextRevision === 0) watch.nextRevision = (response.header?.revision ?? 0) + 1;
    if (!watch.created) {
      watch.created = true;
      callBack(watch.options.onCreated, response);
    }
  }

  #deliver(watch: Watch, response: WatchResponse): void {
    if (watch.done || (response.canceled && this.#reauthenticate(watch, response))) return;
    const last = response.events.at(-1);
    if (last?.kv !== undefined) {
      // More of the last revision may come with the next fragment: a break before that repeats the whole revision.
      watch.nextRevision = last.kv.modRevision + (response.fragment ? 0 : 1);
    } else if (!response.canceled && response.header !== undefined) {
      watch.nextRevision = Math.max(watch.nextRevision, response.header.revision + 1);
    }
    if (response.canceled) {
      watch.done = true;
      watch.error ??= reasonOf(response);
      this.#watches.delete(watch);
      if (watch.watchId !== undefined) this.#byId.delete(watch.watchId);
    }
    callBack(watch.options.onResponse, response);
    if (response.canceled && this.#watches.size === 0) this.#dropStream();
  }

  /** Hands the watch over if the server canceled it only because of the stream's token. */
  #reauthenticate(watch: Watch, response: WatchResponse): boolean {
    const count = staleTokens.get(watch) ?? 0;
    if (this.#stream === undefined || count >= MAX_LOGINS) return false;
    if (!this.#caller.discardStaleToken(this.#stream, reasonOf(response))) return false;
    staleTokens.set(watch, count + 1);
    this.#watches.delete(watch);
    if (watch.watchId !== undefined) this.#byId.delete(watch.watchId);
    watch.watchId = undefined;
    if (this.isEmpty) this.#dropStream();
    this.#options.onStaleToken(watch, this);
    return true;
  }

  #broken(stream: ClientStream, status: CallStatus): void {
    if (this.#stream !== stream) return;
    this.#stream = undefined;
    this.#pending = [];
    this.#byId.clear();
    this.#caller.streamEnded(stream, status);
    this.#failed(new GrpcError(status.code, status.message, status.metadata));
  }
}

/** Why the server cancelled a watch, as etcd's client tells it. */
function reasonOf({ compactRevision, cancelReason }: WatchResponse): GrpcError {
  if (compactRevision !== 0) return new GrpcError(errors.compacted.code, errors.compacted.message);
  if (cancelReason !== '') return new GrpcError(GrpcCode.FailedPrecondition, cancelReason);
  return new GrpcError(errors.futureRevision.code, errors.futureRevision.message);
}
