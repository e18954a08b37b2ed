// The responses of one Watch stream: their order, their fragments and backpressure. Its memory does not grow with a slow client.
//
// A blocked stream holds at most one more batch per watcher, by reference to the shared events, and tells the hub to
// pause those watchers. They catch up from history once the stream has drained. If `HeldEvents` is full, it declines that batch too.
//
// A large batch blocks even a fast client, and a compaction would cancel its paused watchers. After such a batch, the stream
// therefore holds a backlog of `watchBacklogBytes` before it pauses them.
import { coverageMark, type EtcdError, equalBytes, keyFromLatin1, type TurnBudget } from '@quorate/base';
import { countEvents, eventFieldSize, type WatchEvent, type Watcher } from '@quorate/storage';
import { messageLength, type ServerStream } from '@quorate/wire';
import type { Caller } from '../../dispatch/caller.ts';
import type { V3Context } from '../context.ts';
import { largeWatchBatchBytes, requestOverheadBytes, watchBacklogBytes } from '../limits.ts';
import { refusalOf } from '../mvcc-errors.ts';
import { type EventsPartCache, takeAtLeast } from './encoded-events.ts';
import type { HeldEvents } from './held-events.ts';
import { RepeatedMessage } from './repeated-message.ts';
import type { StreamWatcher } from './stream-watcher.ts';
import { type Control, controlBody, isAlike } from './watch-response.ts';

/** What the sender needs of its stream. */
interface SenderOwner {
  abort(error: EtcdError): void;
  /** Everything that was held has been sent, so requests may be read again. */
  resume(): void;
}

export interface SharedBySenders {
  readonly parts: EventsPartCache;
  /** Spreads the work that the watch hub does not pace itself over event loop turns. */
  readonly budget: TurnBudget;
  readonly heldEvents: HeldEvents;
}

/** A batch that waits for the stream to drain. */
interface HeldBatch {
  readonly watchers: readonly Watcher[];
  /** The watchers before this one have been served. */
  readonly first: number;
  readonly events: readonly WatchEvent[];
  readonly revision: number;
  /** The events before this one have been sent, in fragments. If there are any, the batch has one watcher. */
  readonly from: number;
}

/** Control responses that are queued after held batches, and differ only in their watch IDs. */
interface HeldControl {
  readonly header: Uint8Array;
  readonly body: Control;
  readonly watchIds: bigint[];
}

/** Shared by all streams, because its output is copied synchronously. */
const repeated = new RepeatedMessage();
/** `fragment = 7: true`. */
const fragmentTrue = Uint8Array.of(7 << 3, 1);

export class WatchSender {
  readonly #context: V3Context<'kv'>;
  readonly #stream: ServerStream;
  readonly #caller: Caller;
  readonly #shared: SharedBySenders;
  readonly #owner: SenderOwner;
  /** In send order. The stream is blocked while this is not empty. */
  #held: (HeldBatch | HeldControl)[] = [];
  /** Watchers that the hub was told to pause. */
  #paused: Watcher[] = [];
  /** The bytes that the backlog may still hold; undefined if the stream has no backlog. It is reset only once nothing is held. */
  #backlogRoomBytes: number | undefined;
  #blocked = false;
  #ended = false;

  constructor(
    context: V3Context<'kv'>,
    stream: ServerStream,
    caller: Caller,
    shared: SharedBySenders,
    owner: SenderOwner,
  ) {
    this.#context = context;
    this.#stream = stream;
    this.#caller = caller;
    this.#shared = shared;
    this.#owner = owner;
    stream.onDrain = this.#drained.bind(this);
  }

  get isBlocked(): boolean {
    return this.#blocked;
  }

  get isHolding(): boolean {
    return this.#held.length > 0;
  }

  /**
   * For each watcher with held batches, the revision after its first held batch. That is where the watcher would have been paused
   * if the stream had no backlog.
   */
  backlogStarts(): Map<Watcher, number> {
    const revisions = new Map<Watcher, number>();
    for (const held of this.#held.toReversed()) {
      if ('body' in held) continue;
      for (const watcher of held.watchers.slice(held.first)) revisions.set(watcher, held.revision + 1);
    }
    return revisions;
  }

  /** Whether events delivered by the hub are still waiting here. */
  get hasPendingEvents(): boolean {
    return this.#blocked || this.#held.length > 0;
  }

