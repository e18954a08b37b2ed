// Tracks watchers by path, and notifies them of each change as it is applied. A watcher that cannot keep up is ended, so that its
// buffer stays bounded.

import { countRefusal, StringMap } from '@quorate/base';
import { V2Error, V2ErrorCode } from './errors.ts';
import type { V2Event } from './event.ts';
import { EventHistory } from './event-history.ts';
import { eventHistoryChars, watcherBufferCapacity } from './limits.ts';
import type { TreeNode } from './node.ts';
import { isHiddenBelow } from './path.ts';

/**
 * A watch. Events wait in a buffer of 100; `onReady` is called when an event comes into an empty buffer and when
 * the watch ends. A one-shot watch gets one event and then is `ended`.
 */
export class V2Watcher {
  /** Watched path, clean. */
  readonly key: string;
  readonly recursive: boolean;
  readonly stream: boolean;
  /** First index of interest. */
  readonly sinceIndex: number;
  /** Store index when the watch began: the `X-Etcd-Index` header. */
  readonly startIndex: number;
  /** Called from within the store's write; must not call back into the store. */
  onReady: (() => void) | undefined = undefined;
  /** Set by an owner that has deferred taking events. It is called just before the buffered events would end the watch. */
  onUrgent: (() => void) | undefined = undefined;
  /** The error that ended the watch, if there was one. */
  error: V2Error | undefined = undefined;
  #ended = false;
  /** The buffer length that triggers `onUrgent`. It varies between watchers, so that one write does not trigger all of them. */
  readonly #urgentEvents: number;
  #buffer: V2Event[] = [];
  readonly #detach: (watcher: V2Watcher) => void;
  /** The hub's set of watchers with buffered events. This watcher is in it while its buffer is not empty. */
  readonly #lagging: Set<V2Watcher> | undefined;

  constructor(
    key: string,
    recursive: boolean,
    stream: boolean,
    sinceIndex: number,
    startIndex: number,
    detach: (watcher: V2Watcher) => void,
    lagging?: Set<V2Watcher>,
    ordinal = 0,
  ) {
    this.#urgentEvents = watcherBufferCapacity - (ordinal % (watcherBufferCapacity / 2));
    this.key = key;
    this.recursive = recursive;
    this.stream = stream;
    this.sinceIndex = sinceIndex;
    this.startIndex = startIndex;
    this.#detach = detach;
    this.#lagging = lagging;
  }

  /** No event will come after those in the buffer. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Events waiting. */
  get buffered(): number {
    return this.#buffer.length;
  }

