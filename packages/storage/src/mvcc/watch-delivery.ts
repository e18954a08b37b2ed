// Hands the events of watcher groups to their sinks, and yields when a turn's budget is spent. A sink gets whole revisions.
import { type Clock, TurnBudget } from '@quorate/base';
import { EventBatch } from './event-batch.ts';
import { keepEvents } from './events.ts';
import type { HubWatcher } from './hub-watcher.ts';
import { countEvents, listOf } from './large-revision.ts';
import type { WatchEvent, WatchSink } from './types.ts';
import type { WatcherGroup } from './watcher-set.ts';

interface Receivers {
  /** Whether the watcher still takes part in the delivery. That may change during any call of a sink, and between turns. */
  includes(watcher: HubWatcher): boolean;
  pause(watchers: readonly HubWatcher[]): void;
}

export class WatchDelivery {
  eventsSent = 0;
  readonly budget: TurnBudget;
  readonly #receivers: Receivers;
  #lastSink: WatchSink | undefined;

  constructor(clock: Clock, receivers: Receivers) {
    this.budget = new TurnBudget(clock, 'committed');
    this.#receivers = receivers;
  }

  /** Delivers what the groups have gathered, which is complete up to the revision `through`. They may gather more meanwhile. */
  *toGroups(groups: readonly WatcherGroup<HubWatcher>[], through: number): Generator<void, void> {
    for (const group of groups) {
      group.delivering = group.gathered;
      group.gathered = [];
    }
    // A delivery of one batch to one sink never yields, so a single watcher can always reach the store's revision.
    let calls = 0;
    for (const group of groups) {
      const events = group.delivering as WatchEvent[];
      for (let from = 0; from < events.length;) {
        const batch = new EventBatch(events, from, through);
        from += batch.events.length;
        for (const watchers of group.lists()) {
          // Consecutive calls of one sink share a write to its socket, so they count as one step.
          if (
            calls++ > 0 &&
            (watchers[0]?.sink === this.#lastSink ? this.budget.isSpent : !this.budget.admits())
          )
            yield;
          this.#toSink(watchers, batch);
        }
      }
      group.delivering = undefined;
    }
    this.#lastSink = undefined;
  }

  /** Gives the group's watchers of one sink all their pending events now. `toGroups` then finds nothing left for them. */
  flush(group: WatcherGroup<HubWatcher>, sink: WatchSink, through: number): void {
    const events = (group.delivering ?? []).concat(group.gathered);
    const watchers = [...(group.listOf(sink) ?? [])];
    keepEvents(events);
    for (let from = 0; from < events.length;) {
      const batch = new EventBatch(events, from, through);
      from += batch.events.length;
      this.#toSink(watchers, batch);
    }
    for (const watcher of watchers)
      if (this.#receivers.includes(watcher)) watcher.next = Math.max(watcher.next, through + 1);
  }

  #toSink(watchers: readonly HubWatcher[], batch: EventBatch): void {
    this.#lastSink = watchers[0]?.sink;
    // Copy the list first: a sink call may cancel or pause watchers, which modifies it.
    const unfiltered: HubWatcher[] = [];
    let others: Map<readonly WatchEvent[], HubWatcher[]> | undefined;
    for (const watcher of watchers) {
      if (!this.#receivers.includes(watcher)) continue;
      const wanted = batch.wantedBy(watcher);
      if (wanted === batch.events) unfiltered.push(watcher);
      else if (wanted.length > 0) {
        others ??= new Map();
        listOf(others, wanted).push(watcher);
      }
    }
    this.#hand(unfiltered, batch.events, batch.through);
    if (others === undefined) return;
    for (const [wanted, alike] of others) {
      const due = alike.filter((one) => this.#receivers.includes(one) && one.wants(wanted[0] as WatchEvent));
      this.#hand(due, wanted, batch.through);
    }
  }

  #hand(watchers: readonly HubWatcher[], events: readonly WatchEvent[], through: number): void {
    if (watchers.length === 0) return;
    const { sink } = watchers[0] as HubWatcher;
    if (sink.declines?.(watchers) === true) {
      for (const watcher of watchers) watcher.next = (events[0] as WatchEvent).modRevision;
      this.#receivers.pause(watchers);
      return;
    }
    for (const watcher of watchers) watcher.next = through + 1;
    this.eventsSent += watchers.length * countEvents(events);
    if (sink.borrowsEvents !== true) keepEvents(events);
    if (sink.events(watchers, events, through)) return;
    keepEvents(events);
    this.#receivers.pause(watchers);
  }
}
