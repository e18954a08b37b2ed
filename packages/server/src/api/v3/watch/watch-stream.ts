// One Watch stream: requests in, events and control responses out. Its memory does not grow with a slow client.
//
// A blocked stream holds at most one more batch per watcher, by reference to the shared events, and tells the hub to
// pause those watchers. They catch up from history once the stream has drained.

import { type EtcdError, errors, type Timer } from '@quorate/base';
import { type ExactWatchCreateRequest, ExactWatchRequest, FilterType } from '@quorate/proto';
import {
  countEvents,
  MvccError,
  MvccErrorKind,
  type WatchEvent,
  type Watcher,
  type WatchSink,
} from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import type { OpenWatcher, WatcherSource } from '../../../dispatch/activity/recorder.ts';
import type { LeaderBound } from '../../../dispatch/admission.ts';
import type { Caller } from '../../../dispatch/caller.ts';
import type { WaitingRead } from '../../../dispatch/queue/read-queue.ts';
import { undecodable } from '../../../dispatch/status.ts';
import type { StreamAccess } from '../../../dispatch/stream-access.ts';
import type { V3Context } from '../context.ts';
import { maxWatchersPerStream, progressRetryMs, requestOverheadBytes } from '../limits.ts';
import { emptyWatchRangeText, refusalOf } from '../mvcc-errors.ts';
import { type EventsPartCache, eventFieldSize, layOutEvents, takeAtLeast } from './encoded-events.ts';
import { RepeatedMessage } from './repeated-message.ts';
import { StreamWatcher } from './stream-watcher.ts';
import { WatchAccess } from './watch-access.ts';
import { controlBody, noWatchId } from './watch-response.ts';

/** A batch that waits for the stream to drain. */
interface HeldBatch {
  readonly state: StreamWatcher;
  readonly events: readonly WatchEvent[];
  readonly revision: number;
  /** The events before this one have been sent, in fragments. */
  readonly from: number;
}

/** A control response that is queued after held batches. */
interface HeldControl {
  readonly header: Uint8Array;
  readonly body: Uint8Array;
}

/** Shared by all streams, because its output is copied synchronously. */
const repeated = new RepeatedMessage();
/** `fragment = 7: true`. */
const fragmentTrue = Uint8Array.of(7 << 3, 1);
const firstKey = Uint8Array.of(0);

export class WatchStream implements WatchSink, LeaderBound, WatcherSource, WaitingRead {
  readonly acceptsRuns = true;
  readonly #context: V3Context<'kv'>;
  readonly #stream: ServerStream;
  readonly #access: WatchAccess;
  readonly #caller: Caller;
  readonly #parts: EventsPartCache;
  readonly #unbind: (() => void) | undefined;
  readonly #onClosed: () => void;
  readonly #stop = (): void => this.abort(errors.stopped);
  readonly #watchers = new Map<bigint, StreamWatcher>();
  #nextId = 0n;
  /** In send order. The stream is blocked while this is not empty. */
  #held: (HeldBatch | HeldControl)[] = [];
  /** Watchers that the hub was told to pause. */
  #paused: Watcher[] = [];
  #blocked = false;
  /** Reading is paused until the stream's turn in the read queue. */
  #isQueued = false;
  #ended = false;
  #progressTimer: Timer | undefined;
  #progressRequested = false;
  #progressRetry: Timer | undefined;