  /** @returns false if the hub must pause these watchers; the sender resumes them */
  sendBatch(watchers: readonly Watcher[], events: readonly WatchEvent[], revision: number): boolean {
    this.#sendToAll(watchers, 0, events, revision);
    if (this.#held.length === 0) return true;
    const hasRoom = (this.#backlogRoomBytes ?? 0) > 0 && this.#shared.heldEvents.hasRoomForBacklog;
    if (hasRoom && this.#paused.length === 0 && watchers[0]?.synced) return true;
    for (const watcher of watchers) this.#paused.push(watcher);
    return false;
  }

  /** Whether the hub must pause these watchers without giving them their events; the sender resumes them. */
  declines(watchers: readonly Watcher[]): boolean {
    if (!this.#blocked || !this.#shared.heldEvents.isFull) return false;
    for (const watcher of watchers) this.#paused.push(watcher);
    return true;
  }

  close(): void {
    this.#ended = true;
    for (const held of this.#held) if ('events' in held) this.#shared.heldEvents.remove(held);
    this.#held = [];
    this.#paused = [];
  }

  /**
   * Sends a control response after any held batches. Go's client reassembles fragments per stream, and loses the
   * earlier ones if another message comes between them.
   */
  sendControl(header: Uint8Array, body: Control): void {
    if (this.#held.length > 0) {
      const last = this.#held.at(-1) as HeldBatch | HeldControl;
      if ('body' in last && equalBytes(last.header, header) && isAlike(last.body, body))
        last.watchIds.push(body.watchId);
      else this.#held.push({ header, body, watchIds: [body.watchId] });
      return;
    }
    if (this.#ended || this.#stream.send([header, controlBody(body)]) || this.#blocked) return;
    this.#block();
  }

  #block(): void {
    this.#blocked = true;
    // Every request needs a response, in order, so reading pauses while the stream is blocked.
    this.#stream.pause();
  }

  #hold(batch: HeldBatch): void {
    if (this.#ended) return;
    const bytes = this.#shared.heldEvents.add(batch);
    // The rest of the batch that blocked the stream is not a part of the backlog.
    if (this.#backlogRoomBytes !== undefined && batch.first === 0 && batch.from === 0)
      this.#backlogRoomBytes -= bytes;
    this.#held.push(batch);
  }

  /** Serves the watchers from `first` on. If the stream blocks, the batch is held for the rest. */
  #sendToAll(
    watchers: readonly Watcher[],
    first: number,
    events: readonly WatchEvent[],
    revision: number,
  ): void {
    let at = first;
    while (at < watchers.length && !this.#blocked) {
      const run = this.#runOf(watchers, at, events, revision);
      if (run > 1) this.#sendRun(watchers, at, run, events, revision);
      else this.#sendEvents((watchers[at] as Watcher).data as StreamWatcher, events, revision);
      at += run;
    }
    if (at < watchers.length) this.#hold({ watchers, first: at, events, revision, from: 0 });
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
    const idFields: string[] = [];
    for (let at = from; at < from + count; at++) {
      const state = (watchers[at] as Watcher).data as StreamWatcher;
      state.progressDue = false;
      state.resumeRevision = (events[events.length - 1] as WatchEvent).modRevision;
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
      for (const watchId of held.watchIds) this.sendControl(held.header, { ...held.body, watchId });
      return;
    }
    const { watchers, first, events, revision, from } = held;
    this.#shared.heldEvents.remove(held);
    if (from > 0)
      this.#sendFragments((watchers[first] as Watcher).data as StreamWatcher, events, revision, from);
    else this.#sendToAll(watchers, first, events, revision);
  }

  #sendEvents(state: StreamWatcher, events: readonly WatchEvent[], revision: number): void {
    if (this.#ended) return;
    const header = this.#context.headers.field(revision);
    const { prevKv } = state.watcher as Watcher;
    state.progressDue = false;
    state.resumeRevision = (events[events.length - 1] as WatchEvent).modRevision;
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
    this.#countSent(state, messageLength(parts));
    const isOpen = this.#shared.parts.send(
      this.#stream,
      [header, keyFromLatin1(state.idField), ...parts],
      prevKv,
    );
    if (!isOpen && !this.#blocked) this.#block();
  }

  /** The encoded events, or undefined if the stream has ended. As in etcd, an oversized message ends it. */
  #partsOf(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] | undefined {
    if (this.#ended) return undefined;
    try {
      return this.#shared.parts.getParts(events, withPrev);
    } catch (thrown) {
      this.#owner.abort(refusalOf(thrown));
      return undefined;
    }
  }

  /** Sends the events from `start` on as fragments. If the stream blocks, the rest are held. */
  #sendFragments(state: StreamWatcher, events: readonly WatchEvent[], revision: number, start: number): void {
    const header = this.#context.headers.field(revision);
    const { prevKv } = state.watcher as Watcher;
    const maxBytes = this.#fragmentBytes() - header.length - state.idField.length - fragmentTrue.length;
    const idField = keyFromLatin1(state.idField);
    for (let from = start; from < events.length && !this.#ended;) {
      let to = from + 1;
      let size = eventFieldSize(events[from] as WatchEvent, prevKv);
      while (to < events.length) {
        size += eventFieldSize(events[to] as WatchEvent, prevKv);
        if (size >= maxBytes) break;
        to++;
      }
      const parts = this.#shared.parts.getPieces(events.slice(from, to), prevKv);
      const last = to === events.length;
      this.#countSent(state, messageLength(parts));
      const open = this.#stream.send([header, idField, ...(last ? [] : [fragmentTrue]), ...parts]);
      from = to;
      if (open) continue;
      this.#block();
      if (last) return;
      coverageMark('a blocked stream holds fragments');
      this.#hold({ watchers: [state.watcher as Watcher], first: 0, events, revision, from });
      return;
    }
  }

  #countSent(state: StreamWatcher, bytes: number): void {
    if (bytes >= largeWatchBatchBytes) this.#backlogRoomBytes ??= watchBacklogBytes;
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
    const { budget } = this.#shared;
    if (this.#held.length === 0 || budget.admits()) return void this.#unblock();
    coverageMark('a drained stream sends its held events in a later turn');
    budget.wait(() => this.#unblock());
  }

  #unblock(): void {
    if (!this.#blocked || this.#ended) return;
    this.#blocked = false;
    const { watchHub } = this.#context.member.kv;
    const held = this.#held;
    this.#held = [];
    let sent = 0;
    while (sent < held.length && !this.#blocked) this.#sendHeld(held[sent++] as HeldBatch | HeldControl);
    // Append the unsent entries after any remainder that the last batch has just queued.
    this.#held = this.#held.concat(held.slice(sent));
    if (this.#ended) this.close();
    if (this.#held.length > 0) return;
    this.#backlogRoomBytes =
      this.#blocked && this.#backlogRoomBytes !== undefined ? watchBacklogBytes : undefined;
    const paused = this.#paused;
    this.#paused = [];
    for (const watcher of paused) watchHub.resume(watcher);
    this.#owner.resume();
  }
}