  /** The next event, oldest first; `undefined` when none waits. */
  take(): V2Event | undefined {
    const event = this.#buffer.shift();
    if (event === undefined) return undefined;
    if (this.#buffer.length === 0) this.#lagging?.delete(this);
    return event;
  }

  /** Cancels the watch and drops the buffered events. `onReady` is not called again. */
  remove(): void {
    this.onReady = undefined;
    this.onUrgent = undefined;
    this.#buffer = [];
    this.#lagging?.delete(this);
    this.end(undefined);
  }

  /** @internal If an event up to `index` still waits, drops the buffer and ends the watch with error 401. */
  evictUpTo(index: number, storeIndex: number): void {
    if ((this.#buffer[0]?.node.modifiedIndex ?? 0) <= index) this.onUrgent?.();
    const oldest = this.#buffer[0]?.node.modifiedIndex;
    if (oldest === undefined || oldest > index) return;
    countRefusal('v2-events');
    this.#buffer = [];
    this.#lagging?.delete(this);
    this.error = new V2Error(
      V2ErrorCode.eventIndexCleared,
      `the watcher is too slow; events from index ${oldest} were dropped`,
      storeIndex,
    );
    this.end(this.error);
  }

  /** @internal Ends the watch, events in the buffer can still be taken. */
  end(error: V2Error | undefined): void {
    if (this.#ended) return;
    this.#ended = true;
    this.error = error;
    this.#detach(this);
    this.onReady?.();
  }

  /** @internal Puts an event in the buffer; one too many ends the watch instead. */
  push(event: V2Event): void {
    if (this.buffered >= this.#urgentEvents) this.onUrgent?.();
    if (this.#ended) return;
    if (this.buffered >= watcherBufferCapacity) {
      countRefusal('v2-events');
      this.end(undefined);
      return;
    }
    this.replay(event);
  }

  /** @internal As push, without the bound: for events of the history, of which there are at most 1000. */
  replay(event: V2Event): void {
    this.#buffer.push(event);
    if (!this.stream) this.end(undefined);
    else if (this.buffered === 1) this.onReady?.();
    if (this.buffered > 0) this.#lagging?.add(this);
  }
}

/** All watchers and the history they may start in. */
export class WatcherHub {
  history: EventHistory;
  readonly #byPath = new StringMap<Set<V2Watcher>>();
  #count = 0;
  readonly #detach = (watcher: V2Watcher): void => this.#remove(watcher);

  readonly #historyBytes: number;
  readonly #lagging = new Set<V2Watcher>();
  /** The index at which lagging watchers were last checked, and the total size of the events since then. */
  #checkedIndex = 0;
  #uncheckedBytes = 0;

  constructor(historyBytes: number = eventHistoryChars) {
    this.#historyBytes = historyBytes;
    this.history = new EventHistory(undefined, historyBytes);
  }

  clearHistory(): void {
    this.history = new EventHistory(undefined, this.#historyBytes);
  }

  /** Watchers waiting. */
  get count(): number {
    return this.#count;
  }

  /** A watch on a clean path from `sinceIndex` (at least 1) on. */
  watch(
    key: string,
    recursive: boolean,
    stream: boolean,
    sinceIndex: number,
    storeIndex: number,
  ): V2Watcher | V2Error {
    let found = this.history.scan(key, recursive, sinceIndex, storeIndex);
    if (found instanceof V2Error) return found;
    const watcher = new V2Watcher(
      key,
      recursive,
      stream,
      sinceIndex,
      storeIndex,
      this.#detach,
      this.#lagging,
      this.#count,
    );
    while (found !== undefined) {
      watcher.replay(found);
      if (!stream) return watcher;
      const next = this.history.scan(key, recursive, found.node.modifiedIndex + 1, storeIndex);
      if (next instanceof V2Error) return next;
      found = next;
    }
    let sharers = this.#byPath.get(key);
    if (sharers === undefined) {
      sharers = new Set();
      this.#byPath.set(key, sharers);
    }
    sharers.add(watcher);
    this.#count++;
    return watcher;
  }

  /** Adds an event to the history without notifying watchers, as a refresh requires. */
  record(event: V2Event): void {
    this.#uncheckedBytes += this.history.add(event);
    if (this.#uncheckedBytes <= this.#historyBytes) return;
    // End the watchers that still buffer events from before the last check. All buffers share the same events, so limiting the
    // events' age limits the memory of all buffers together.
    for (const watcher of this.#lagging) watcher.evictUpTo(this.#checkedIndex, event.etcdIndex);
    this.#checkedIndex = event.etcdIndex;
    this.#uncheckedBytes = 0;
  }

  /** Remembers an event and tells the watchers on its path and on the directories above it. */
  notify(event: V2Event): void {
    this.record(event);
    if (this.#count === 0) return;
    const key = event.node.key;
    this.notifyAt(event, '/', false);
    for (let slash = key.indexOf('/', 1); slash !== -1; slash = key.indexOf('/', slash + 1)) {
      this.notifyAt(event, key.slice(0, slash), false);
    }
    if (key !== '/') this.notifyAt(event, key, false);
  }

  /** Tells the watchers on the nodes below a deleted directory. Walks the subtree or the watched paths, whichever is smaller. */
  notifyBelow(event: V2Event, dir: TreeNode, exists: (path: string) => boolean): void {
    const nodes = [dir];
    for (const { children } of nodes) {
      if (children === undefined) continue;
      if (nodes.length + children.size > this.#byPath.size) {
        const prefix = `${dir.path}/`;
        for (const path of this.#byPath.keys())
          if (path.startsWith(prefix) && exists(path)) this.notifyAt(event, path, true);
        return;
      }
      for (const child of children.values()) nodes.push(child);
    }
    for (const { path } of nodes.slice(1)) this.notifyAt(event, path, true);
  }

  /** Notifies the watchers on one path. `deleted` means that the path was removed along with the event's directory. */
  notifyAt(event: V2Event, path: string, deleted: boolean): void {
    const watchers = this.#byPath.get(path);
    if (watchers === undefined) return;
    const original = event.node.key === path;
    if (!original && isHiddenBelow(path, event.node.key)) return;
    for (const watcher of watchers) {
      if (!(watcher.recursive || original || deleted)) continue;
      if (event.node.modifiedIndex >= watcher.sinceIndex) watcher.push(event);
    }
  }

  /**
   * Called when the store has been replaced. Watchers receive their events from the new history. They end with error 400 if it
   * does not reach back to `seenIndex`, the old store's index.
   */
  recover(history: EventHistory, seenIndex: number, storeIndex: number): void {
    history.limitTo(this.#historyBytes);
    this.history = history;
    const waiting: V2Watcher[] = [];
    for (const watchers of this.#byPath.values()) for (const watcher of watchers) waiting.push(watcher);
    for (const watcher of waiting) {
      let from = Math.max(watcher.sinceIndex, seenIndex + 1);
      while (!watcher.ended) {
        const found = history.scan(watcher.key, watcher.recursive, from, storeIndex);
        if (found === undefined) break;
        if (found instanceof V2Error) {
          watcher.end(new V2Error(V2ErrorCode.watcherCleared, '', storeIndex));
          break;
        }
        watcher.push(found);
        from = found.node.modifiedIndex + 1;
      }
    }
  }

  #remove(watcher: V2Watcher): void {
    const sharers = this.#byPath.get(watcher.key);
    if (sharers?.delete(watcher) !== true) return; // it was served from the history and never registered
    this.#count--;
    if (sharers.size === 0) this.#byPath.delete(watcher.key);
  }
}
