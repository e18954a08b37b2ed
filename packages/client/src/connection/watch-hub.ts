/**
 * Runs many watches on one stream. When the stream breaks, the hub opens another, and each watch resumes after the last
 * revision that it delivered, so no event is lost or repeated.
 */
import { Backoff, GrpcCode } from '@quorate/base';
import { services, WatchCreateRequest, WatchResponse } from '@quorate/proto';
import { type CallStatus, type ClientStream, GrpcError } from '@quorate/wire';
import {
  CONCURRENT_ROLLBACK_CHECKS,
  FOLLOWING_PAUSE_MS,
  MAX_LOGINS,
  STREAM_RESUME_MAX_MS,
  STREAM_RESUME_MIN_MS,
} from '../common/limits.ts';
import type { Caller } from './caller.ts';
import type { Move } from './connection.ts';
import { FormerStream, type Hub, type Stay } from './former-stream.ts';
import { isOverload, isTransient, ROLLED_BACK } from './request-error.ts';
import { isEndedBy, notify, type Watch } from './watch.ts';
import { WatchCreations } from './watch-creations.ts';
import { isRolledBack } from './watch-position.ts';
import { reasonOf, recordCreation, recordProgress, setStale } from './watch-responses.ts';
import { WatchStream } from './watch-stream.ts';

type State =
  | 'idle' // There is no stream, and no attempt to open one.
  | 'opening' // An attempt is running. It cannot be canceled.
  | 'open'
  | 'backoff' // The timer for the next attempt is running.
  | 'closed';

type Event =
  | 'open' // A stream is needed.
  | 'opened'
  | 'openFailed'
  | 'retryLater' // The error that ended a stream or an attempt is transient.
  | 'retry' // The backoff has passed.
  | 'drop' // The stream has failed or must be replaced, or the last watch has ended.
  | 'close';

/** A state ignores the events that it does not list. */
const TRANSITIONS: Readonly<Record<State, Partial<Record<Event, State>>>> = {
  idle: { open: 'opening', retryLater: 'backoff', close: 'closed' },
  opening: { opened: 'open', openFailed: 'idle', close: 'closed' },
  open: { drop: 'idle', close: 'closed' },
  backoff: { retry: 'idle', drop: 'idle', close: 'closed' },
  closed: {},
};

/** What a watch takes along to another hub. */
export interface Handover {
  /** The stream that it can go back to. */
  readonly former: FormerStream | undefined;
  readonly awaitsProgress: boolean;
}

interface HubOptions {
  readonly requireLeader: boolean;
  /** Hands over a watch that needs a stream with a new token. */
  readonly onStaleToken: (watch: Watch, hub: WatchHub, handover: Handover) => void;
}

/** Consecutive rejections of a watch's token, across streams. */
const staleTokens = new WeakMap<Watch, number>();

