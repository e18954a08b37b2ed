// One watcher of the hub: what it watches, its state, and how far it has got.
import { latin1Key } from '@quorate/base';
import { EventType, type WatchEvent, type Watcher, type WatchQuery, type WatchSink } from './types.ts';
import type { Watching } from './watcher-set.ts';

const PREV_KV = 1;
const NO_PUT = 2;
const NO_DELETE = 4;

interface Hub {
  readonly nextDelivery: number;
}

export const WatchState = { synced: 0, unsynced: 1, paused: 2, ended: 3 } as const;
export type WatchState = (typeof WatchState)[keyof typeof WatchState];

export class HubWatcher implements Watcher, Watching {
  watchedKey: string;
  watchedEnd: string | undefined | null;
  private readonly options: number;
  readonly createdRevision: number;
  readonly sink: WatchSink;
  data: unknown = undefined;
  groupIndex = 0;
  state: WatchState = WatchState.unsynced;
  /** First revision not yet given to the sink (of a synced watcher: as of its last event). */
  next: number;
  readonly hub: Hub;

  constructor(query: WatchQuery, sink: WatchSink, hub: Hub, revision: number) {
    const end = query.rangeEnd;
    this.watchedKey = latin1Key(query.key);
    this.watchedEnd = end.length === 0 ? null : end.length === 1 && end[0] === 0 ? undefined : latin1Key(end);
    this.options =
      (query.prevKv ? PREV_KV : 0) | (query.noPut ? NO_PUT : 0) | (query.noDelete ? NO_DELETE : 0);
    this.sink = sink;
    this.hub = hub;
    this.createdRevision = revision;
    this.next = query.startRevision > 0 ? query.startRevision : revision + 1;
  }

  get prevKv(): boolean {
    return (this.options & PREV_KV) !== 0;
  }
  get filters(): number {
    return this.options & (NO_PUT | NO_DELETE);
  }
  get nextRevision(): number {
    return this.state === WatchState.synced ? Math.max(this.next, this.hub.nextDelivery) : this.next;
  }
  get synced(): boolean {
    return this.state === WatchState.synced;
  }
  get cancelled(): boolean {
    return this.state === WatchState.ended;
  }

  get open(): boolean {
    return this.state === WatchState.synced || this.state === WatchState.unsynced;
  }

  wants(event: WatchEvent): boolean {
    if (event.modRevision < this.next) return false;
    return (this.options & (event.type === EventType.put ? NO_PUT : NO_DELETE)) === 0;
  }

  /** Whether this event and all later ones pass the watcher's filters. */
  wantsAllFrom(event: WatchEvent): boolean {
    return event.modRevision >= this.next && this.filters === 0;
  }
}
