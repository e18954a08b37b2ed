// One Watch stream: its requests, its watchers and their progress. `WatchSender` writes the responses.
import { countRefusal, coverageMark, type EtcdError, errors, type Timer } from '@quorate/base';
import { type ExactWatchCreateRequest, ExactWatchRequest, FilterType } from '@quorate/proto';
import {
  MvccError,
  MvccErrorKind,
  type WatchEvent,
  type Watcher,
  type WatchQuery,
  type WatchSink,
} from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import { hasRoomToWait, noRoomForWatch } from '../../../contracts/memory.ts';
import type { WaitingRead } from '../../../member/admission/read-queue.ts';
import type { OpenWatcher, WatcherSource } from '../../dispatch/activity/recorder.ts';
import type { LeaderBound } from '../../dispatch/admission.ts';
import type { Caller } from '../../dispatch/caller.ts';
import { undecodable } from '../../dispatch/status.ts';
import type { StreamAccess } from '../../dispatch/stream-access.ts';
import type { V3Context } from '../context.ts';
import { maxWatchersPerStream, progressRetryMs, watchersPerStep } from '../limits.ts';
import type { CarryStream } from '../long-running-calls.ts';
import { emptyWatchRangeText } from '../mvcc-errors.ts';
import { StreamWatcher } from './stream-watcher.ts';
import { type GuardedWatches, WatchAccess } from './watch-access.ts';
import { noWatchId, watchIdField } from './watch-response.ts';
import { type SharedBySenders, WatchSender } from './watch-sender.ts';

const firstKey = Uint8Array.of(0);

/** What a stream needs to continue after a snapshot. */
export interface CarriedWatches {
  readonly caller: Caller;
  readonly watchers: readonly (readonly [StreamWatcher, WatchQuery])[];
  readonly nextId: bigint;
  readonly progressRequested: boolean;
}

/** What all streams of a member share. */
export interface WatchService extends SharedBySenders {
  opened(stream: WatchStream): void;
  closed(stream: WatchStream): void;
}

/**
 * A member may hold very many streams, so this class has few callbacks, and those are bound methods, which are smaller than
 * closures.
 */
