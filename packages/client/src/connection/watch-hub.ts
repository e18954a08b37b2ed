/**
 * Watches. Many share one stream; when it breaks, it is opened again and every watch goes on after the last revision it
 * delivered, so that no event is lost or seen twice.
 */
import { Backoff, errors, GrpcCode, sleep, systemClock, type Timer } from '@quorate/base';
import {
  EventType,
  services,
  WatchCancelRequest,
  WatchCreateRequest,
  WatchProgressRequest,
  WatchRequest,
  WatchResponse,
} from '@quorate/proto';
import { type CallStatus, type ClientStream, GrpcError } from '@quorate/wire';
import {
  COMPACTED_WATCH_POLL_MS,
  COMPACTED_WATCH_SILENT_POLLS,
  COMPACTED_WATCH_WAIT_MS,
  CONCURRENT_ROLLBACK_CHECKS,
  FOLLOWING_PAUSE_MS,
  MAX_LOGINS,
  STREAM_RESUME_MAX_MS,
  STREAM_RESUME_MIN_MS,
  WATCH_PROGRESS_INTERVAL_MS,
} from '../common/limits.ts';
import type { Caller } from './caller.ts';
import { isTransient, ROLLED_BACK } from './request-error.ts';
import { isEndedBy, notify, type Watch } from './watch.ts';
import { WatchCreations } from './watch-creations.ts';
import { advance, isAnyCompacted, isRolledBack } from './watch-position.ts';
import { askForOrderedProgress } from './watch-progress.ts';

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
  #isLeaving = false;
  /** Progress requests of `#leave` since the last response. */
  #silentPolls = 0;
  #closed = false;
  readonly #backoff = new Backoff(STREAM_RESUME_MIN_MS, STREAM_RESUME_MAX_MS);
  #followedMs = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;
  readonly #watches = new Set<Watch>();
  /** Requests overlap from the start, so that a write which follows them is not sent first. */
  readonly #creations = new WatchCreations<Watch>((watch, watchId) => this.#create(watch, watchId), {
    expectsOrder: true,
  });
  readonly #byId = new Map<number, Watch>();
  /** Watches that wait for a rollback check before they resume on the current stream. */
  #unchecked: Watch[] = [];
  #runningChecks = 0;
  /** The application has requested progress and has had no response yet. */
  #progressWanted = false;
  /** The last progress request was the hub's own, so the application does not see the response. */
  #isProgressInternal = false;
  /** Undefined until the current stream's member has told its version. */
  #hasOrderedProgress: boolean | undefined;
  #tickTimer: Timer | undefined;
  #stopListening = (): void => {};
  #isHoldingProcess = false;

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
    this.#holdProcess();
    if (this.#stream !== undefined) this.#resume(this.#stream, watch);
    else this.#open();
  }

  /** Asks the server how far all watches of the stream have got; the answer reaches every watch. */
  requestProgress(): void {
    if (this.#watches.size === 0) return;
    this.#progressWanted = true;
    this.#isProgressInternal = false;
    if (this.#stream === undefined) this.#open();
    else if (this.#runningChecks === 0)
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
    if (this.#isLeaving || !this.#caller.isLeftBehind(this.#stream)) return;
    this.#followedMs = nowMs;
    this.#dropStream();
    this.#open();
  }

  #dropStream(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const stream = this.#stream;
    this.#stream = undefined;
    this.#isLeaving = false;
    this.#creations.reset();
    this.#byId.clear();
    this.#unchecked = [];
    this.#runningChecks = 0;
    this.#hasOrderedProgress = undefined;
    this.#progressWanted &&= !this.isEmpty;
    this.#tickTimer?.cancel();
    this.#stopListening();
    this.#holdProcess();
    stream?.cancel();
  }

  #holdProcess(): void {
    if (this.#isHoldingProcess === !this.isEmpty) return;
    this.#isHoldingProcess = !this.isEmpty;
    if (this.#isHoldingProcess) this.#caller.connection.hold.acquire();
    else this.#caller.connection.hold.release();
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
    const mayRecover = this.#caller.mayRecover(error);
    if (mayRecover) this.#openLater();
    for (const watch of [...this.#watches]) {
      if (mayRecover && !isEndedBy(watch, error)) setStale(watch, true);
      else this.#end(watch, error);
    }
  }

  #end(watch: Watch, error: Error): void {
    if (watch.done) return;
    watch.error = error;
    this.#deliver(watch, WatchResponse.create({ canceled: true, cancelReason: error.message }));
  }

  #openLater(): void {
    if (this.#closed || this.#watches.size === 0 || this.#timer !== undefined) return;
    if (this.#caller.connection.closed) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#open();
    }, this.#backoff.nextMs());
  }

  #adopt(stream: ClientStream): void {
    this.#stream = stream;
    stream.onMessage = (message) => {
      // Events are kept by their receivers, and the message is a view of the receive buffer.
      if (this.#stream === stream) this.#received(WatchResponse.decode(Buffer.from(message)));
    };
    stream.onEnd = (status) => this.#broken(stream, status);
    this.#stopListening = this.#caller.onAbandon(stream, (error) => void this.#leave(stream, error));
    for (const watch of this.#watches) this.#resume(stream, watch);
    if (this.#progressWanted) this.requestProgress();
    this.#scheduleTick(stream);
  }

  /**
   * Leaves an unhealthy member. One that still responds delivers every event when it recovers, so the stream waits there for a
   * while if the other members have compacted past a watch. A new watch must not wait with it.
   */
  async #leave(stream: ClientStream, error: GrpcError): Promise<void> {
    const mayWait = !this.#options.requireLeader && this.#hasOrderedProgress === true;
    const untilMs = mayWait ? performance.now() + COMPACTED_WATCH_WAIT_MS : 0;
    const waiting = new Set(this.#watches);
    this.#isLeaving = true;
    while (performance.now() < untilMs && [...this.#watches].every((watch) => waiting.has(watch))) {
      if (!(await isAnyCompacted(this.#caller, this.#watches)) || this.#stream !== stream) break;
      if (++this.#silentPolls > COMPACTED_WATCH_SILENT_POLLS) break;
      await this.#trackProgress(stream);
      await sleep(systemClock, COMPACTED_WATCH_POLL_MS);
    }
    this.#broken(stream, error);
  }

  #scheduleTick(stream: ClientStream): void {
    this.#tickTimer = systemClock.setTimer(WATCH_PROGRESS_INTERVAL_MS, () => {
      this.#scheduleTick(stream);
      const isStale = this.#caller.isUnhealthy(stream);
      if (!isStale) void this.#trackProgress(stream);
      for (const watch of [...this.#byId.values()]) setStale(watch, isStale);
    });
  }

  /** Keeps the resume revision of idle watches recent, so that a compaction does not fail them after a reconnect. */
  async #trackProgress(stream: ClientStream): Promise<void> {
    if (this.#hasOrderedProgress === undefined && !this.#caller.isLeftBehind(stream)) {
      this.#hasOrderedProgress = false;
      const isOrdered = await askForOrderedProgress(this.#caller).catch((error: unknown) =>
        isTransient(error) ? undefined : false,
      );
      if (this.#stream !== stream) return;
      // After a failover, the response came from another member.
      this.#hasOrderedProgress = this.#caller.isLeftBehind(stream) ? undefined : isOrdered;
    }
    if (this.#hasOrderedProgress !== true) return;
    this.#isProgressInternal = !this.#progressWanted;
    this.#send(stream, { progressRequest: WatchProgressRequest.create() });
  }

  #resume(stream: ClientStream, watch: Watch): void {
    watch.watchId = undefined;
    if (watch.position === undefined) this.#creations.add(watch);
    else {
      this.#unchecked.push(watch);
      if (this.#runningChecks < CONCURRENT_ROLLBACK_CHECKS) void this.#checkAndCreate(stream);
    }
  }

  /** The check comes first, so that a watch never delivers events of another history. */
  async #checkAndCreate(stream: ClientStream): Promise<void> {
    this.#runningChecks++;
    for (let watch = this.#unchecked.shift(); watch !== undefined; watch = this.#unchecked.shift()) {
      if (watch.done || watch.position === undefined) continue;
      const result = await isRolledBack(this.#caller, watch.position, watch.request.key).catch(
        (error: Error) => error,
      );
      if (this.#stream !== stream) return;
      if (result === true) this.#end(watch, new GrpcError(GrpcCode.OutOfRange, ROLLED_BACK));
      else if (result !== false && isEndedBy(watch, result)) this.#end(watch, result);
      else if (result !== false && isTransient(result)) {
        this.#dropStream();
        this.#failed(result);
      }
      // If the read is denied, the server denies the watch too, in its own words.
      else if (!watch.done) this.#creations.add(watch);
      if (this.#stream !== stream) return;
    }
    if (--this.#runningChecks === 0 && this.#progressWanted) this.requestProgress();
  }

  #create({ request, nextRevision }: Watch, watchId: number): void {
    const createRequest = WatchCreateRequest.create({ ...request, watchId, startRevision: nextRevision });
    if (this.#stream !== undefined) this.#send(this.#stream, { createRequest });
  }

  #send(stream: ClientStream, request: Partial<WatchRequest>): void {
    stream.send(WatchRequest.encode(WatchRequest.create(request)));
  }

  #received(response: WatchResponse): void {
    this.#backoff.reset();
    this.#silentPolls = 0;
    if (response.created && this.#creations.isAmbiguous(response)) {
      this.#dropStream();
      this.#open();
      return;
    }
    if (response.created) {
      this.#createdResponse(response);
      // A progress request that was sent earlier does not cover these watches.
      if (this.#creations.sendQueued() && this.#progressWanted) this.requestProgress();
      return;
    }
    const watch = this.#byId.get(response.watchId);
    if (watch === undefined) {
      // A progress answer for the whole stream carries the id -1. It says nothing of watches that the server does not
      // know yet.
      if (response.watchId === -1 && !response.canceled) {
        this.#progressWanted = false;
        for (const each of [...this.#byId.values()]) {
          if (this.#isProgressInternal) record(each, response);
          else this.#deliver(each, response);
        }
      }
      return;
    }
    this.#deliver(watch, response);
  }

  #createdResponse(response: WatchResponse): void {
    const watch = this.#creations.take(response);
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
    if (response.header !== undefined) {
      // A watch that starts in the past has not seen the member's revision yet.
      const revision = Math.min(response.header.revision, watch.nextRevision - 1);
      watch.position = advance(watch.position, { clusterId: response.header.clusterId, revision });
    }
    setStale(watch, false);
    if (!watch.created) {
      watch.created = true;
      notify(watch, watch.options.onCreated, response);
    }
  }

  #deliver(watch: Watch, response: WatchResponse): void {
    if (watch.done || (response.canceled && this.#reauthenticate(watch, response))) return;
    record(watch, response);
    if (response.canceled) {
      watch.done = true;
      watch.error ??= reasonOf(response);
      this.#watches.delete(watch);
      if (watch.watchId !== undefined) this.#byId.delete(watch.watchId);
    }
    notify(watch, watch.options.onResponse, response);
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
    this.#dropStream();
    this.#caller.streamEnded(stream, status);
    this.#failed(new GrpcError(status.code, status.message, status.metadata));
  }
}

/** Moves the watch's resume revision and position past a response. */
function record(watch: Watch, { header, events, fragment, canceled }: WatchResponse): void {
  if (canceled) return;
  const last = events.at(-1)?.kv;
  // More of the last revision may come with the next fragment: a break before that repeats the whole revision.
  if (last !== undefined) watch.nextRevision = last.modRevision + (fragment ? 0 : 1);
  else if (header !== undefined) watch.nextRevision = Math.max(watch.nextRevision, header.revision + 1);
  if (header === undefined) return;
  // One transaction can put a key and then delete it in a nested one, so only a final put is a witness.
  const put = events.at(-1)?.type === EventType.PUT && !fragment ? last : undefined;
  const revision = last?.modRevision ?? header.revision;
  watch.position = advance(watch.position, { clusterId: header.clusterId, revision }, put);
}

function setStale(watch: Watch, isStale: boolean): void {
  if (watch.stale === isStale || watch.done) return;
  watch.stale = isStale;
  notify(watch, watch.options.onStale, isStale);
}

/** Why the server cancelled a watch, as etcd's client tells it. */
function reasonOf({ compactRevision, cancelReason }: WatchResponse): GrpcError {
  if (compactRevision !== 0) return new GrpcError(errors.compacted.code, errors.compacted.message);
  if (cancelReason !== '') return new GrpcError(GrpcCode.FailedPrecondition, cancelReason);
  return new GrpcError(errors.futureRevision.code, errors.futureRevision.message);
}
