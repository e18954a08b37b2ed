// The responses of one Watch stream: their order, their fragments and backpressure. Its memory does not grow with a slow client.
//
// A blocked stream holds at most one more batch per watcher, by reference to the shared events, and tells the hub to
// pause those watchers. They catch up from history once the stream has drained.
import { type EtcdError, keyFromLatin1 } from '@quorate/base';
import { countEvents, eventFieldSize, type WatchEvent, type Watcher } from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import type { Caller } from '../../dispatch/caller.ts';
import type { V3Context } from '../context.ts';
import { requestOverheadBytes } from '../limits.ts';
import { refusalOf } from '../mvcc-errors.ts';
import { type EventsPartCache, layOutEvents, takeAtLeast } from './encoded-events.ts';
import { RepeatedMessage } from './repeated-message.ts';
import type { StreamWatcher } from './stream-watcher.ts';

/** What the sender needs of its stream. */
interface SenderOwner {
  abort(error: EtcdError): void;
  /** Everything that was held has been sent, so requests may be read again. */
  resume(): void;
}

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

export class WatchSender {
  readonly #context: V3Context<'kv'>;
  readonly #stream: ServerStream;
  readonly #caller: Caller;
  readonly #parts: EventsPartCache;
  readonly #owner: SenderOwner;
  /** In send order. The stream is blocked while this is not empty. */
  #held: (HeldBatch | HeldControl)[] = [];
  /** Watchers that the hub was told to pause. */
  #paused: Watcher[] = [];
  #blocked = false;
  #ended = false;

  constructor(
    context: V3Context<'kv'>,
    stream: ServerStream,
    caller: Caller,
    parts: EventsPartCache,
    owner: SenderOwner,
  ) {
    this.#context = context;
    this.#stream = stream;
    this.#caller = caller;
    this.#parts = parts;
    this.#owner = owner;
    stream.onDrain = () => this.#drained();
  }

  get isBlocked(): boolean {
    return this.#blocked;
  }

  /** Whether events delivered by the hub are still waiting here. */
  get hasPendingEvents(): boolean {
    return this.#blocked || this.#held.length > 0;
  }

  /** @returns false if the hub must pause these watchers; the sender resumes them */
  sendBatch(watchers: readonly Watcher[], events: readonly WatchEvent[], revision: number): boolean {
    if (this.#sendToAll(watchers, events, revision)) return true;
    for (const watcher of watchers) this.#paused.push(watcher);
    return false;
  }

  close(): void {
    this.#ended = true;
    this.#held = [];
    this.#paused = [];
  }

  /**
   * Sends a control response after any held batches. Go's client reassembles fragments per stream, and loses the
   * earlier ones if another message comes between them.
   */
  sendControl(header: Uint8Array, body: Uint8Array): void {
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
      this.sendControl(held.header, held.body);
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
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    this.#countSent(state, bytes);
    const isOpen = this.#parts.send(this.#stream, [header, keyFromLatin1(state.idField), ...parts], prevKv);
    if (!isOpen && !this.#blocked) this.#block();
  }

  /** The encoded events, or undefined if the stream has ended. As in etcd, an oversized message ends it. */
  #partsOf(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] | undefined {
    if (this.#ended) return undefined;
    try {
      return this.#parts.getParts(events, withPrev);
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
      const open = this.#stream.send(last ? [header, idField, part] : [header, idField, fragmentTrue, part]);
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
    this.#owner.resume();
  }
}