  constructor(
    context: V3Context<'kv' | 'readBarrier'>,
    stream: ServerStream,
    access: StreamAccess<ExactWatchRequest>,
    parts: EventsPartCache,
    onClosed: () => void,
  ) {
    this.#context = context;
    this.#stream = stream;
    this.#access = new WatchAccess(context, stream, access, {
      open: () => this.#watchers.values(),
      create: (request) => this.#create(request),
      refuse: (reason) => this.#rejectCreate(reason),
      cancel: (id, reason) => this.#cancel(id, reason),
      resume: () => this.#resume(),
    });
    this.#caller = access.caller;
    this.#parts = parts;
    this.#onClosed = onClosed;
    stream.onMessage = (bytes) => this.#receive(bytes);
    // A half-closed stream still receives events, until it is cancelled.
    stream.onHalfClose = () => {};
    stream.onDrain = () => this.#drained();
    stream.onCancel = () => this.#close();
    this.#unbind = context.admission.bindToLeader(stream, this);
    context.waits.add(this.#stop);
    context.activity.watcherSources.add(this);
  }

  *openWatchers(): Iterable<OpenWatcher> {
    const { bufferedBytes } = this.#stream;
    for (const state of this.#watchers.values()) {
      const { synced, nextRevision } = state.watcher as Watcher;
      const lag = synced ? 0 : Math.max(0, this.#context.member.kv.revision + 1 - nextRevision);
      yield { api: 'v3', caller: this.#caller, ...state.range, lag, bufferedBytes };
    }
  }

  abort(error: EtcdError): void {
    if (this.#ended) return;
    this.#close();
    this.#stream.end(error.code, error.message);
  }

  // ------------------------------------------------------------------------------------------------ from the hub

  events(watchers: readonly Watcher[], events: readonly WatchEvent[], revision: number): boolean {
    if (!this.#sendToAll(watchers, events, revision)) {
      for (const watcher of watchers) this.#paused.push(watcher);
      return false;
    }
    return true;
  }

  compacted(watcher: Watcher, compactRevision: number): void {
    const state = watcher.data as StreamWatcher;
    this.#remove(state);
    // Go etcd leaves the revision out of this header, and gives no cancel_reason.
    this.#send(
      this.#context.headers.field(0),
      controlBody({ watchId: state.id, canceled: true, compactRevision }),
    );
  }

  // --------------------------------------------------------------------------------------------- from the client

  #receive(bytes: Uint8Array): void {
    if (this.#ended) return;
    let request: ExactWatchRequest;
    try {
      request = ExactWatchRequest.decode(bytes);
    } catch (thrown) {
      this.abort(undecodable(thrown, 'stream'));
      return;
    }
    if (request.createRequest !== undefined)
      this.#access.create(request, request.createRequest, bytes.length);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) this.#respondToProgress();
    // A request without any of them is ignored, as etcd does.
    const { reads } = this.#context.queues;
    if (this.#ended || this.#isQueued || reads.admits()) return;
    this.#isQueued = true;
    this.#stream.pause();
    reads.add(this.#caller, this, 0);
  }

  takeTurn(): void {
    this.#isQueued = false;
    if (!this.#ended) this.#resume();
  }

  failed(error: EtcdError): void {
    this.abort(error);
  }

  #create(request: ExactWatchCreateRequest): void {
    if (request.startRevision < 0) {
      this.#rejectCreate(errors.compacted.message);
      return;
    }
    if (this.#watchers.size >= maxWatchersPerStream) {
      this.#rejectCreate(errors.tooManyRequests.message);
      return;
    }
    let watcher: Watcher;
    try {
      watcher = this.#context.member.kv.watchHub.watch(
        {
          key: request.key.length === 0 ? firstKey : request.key,
          rangeEnd: request.rangeEnd,
          startRevision: request.startRevision,
          noPut: request.filters.includes(FilterType.NOPUT),
          noDelete: request.filters.includes(FilterType.NODELETE),
          prevKv: request.prevKv,
        },
        this,
      );
    } catch (thrown) {
      if (!(thrown instanceof MvccError) || thrown.kind !== MvccErrorKind.emptyWatchRange) throw thrown;
      this.#rejectCreate(emptyWatchRangeText);
      return;
    }
    // etcd also validates the range before the ID.
    if (request.watchId !== 0n && this.#watchers.has(request.watchId)) {
      this.#context.member.kv.watchHub.cancel(watcher);
      this.#rejectCreate('mvcc: duplicate watch ID provided on the WatchStream');
      return;
    }
    const state = new StreamWatcher(request.watchId === 0n ? this.#freeId() : request.watchId, request);
    state.watcher = watcher;
    watcher.data = state;
    this.#watchers.set(state.id, state);
    this.#context.options.observer?.watchers(1);
    if (state.progressNotify && this.#progressTimer === undefined) this.#scheduleProgress();
    const header = this.#context.headers.field(watcher.createdRevision);
    this.#send(header, controlBody({ watchId: state.id, created: true }));
  }

  /** Responds to a create request that was rejected. */
  #rejectCreate(cancelReason: string): void {
    const body = controlBody({ watchId: noWatchId, created: true, canceled: true, cancelReason });
    this.#send(this.#context.headers.now(), body);
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #cancel(id: bigint, cancelReason = ''): void {
    const state = this.#watchers.get(id);
    if (state === undefined) return; // ignored, as etcd does
    this.#context.member.kv.watchHub.cancel(state.watcher as Watcher);
    this.#remove(state);
    this.#send(this.#context.headers.now(), controlBody({ watchId: id, canceled: true, cancelReason }));
  }

  #remove(state: StreamWatcher): void {
    this.#watchers.delete(state.id);
    this.#context.options.observer?.watchers(-1);
  }

  // ------------------------------------------------------------------------------------------------ to the client

  /**
   * Sends a control response after any held batches. Go's client reassembles fragments per stream, and loses the
   * earlier ones if another message comes between them.
   */
  #send(header: Uint8Array, body: Uint8Array): void {
    if (this.#held.length > 0) {
      this.#held.push({ header, body });
      return;
    }
    if (this.#ended || this.#stream.send([header, body]) || this.#blocked) return;
    this.#block();
  }

  #block(): void {
    this.#blocked = true;
    // Every request needs a response, in order, so reading pauses while the stream is blocked.
    this.#stream.pause();
  }

  /** Returns false if the stream blocked before all watchers were served. The remaining batches are held. */
  #sendToAll(watchers: readonly Watcher[], events: readonly WatchEvent[], revision: number): boolean {
    for (let at = 0; at < watchers.length; ) {
      const watcher = watchers[at] as Watcher;
      const state = watcher.data as StreamWatcher;
      if (this.#blocked) this.#held.push({ state, events, revision, from: 0 });
      else {
        const run = this.#runOf(watchers, at, events, revision);
        if (run > 1) {
          this.#sendRun(watchers, at, run, events, revision);
          at += run;
          continue;
        }
        this.#sendEvents(state, events, revision);
      }
      at++;
    }
    return this.#held.length === 0;
  }

  /** How many consecutive watchers, starting at `from`, can share one repeated message. */
  #runOf(
    watchers: readonly Watcher[],
    from: number,
    events: readonly WatchEvent[],
    revision: number,
  ): number {
    const { prevKv, data } = watchers[from] as Watcher;
    const { idField, fragment } = data as StreamWatcher;
    if (from + 1 === watchers.length || (fragment && events.length > 1)) return 1;
    const parts = this.#partsOf(events, prevKv);
    const part = parts?.length === 1 ? parts[0] : undefined;
    if (part === undefined) return 1;
    const size = this.#context.headers.field(revision).length + idField.length + part.length;
    const end = Math.min(watchers.length, from + RepeatedMessage.atOnce(size));
    let to = from + 1;
    while (to < end) {
      const watcher = watchers[to] as Watcher;
      const state = watcher.data as StreamWatcher;
      if (watcher.prevKv !== prevKv || state.fragment !== fragment) break;
      if (state.idField.length !== idField.length) break;
      to++;
    }
    return to - from;
  }

  #sendRun(
    watchers: readonly Watcher[],
    from: number,
    count: number,
    events: readonly WatchEvent[],
    revision: number,
  ): void {
    const idFields: Uint8Array[] = [];
    for (let at = from; at < from + count; at++) {
      const state = (watchers[at] as Watcher).data as StreamWatcher;
      state.progressDue = false;
      idFields.push(state.idField);
    }
    this.#context.options.observer?.watchEvents(countEvents(events) * count);
    const part = this.#partsOf(events, (watchers[from] as Watcher).prevKv)?.[0];
    if (part === undefined) return;
    const messages = repeated.layOut(this.#context.headers.field(revision), idFields, part);
    this.#countSent((watchers[from] as Watcher).data as StreamWatcher, part.length * count);
    if (!this.#stream.sendPacked(messages, count) && !this.#blocked) this.#block();
  }

  #sendHeld(held: HeldBatch | HeldControl): void {
    if ('body' in held) {
      this.#send(held.header, held.body);
      return;
    }
    const { state, events, revision, from } = held;
    if (from > 0) this.#sendFragments(state, events, revision, from);
    else this.#sendEvents(state, events, revision);
  }

  #sendEvents(state: StreamWatcher, events: readonly WatchEvent[], revision: number): void {
    if (this.#ended) return;
    const header = this.#context.headers.field(revision);
    const { prevKv } = state.watcher as Watcher;
    state.progressDue = false;
    this.#context.options.observer?.watchEvents(countEvents(events));
    // Checked before encoding, because the whole batch may exceed the message size limit.
    if (state.fragment && events.length > 1) {
      const maxBytes = this.#fragmentBytes() - header.length - state.idField.length;
      if (takeAtLeast(events, prevKv, maxBytes)) {
        this.#sendFragments(state, events, revision, 0);
        return;
      }
    }
    const parts = this.#partsOf(events, prevKv);
    if (parts === undefined) return;
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    this.#countSent(state, bytes);
    if (!this.#stream.send([header, state.idField, ...parts]) && !this.#blocked) this.#block();
  }

  /** The encoded events, or undefined if the stream has ended. As in etcd, an oversized message ends it. */
  #partsOf(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] | undefined {
    if (this.#ended) return undefined;
    try {
      return this.#parts.getParts(events, withPrev);
    } catch (thrown) {
      this.abort(refusalOf(thrown));
      return undefined;
    }
  }

  /** Sends the events from `start` on as fragments. If the stream blocks, the rest are held. */
  #sendFragments(state: StreamWatcher, events: readonly WatchEvent[], revision: number, start: number): void {
    const header = this.#context.headers.field(revision);
    const { prevKv } = state.watcher as Watcher;
    const maxBytes = this.#fragmentBytes() - header.length - state.idField.length - fragmentTrue.length;
    for (let from = start; from < events.length && !this.#ended; ) {
      let to = from + 1;
      let size = eventFieldSize(events[from] as WatchEvent, prevKv);
      while (to < events.length) {
        size += eventFieldSize(events[to] as WatchEvent, prevKv);
        if (size >= maxBytes) break;
        to++;
      }
      const part = layOutEvents(events, prevKv, from, to);
      const last = to === events.length;
      this.#countSent(state, part.length);
      const open = this.#stream.send(
        last ? [header, state.idField, part] : [header, state.idField, fragmentTrue, part],
      );
      from = to;
      if (open) continue;
      this.#block();
      if (!last) this.#held.push({ state, events, revision, from });
      return;
    }
  }

  #countSent(state: StreamWatcher, bytes: number): void {
    const { activity } = this.#context;
    const weight = activity.weighSent(bytes);
    if (weight === 0) return;
    const origin = {
      api: 'v3',
      method: this.#stream.path,
      caller: this.#caller,
      ranges: [state.range],
    } as const;
    activity.sent(origin, weight, bytes);
  }

  #fragmentBytes(): number {
    return this.#context.options.maxRequestBytes + requestOverheadBytes;
  }

  #drained(): void {
    if (!this.#blocked || this.#ended) return;
    this.#blocked = false;
    const { watchHub } = this.#context.member.kv;
    const held = this.#held;
    this.#held = [];
    let sent = 0;
    while (sent < held.length && !this.#blocked) this.#sendHeld(held[sent++] as HeldBatch | HeldControl);
    // After any fragments that the last batch left.
    this.#held = this.#held.concat(held.slice(sent));
    if (this.#held.length > 0) return;
    const paused = this.#paused;
    this.#paused = [];
    for (const watcher of paused) watchHub.resume(watcher);
    this.#resume();
  }

  #resume(): void {
    if (!this.#blocked && !this.#isQueued && !this.#access.isWaiting) this.#stream.resume();
  }

  // ------------------------------------------------------------------------------------------------------ progress

  /** Responds to a progress request once every watcher of the stream has caught up. */
  #respondToProgress(): void {
    if (this.#ended) return;
    const revision = this.#hasPendingEvents() ? undefined : this.#progressOf(this.#watchers.values());
    if (revision !== undefined) {
      this.#progressRequested = false;
      this.#send(this.#context.headers.field(revision), controlBody({ watchId: noWatchId }));
      return;
    }
    this.#progressRequested = true;
    if (this.#progressRetry !== undefined) return;
    this.#progressRetry = this.#context.options.clock.setTimer(progressRetryMs, () => {
      this.#progressRetry = undefined;
      if (this.#progressRequested) this.#respondToProgress();
    });
  }

  #scheduleProgress(): void {
    const { clock, random, watchProgressIntervalMs } = this.#context.options;
    // Up to 10% jitter, so that streams opened together do not report together.
    const delayMs = watchProgressIntervalMs * (1 + random.nextFloat() / 10);
    this.#progressTimer = clock.setTimer(delayMs, () => {
      this.#progressTimer = undefined;
      if (this.#ended) return;
      this.#notifyProgress();
      this.#scheduleProgress();
    });
  }

  #notifyProgress(): void {
    for (const state of this.#watchers.values()) {
      if (!state.progressNotify) continue;
      const due = state.progressDue;
      state.progressDue = true;
      if (!due || this.#hasPendingEvents()) continue;
      const revision = this.#progressOf([state]);
      if (revision === undefined) continue;
      this.#send(this.#context.headers.field(revision), state.idField);
    }
  }

  #progressOf(states: Iterable<StreamWatcher>): number | undefined {
    return this.#context.member.kv.watchHub.progress(watchersOf(states));
  }

  /** Whether events delivered by the hub are still waiting here. */
  #hasPendingEvents(): boolean {
    return this.#blocked || this.#held.length > 0;
  }

  #close(): void {
    if (this.#ended) return;
    this.#ended = true;
    const { watchHub } = this.#context.member.kv;
    for (const state of this.#watchers.values()) watchHub.cancel(state.watcher as Watcher);
    this.#context.options.observer?.watchers(-this.#watchers.size);
    this.#watchers.clear();
    this.#held = [];
    this.#paused = [];
    this.#progressTimer?.cancel();
    this.#progressRetry?.cancel();
    this.#access.close();
    this.#unbind?.();
    this.#context.waits.delete(this.#stop);
    this.#context.activity.watcherSources.delete(this);
    this.#onClosed();
  }
}

function* watchersOf(states: Iterable<StreamWatcher>): Iterable<Watcher> {
  for (const state of states) yield state.watcher as Watcher;
}