export class WatchHub {
  readonly #caller: Caller;
  readonly #options: HubOptions;
  #state: State = 'idle';
  /** Defined in the state `open`. */
  #stream: WatchStream | undefined;
  /** The stream that each watch has left last. Its place there may have ended since. */
  readonly #formers = new Map<Watch, FormerStream>();
  readonly #forFormers: Hub = {
    deliver: (watch, response) => this.#deliver(watch, response),
    resume: (watch) => this.#stream && this.#resume(this.#stream, watch),
  };
  /** Defined in the state `backoff`. */
  #retryTimer: NodeJS.Timeout | undefined;
  readonly #backoff = new Backoff(STREAM_RESUME_MIN_MS, STREAM_RESUME_MAX_MS);
  readonly #watches = new Set<Watch>();
  /** Send create requests at once, without waiting for earlier responses, so that a later write is not sent before them. */
  readonly #creations = new WatchCreations<Watch>((watch, watchId) => this.#create(watch, watchId), {
    expectsOrder: true,
  });
  /**
   * Who has requested progress: the application, until it gets a response, or the hub itself, in which case no watch's callback
   * gets the response.
   */
  #progressRequester: 'application' | 'hub' | undefined;
  #lastFollowMs = Number.NEGATIVE_INFINITY;
  #isHoldingProcess = false;

  constructor(caller: Caller, options: HubOptions) {
    this.#caller = caller;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#watches.size === 0;
  }

  /** Starts or resumes a watch on this stream. */
  add(watch: Watch, handover?: Handover): void {
    this.#watches.add(watch);
    if (handover?.awaitsProgress) this.#progressRequester = 'application';
    if (handover?.former !== undefined) {
      this.#formers.set(watch, handover.former);
      handover.former.handOver(watch, this.#forFormers);
    }
    this.#holdProcess();
    if (this.#stream !== undefined) this.#resume(this.#stream, watch);
    else this.#open();
  }

  /** Requests the revision that all watches of the stream have reached. Every watch receives the response. */
  requestProgress(): void {
    if (this.isEmpty) return;
    this.#progressRequester = 'application';
    for (const [watch, former] of this.#formers) former.requestProgress(watch);
    if (this.#stream === undefined) this.#open();
    else if (this.#stream.rollbackChecks.running === 0) this.#stream.sendProgressRequest();
  }

  cancel(watch: Watch): void {
    if (!this.#watches.has(watch)) return;
    if (watch.watchId !== undefined) this.#stream?.sendCancel(watch.watchId);
    this.#remove(watch);
    watch.done = true;
    if (this.isEmpty) this.#drop();
  }

  close(): void {
    this.#transition('close');
    for (const watch of this.#watches) {
      watch.done = true;
      this.#remove(watch);
    }
    this.#drop();
  }

  /**
   * Moves the stream to the member that now serves the client's calls. The rate is limited, because calls with short timeouts
   * may send the client from one slow member to the next. After a planned move, a watch that cannot resume there keeps its stream.
   */
  follow({ isPlanned }: Move): void {
    const nowMs = performance.now();
    const stream = this.#stream;
    if (stream === undefined || nowMs - this.#lastFollowMs < FOLLOWING_PAUSE_MS) return;
    if (!this.#caller.isLeftBehind(stream.call)) return;
    this.#lastFollowMs = nowMs;
    if (isPlanned) this.#keepAsFormer(stream);
    this.#drop();
    this.#open();
  }

  // ---- the stream's lifecycle

  /** @returns false if the current state ignores the event */
  #transition(event: Event): boolean {
    const next = TRANSITIONS[this.#state][event];
    if (next !== undefined) this.#state = next;
    return next !== undefined;
  }

  #open(): void {
    if (!this.#transition('open')) return;
    this.#caller.stream(services.Watch.Watch.path, { requireLeader: this.#options.requireLeader }).then(
      (call) => {
        if (!this.#transition('opened')) call.cancel();
        else if (!this.isEmpty) this.#adopt(call);
        else {
          this.#transition('drop');
          call.cancel();
        }
      },
      (error: Error) => {
        this.#transition('openFailed');
        this.#retryOrEnd(error);
      },
    );
  }

  #adopt(call: ClientStream): void {
    const stream: WatchStream = new WatchStream(this.#caller, call, {
      onAbandon: (error) => this.#leave(stream, error),
      onTick: () => this.#tick(stream),
    });
    this.#stream = stream;
    call.onMessage = (message) => {
      if (this.#stream === stream) this.#onResponse(stream, stream.receive(message));
    };
    call.onEnd = (status) => this.#onEnd(stream, status);
    for (const watch of this.#watches) this.#resume(stream, watch);
    this.#repeatProgressRequest();
  }

  /** Leaves an unhealthy member. A watch that requires a leader does not wait for it to recover. */
  #leave(stream: WatchStream, error: GrpcError): void {
    if (this.#stream === stream) {
      if (!this.#options.requireLeader) this.#keepAsFormer(stream);
      this.#replace(stream, error);
    } else if (this.#options.requireLeader) stream.call.cancel();
  }

  #keepAsFormer(stream: WatchStream): void {
    if (stream.byId.size === 0) return;
    // Keeps `#drop` from closing it.
    this.#stream = undefined;
    const former = new FormerStream(stream, this.#forFormers);
    for (const watch of stream.byId.values()) {
      this.#formers.get(watch)?.release(watch);
      this.#formers.set(watch, former);
    }
  }

  #onEnd(stream: WatchStream, status: CallStatus): void {
    if (this.#stream === stream) this.#replace(stream, status);
  }

  #replace({ call }: WatchStream, status: CallStatus): void {
    this.#drop();
    this.#caller.streamEnded(call, status);
    this.#retryOrEnd(new GrpcError(status.code, status.message, status.metadata));
  }

  /** Schedules another stream if the error is transient, and otherwise ends the watches. */
  #retryOrEnd(error: Error): void {
    const mayRecover = this.#caller.mayRecover(error);
    if (mayRecover && !this.isEmpty && !this.#caller.connection.closed && this.#transition('retryLater')) {
      this.#retryTimer = setTimeout(() => {
        this.#retryTimer = undefined;
        this.#transition('retry');
        this.#open();
      }, this.#backoff.nextMs());
    }
    for (const watch of [...this.#watches]) {
      if (mayRecover && !isEndedBy(watch, error)) setStale(watch, true);
      else this.#fail(watch, error);
    }
  }

  /** Discards the stream, or cancels the backoff. */
  #drop(): void {
    this.#transition('drop');
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    const stream = this.#stream;
    this.#stream = undefined;
    this.#creations.reset();
    if (this.isEmpty && this.#progressRequester === 'application') this.#progressRequester = undefined;
    this.#holdProcess();
    stream?.close();
  }

  #holdProcess(): void {
    if (this.#isHoldingProcess === !this.isEmpty) return;
    this.#isHoldingProcess = !this.isEmpty;
    if (this.#isHoldingProcess) this.#caller.connection.hold.acquire();
    else this.#caller.connection.hold.release();
  }

  // ---- progress

  /** Keeps the resume revision of idle watches recent, so that a compaction does not fail them after a reconnect. */
  #tick(stream: WatchStream): void {
    const isStale = this.#caller.isUnhealthy(stream.call);
    if (!isStale && stream.hasOrderedProgress) this.#pollProgress(stream);
    else if (!isStale) void stream.checkVersion();
    for (const watch of [...stream.byId.values()]) setStale(watch, isStale);
  }

  #pollProgress(stream: WatchStream): void {
    this.#progressRequester ??= 'hub';
    stream.sendProgressRequest();
  }

  /** Sends the application's pending progress request again, because a request covers only the watches that the server already has. */
  #repeatProgressRequest(): void {
    if (this.#progressRequester === 'application') this.requestProgress();
  }

  #onProgress(stream: WatchStream, response: WatchResponse): void {
    if (this.#progressRequester === 'application') this.#progressRequester = undefined;
    for (const watch of [...stream.byId.values()]) {
      if (this.#progressRequester === 'hub') recordProgress(watch, response);
      else this.#deliver(watch, response);
    }
  }

  // ---- the watches

  #resume(stream: WatchStream, watch: Watch): void {
    watch.watchId = undefined;
    if (this.#formers.get(watch)?.serves(watch) === true) return;
    if (watch.position === undefined) this.#creations.add(watch);
    else {
      stream.rollbackChecks.queue.push(watch);
      if (stream.rollbackChecks.running < CONCURRENT_ROLLBACK_CHECKS) void this.#checkAndCreate(stream);
    }
  }

  /** Checks each queued watch for a rollback before it creates the watch, so that none delivers events of another history. */
  async #checkAndCreate(stream: WatchStream): Promise<void> {
    const checks = stream.rollbackChecks;
    checks.running++;
    for (let watch = checks.queue.shift(); watch !== undefined; watch = checks.queue.shift()) {
      if (watch.done || watch.position === undefined) continue;
      const result = await isRolledBack(this.#caller, watch.position, watch.request.key).catch(
        (error: Error) => error,
      );
      if (this.#stream !== stream) return;
      if (result === true) this.#fail(watch, new GrpcError(GrpcCode.OutOfRange, ROLLED_BACK));
      else if (result !== false && isEndedBy(watch, result)) this.#fail(watch, result);
      else if (result !== false && isTransient(result)) {
        this.#drop();
        this.#retryOrEnd(result);
      }
      // If the read is denied, the server denies the watch too, with its own error.
      else if (!watch.done) this.#creations.add(watch);
      if (this.#stream !== stream) return;
    }
    if (--checks.running === 0) this.#repeatProgressRequest();
  }

  #create({ request, nextRevision }: Watch, watchId: number): void {
    const createRequest = WatchCreateRequest.create({ ...request, watchId, startRevision: nextRevision });
    this.#stream?.send({ createRequest });
  }

  #onResponse(stream: WatchStream, response: WatchResponse): void {
    this.#backoff.reset();
    if (!response.created) {
      const watch = stream.byId.get(response.watchId);
      if (watch !== undefined) this.#deliver(watch, response);
      // The progress response for the whole stream has the ID -1.
      else if (response.watchId === -1 && !response.canceled) this.#onProgress(stream, response);
    } else if (this.#creations.isAmbiguous(response)) {
      this.#drop();
      this.#open();
    } else {
      this.#onCreated(stream, response);
      if (this.#creations.sendQueued()) this.#repeatProgressRequest();
    }
  }

  #onCreated(stream: WatchStream, response: WatchResponse): void {
    const watch = this.#creations.take(response);
    if (watch === undefined) return;
    // The former stream may be on the same member, and use the memory that is lacking. A recipe's watch has retries of its own.
    const refusal = response.canceled ? reasonOf(response) : undefined;
    if (refusal && isOverload(refusal) && !isEndedBy(watch, refusal) && this.#giveBack(watch, 'end')) return;
    if (response.canceled) this.#deliver(watch, response);
    else if (watch.done) stream.sendCancel(response.watchId);
    else {
      staleTokens.delete(watch);
      stream.byId.set(response.watchId, watch);
      // A member cannot have compacted a revision that it has not reached.
      const isCaughtUp = response.header !== undefined && response.header.revision < watch.nextRevision;
      if (isCaughtUp) this.#formers.get(watch)?.release(watch);
      recordCreation(watch, response);
    }
  }

  #deliver(watch: Watch, response: WatchResponse): void {
    if (watch.done || (response.canceled && this.#reauthenticate(watch, response))) return;
    if (response.compactRevision > 0 && this.#giveBack(watch, 'advance')) return;
    recordProgress(watch, response);
    if (response.canceled) {
      watch.done = true;
      watch.error ??= reasonOf(response);
      this.#remove(watch);
    }
    notify(watch, watch.options.onResponse, response);
    if (response.canceled && this.isEmpty) this.#drop();
  }

  /** @returns whether the watch goes on with its former stream */
  #giveBack(watch: Watch, until: Stay): boolean {
    const former = this.#formers.get(watch);
    if (former?.canTakeBack(watch) !== true) return false;
    this.#unregister(watch);
    former.takeBack(watch, until);
    return true;
  }

  /** Ends a watch as if the server had canceled it. */
  #fail(watch: Watch, error: Error): void {
    if (watch.done) return;
    watch.error = error;
    this.#deliver(watch, WatchResponse.create({ canceled: true, cancelReason: error.message }));
  }

  /** Hands the watch over if the server canceled it only because of the stream's token. */
  #reauthenticate(watch: Watch, response: WatchResponse): boolean {
    const count = staleTokens.get(watch) ?? 0;
    if (this.#stream === undefined || count >= MAX_LOGINS) return false;
    if (!this.#caller.discardStaleToken(this.#stream.call, reasonOf(response))) return false;
    staleTokens.set(watch, count + 1);
    const former = this.#formers.get(watch);
    const awaitsProgress = this.#progressRequester === 'application';
    // The watch takes its place along, unless it is the former stream that has canceled it.
    if (former?.serves(watch) === false) this.#formers.delete(watch);
    this.#remove(watch);
    if (this.isEmpty) this.#drop();
    this.#options.onStaleToken(watch, this, { former, awaitsProgress });
    return true;
  }

  #remove(watch: Watch): void {
    this.#watches.delete(watch);
    this.#unregister(watch);
    this.#formers.get(watch)?.release(watch);
    this.#formers.delete(watch);
  }

  #unregister(watch: Watch): void {
    if (watch.watchId !== undefined) this.#stream?.byId.delete(watch.watchId);
    watch.watchId = undefined;
  }
}