export class WatchStream implements GuardedWatches, WatchSink, LeaderBound, WatcherSource, WaitingRead {
  readonly acceptsRuns = true;
  readonly borrowsEvents = true;
  readonly #context: V3Context<'kv'>;
  readonly #stream: ServerStream;
  readonly #access: WatchAccess;
  readonly #caller: Caller;
  readonly #sender: WatchSender;
  readonly #service: WatchService;
  readonly #stop = this.#handOver.bind(this);
  /** By `idField`. */
  readonly #watchers = new Map<string, StreamWatcher>();
  #nextId = 0n;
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
    service: WatchService,
  ) {
    this.#context = context;
    this.#stream = stream;
    this.#access = new WatchAccess(context, stream, access, this);
    this.#caller = access.caller;
    this.#sender = new WatchSender(context, stream, access.caller, service, this);
    this.#service = service;
    service.opened(this);
    stream.onMessage = this.#receive.bind(this);
    // A half-closed stream still receives events, until it is cancelled.
    stream.onHalfClose = undefined;
    stream.onCancel = this.#close.bind(this);
    context.admission.bindToLeader(stream, this);
    context.waits.add(this.#stop);
    context.activity.watcherSources.add(this);
  }

  takeOver({ watchers, nextId, progressRequested }: CarriedWatches): void {
    if (this.#ended) return;
    coverageMark('a watch stream continues after a snapshot');
    this.#nextId = nextId;
    for (const [state, query] of watchers)
      this.#add(state, this.#context.member.kv.watchHub.watch(query, this));
    this.#access.cancelRevoked();
    if (progressRequested) this.#respondToProgress();
  }

  /**
   * Passes the stream to the next member instance after a snapshot. A stream with events that still wait for a slow client is
   * ended instead, because those events belong to the old store.
   */
  #handOver(carry?: CarryStream): void {
    if (carry === undefined || this.#sender.hasPendingEvents || this.#access.isWaiting) {
      this.abort(errors.stopped);
      return;
    }
    this.#stream.state = {
      caller: this.#caller,
      watchers: [...this.#watchers.values()].map((state) => [state, state.remainder]),
      nextId: this.#nextId,
      progressRequested: this.#progressRequested,
    } satisfies CarriedWatches;
    this.#close();
    carry(this.#stream);
  }

  ranges(): Iterable<StreamWatcher> {
    return this.#watchers.values();
  }

  cancelRevoked(): void {
    this.#access.cancelRevoked();
  }

  *openWatchers(): Iterable<OpenWatcher> {
    const { bufferedBytes } = this.#stream;
    const starts = this.#sender.backlogStarts();
    const end = this.#context.member.kv.revision + 1;
    for (const state of this.#watchers.values()) {
      const watcher = state.watcher as Watcher;
      const lag = Math.max(0, end - (starts.get(watcher) ?? (watcher.synced ? end : watcher.nextRevision)));
      yield { api: 'v3', caller: this.#caller, ...state.range, lag, bufferedBytes };
    }
  }

  /**
   * Whether the client could resume every watcher on a member that has compacted up to `compactRevision`. A progress notification
   * advances a watcher's resume revision, but applications see it, so only watchers that asked for them get one.
   */
  prepareToMove(compactRevision: number): boolean {
    if (this.#context.member.kv.revision < compactRevision) return this.#watchers.size === 0;
    for (const state of this.#watchers.values()) {
      if (state.resumeRevision < compactRevision && state.progressNotify) this.#sendProgress(state);
      if (state.resumeRevision < compactRevision) return false;
    }
    return true;
  }

  abort(error: EtcdError): void {
    if (this.#ended) return;
    this.#close();
    this.#stream.end(error.code, error.message);
  }

  // ------------------------------------------------------------------------------------------------ from the hub

  events(watchers: readonly Watcher[], events: readonly WatchEvent[], revision: number): boolean {
    return this.#ended || this.#sender.sendBatch(watchers, events, revision);
  }

  declines(watchers: readonly Watcher[]): boolean {
    return this.#sender.declines(watchers);
  }

  compacted(watcher: Watcher, compactRevision: number): void {
    if (this.#ended) return;
    const state = watcher.data as StreamWatcher;
    this.#remove(state);
    // Go etcd leaves the revision out of this header, and gives no cancel_reason.
    this.#sender.sendControl(this.#context.headers.field(0), {
      watchId: state.id,
      canceled: true,
      compactRevision,
    });
  }

  // --------------------------------------------------------------------------------------------- from the client

  #receive(bytes: Uint8Array): void {
    if (this.#ended) return;
    let request: ExactWatchRequest;
    try {
      request = ExactWatchRequest.decode(bytes);
    } catch (thrown) {
      this.#context.options.observer?.streamFailure('receive', 'watch');
      this.abort(undecodable(thrown, 'stream'));
      return;
    }
    if (request.createRequest !== undefined)
      this.#access.create(request, request.createRequest, bytes.length);
    else if (request.cancelRequest !== undefined) this.cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) this.#respondToProgress();
    // A request that is none of the three is ignored, as in etcd.
    const { reads } = this.#context.queues;
    if (this.#ended || this.#isQueued || reads.admits()) return;
    this.#isQueued = true;
    this.#stream.pause();
    reads.add(this.#caller, this, 0);
  }

  takeTurn(): void {
    this.#isQueued = false;
    if (!this.#ended) this.resume();
  }

  failed(error: EtcdError): void {
    this.abort(error);
  }

  create(request: ExactWatchCreateRequest): void {
    if (request.startRevision < 0) {
      this.refuse(errors.compacted.message);
      return;
    }
    if (this.#watchers.size >= maxWatchersPerStream) {
      countRefusal('watches');
      this.refuse(errors.tooManyRequests.message);
      return;
    }
    const { watchers } = this.#context.member.kv.watchHub.stats;
    if (!hasRoomToWait(watchers, request.key.length + request.rangeEnd.length)) {
      countRefusal('watches');
      this.refuse(noRoomForWatch.message);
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
      this.refuse(emptyWatchRangeText);
      return;
    }
    // etcd also validates the range before the ID.
    if (request.watchId !== 0n && this.#watchers.has(watchIdField(request.watchId))) {
      this.#context.member.kv.watchHub.cancel(watcher);
      this.refuse('mvcc: duplicate watch ID provided on the WatchStream');
      return;
    }
    const watchId = request.watchId === 0n ? this.#freeId() : request.watchId;
    const state = new StreamWatcher(watchIdField(watchId), request, watcher);
    state.resumeRevision = request.startRevision || watcher.createdRevision;
    this.#add(state, watcher);
    const header = this.#context.headers.field(watcher.createdRevision);
    this.#sender.sendControl(header, { watchId, created: true });
  }

  #add(state: StreamWatcher, watcher: Watcher): void {
    state.watcher = watcher;
    watcher.data = state;
    this.#watchers.set(state.idField, state);
    this.#context.options.observer?.watchers(1);
    if (state.progressNotify && this.#progressTimer === undefined) this.#scheduleProgress();
  }

  /** Responds to a create request that was rejected. */
  refuse(cancelReason: string): void {
    const body = { watchId: noWatchId, created: true, canceled: true, cancelReason };
    this.#sender.sendControl(this.#context.headers.now(), body);
  }

  #freeId(): bigint {
    while (this.#watchers.has(watchIdField(this.#nextId))) this.#nextId++;
    return this.#nextId++;
  }

  cancel(id: bigint, cancelReason = ''): void {
    const state = this.#watchers.get(watchIdField(id));
    if (state === undefined) return; // ignored, as etcd does
    this.#context.member.kv.watchHub.cancel(state.watcher as Watcher);
    this.#remove(state);
    this.#sender.sendControl(this.#context.headers.now(), { watchId: id, canceled: true, cancelReason });
  }

  #remove(state: StreamWatcher): void {
    this.#watchers.delete(state.idField);
    this.#context.options.observer?.watchers(-1);
  }

  resume(): void {
    if (!this.#sender.isBlocked && !this.#isQueued && !this.#access.isWaiting) this.#stream.resume();
  }

  // ------------------------------------------------------------------------------------------------------ progress

  /** Responds to a progress request once every watcher of the stream has caught up. */
  #respondToProgress(): void {
    if (this.#ended) return;
    const revision = this.#progressOf(this.#watchers.values());
    if (revision !== undefined) {
      this.#progressRequested = false;
      for (const state of this.#watchers.values()) state.resumeRevision = revision;
      this.#sender.sendControl(this.#context.headers.field(revision), { watchId: noWatchId });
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
    this.#forEachInSteps(this.#watchers.values(), (state) => {
      if (!state.progressNotify || this.#watchers.get(state.idField) !== state) return;
      const due = state.progressDue;
      state.progressDue = true;
      if (due) this.#sendProgress(state);
    });
  }

  /** Copies the items now, and visits them over several turns if there are very many. */
  #forEachInSteps<Item>(items: Iterable<Item>, visit: (item: Item) => void): void {
    this.#service.budget.run(visitInSteps([...items], visit));
  }

  #sendProgress(state: StreamWatcher): void {
    const revision = this.#progressOf([state]);
    if (revision === undefined) return;
    state.resumeRevision = revision;
    this.#sender.sendControl(this.#context.headers.field(revision), { watchId: state.id });
  }

  #progressOf(states: Iterable<StreamWatcher>): number | undefined {
    if (this.#sender.hasPendingEvents) return undefined;
    const revision = this.#context.member.kv.watchHub.progress(watchersOf(states));
    // Check again: `progress` may just have delivered events, which are now held.
    return this.#sender.isHolding ? undefined : revision;
  }

  #close(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#sender.close();
    const { watchHub } = this.#context.member.kv;
    // Copy the watchers now. After a snapshot, the next member instance reuses the `StreamWatcher` records, and may replace their
    // `watcher` before the last step has run.
    this.#forEachInSteps(watchersOf(this.#watchers.values()), (watcher) => watchHub.cancel(watcher));
    this.#context.options.observer?.watchers(-this.#watchers.size);
    this.#watchers.clear();
    this.#progressTimer?.cancel();
    this.#progressRetry?.cancel();
    this.#access.close();
    this.#context.admission.unbindFromLeader(this);
    this.#context.waits.delete(this.#stop);
    this.#context.activity.watcherSources.delete(this);
    this.#service.closed(this);
  }
}

function* visitInSteps<Item>(items: readonly Item[], visit: (item: Item) => void): Generator<void> {
  let visited = 0;
  for (const item of items) {
    visit(item);
    if (++visited % watchersPerStep > 0) continue;
    coverageMark('a stream visits its watchers in several steps');
    yield;
  }
}

function* watchersOf(states: Iterable<StreamWatcher>): Iterable<Watcher> {
  for (const state of states) yield state.watcher as Watcher;
}
