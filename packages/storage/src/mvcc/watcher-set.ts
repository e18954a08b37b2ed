// Indexes watchers by key (a map) or by range (an interval tree). Watchers of the same keys share a group.
import { type Random, StringMap } from '@quorate/base';
import { IntervalTree } from './interval-tree.ts';
import type { WatchEvent, WatchSink } from './types.ts';

/** What a member of the set watches; `rangeEnd` null: the one key, undefined: everything from `key` on. */
export interface Watching {
  /** The watched key and range end. The set may replace them with equal strings, so that watchers share one copy. */
  watchedKey: string;
  watchedEnd: string | undefined | null;
  readonly prevKv: boolean;
  readonly sink: WatchSink;
  /** Position among the watchers of its group and sink; owned by the set. */
  groupIndex: number;
}

/** Watchers of the same keys. */
export class WatcherGroup<W extends Watching> {
  /**
   * The watchers: a list while they have one sink, as in most groups, or else a map by sink, which takes more memory than a
   * watcher.
   */
  #members: W[] | Map<WatchSink, W[]> | undefined;
  /** How many of them want previous values. */
  wantPrevious = 0;
  /** The undelivered events, in revision order. */
  gathered: WatchEvent[] = [];
  /** The events that precede `gathered`, while some of the watchers have yet to receive them. */
  delivering: WatchEvent[] | undefined = undefined;

  get isEmpty(): boolean {
    return this.#members === undefined;
  }

  /** The watchers of each sink. A list may become empty during the iteration. */
  lists(): Iterable<readonly W[]> {
    const members = this.#members;
    return Array.isArray(members) ? [members] : (members?.values() ?? []);
  }

  add(watcher: W): void {
    const members = this.#members;
    const watchers = this.listOf(watcher.sink);
    watcher.groupIndex = watchers?.length ?? 0;
    if (watchers !== undefined) {
      watcher.watchedKey = (watchers[0] as W).watchedKey;
      watcher.watchedEnd = (watchers[0] as W).watchedEnd;
      watchers.push(watcher);
    } else if (members === undefined) this.#members = [watcher];
    else {
      const bySink = Array.isArray(members) ? new Map([[(members[0] as W).sink, members]]) : members;
      this.#members = bySink.set(watcher.sink, [watcher]);
    }
    if (watcher.prevKv) this.wantPrevious++;
  }

  /** Removes in constant time, by moving the sink's last watcher into the gap. */
  remove(watcher: W): void {
    const watchers = this.listOf(watcher.sink) as W[];
    const last = watchers.pop() as W;
    if (last !== watcher) {
      watchers[watcher.groupIndex] = last;
      last.groupIndex = watcher.groupIndex;
    }
    if (watcher.prevKv) this.wantPrevious--;
    if (watchers.length > 0) return;
    if (this.#members instanceof Map && this.#members.size > 1) this.#members.delete(watcher.sink);
    else this.#members = undefined;
  }

  listOf(sink: WatchSink): W[] | undefined {
    const members = this.#members;
    if (!Array.isArray(members)) return members?.get(sink);
    return (members[0] as W).sink === sink ? members : undefined;
  }
}

export class WatcherSet<W extends Watching> {
  private readonly exact = new StringMap<WatcherGroup<W>>();
  private readonly ranges: IntervalTree<WatcherGroup<W>>;
  private count = 0;
  /** How many watchers want previous values. */
  private wantPrevious = 0;

  constructor(random: Random) {
    this.ranges = new IntervalTree(random);
  }

  get size(): number {
    return this.count;
  }

  add(watcher: W): void {
    const { watchedKey: key, watchedEnd: end } = watcher;
    let group = this.groupOf(watcher);
    if (group === undefined) {
      group = new WatcherGroup();
      if (end === null) this.exact.set(key, group);
      else this.ranges.add(key, end, group);
    }
    group.add(watcher);
    this.count++;
    if (watcher.prevKv) this.wantPrevious++;
  }

  groupOf({ watchedKey: key, watchedEnd: end }: W): WatcherGroup<W> | undefined {
    return end === null ? this.exact.get(key) : this.ranges.get(key, end);
  }

  /** Removes a watcher that is in the set. */
  remove(watcher: W): void {
    const { watchedKey: key, watchedEnd: end } = watcher;
    const group = this.groupOf(watcher) as WatcherGroup<W>;
    group.remove(watcher);
    if (group.isEmpty) {
      if (end === null) this.exact.delete(key);
      else this.ranges.remove(key, end);
    }
    this.count--;
    if (watcher.prevKv) this.wantPrevious--;
  }

  /** Whether a watcher of the key, or without one any watcher, wants previous values. */
  wantsPrevious(key?: string): boolean {
    if (key === undefined || this.wantPrevious === 0) return this.wantPrevious > 0;
    let wants = false;
    this.visit(key, (group) => {
      wants ||= group.wantPrevious > 0;
    });
    return wants;
  }

  /** Calls `visit` with every group of watchers that watches the key. */
  visit(key: string, visit: (group: WatcherGroup<W>) => void): void {
    const group = this.exact.get(key);
    if (group !== undefined) visit(group);
    if (this.ranges.size > 0) this.ranges.visit(key, visit);
  }
}
