/**
 * A stream that the client has left, because its member is unhealthy or in a planned move. The next member may have compacted past
 * a watch, whereas this stream delivers every event, at the latest when its member recovers. So it stays open until each watch
 * has caught up or advanced on another one, and takes back those that cannot resume there.
 */
import { systemClock, type Timer } from '@quorate/base';
import type { WatchResponse } from '@quorate/proto';
import { COMPACTED_WATCH_WAIT_MS, MAX_WATCH_BUFFER_BYTES } from '../common/limits.ts';
import type { Watch } from './watch.ts';
import { recordProgress, setStale } from './watch-responses.ts';
import type { WatchStream } from './watch-stream.ts';

export interface Hub {
  deliver(watch: Watch, response: WatchResponse): void;
  /** Creates the watch on the hub's present stream. */
  resume(watch: Watch): void;
}

/** A watch that is back stays until it has advanced, or until this stream ends. */
export type Stay = 'advance' | 'end';

interface Place {
  /** The hub that runs the watch. */
  hub: Hub;
  /** The revision at which the watch has last tried to resume elsewhere. */
  readonly nextRevision: number;
  /** The responses that have arrived for it here since then. Undefined once it is back. */
  missed: WatchResponse[] | undefined;
  missedBytes: number;
  until?: Stay;
}

export class FormerStream {
  readonly #stream: WatchStream;
  readonly #places = new Map<Watch, Place>();
  /** The watches that the application has requested progress for. */
  readonly #awaitProgress = new WeakSet<Watch>();
  readonly #timer: Timer;
  /** Whether a progress request has been sent since the last response and the last tick. */
  #isPolling = false;

  constructor(stream: WatchStream, hub: Hub) {
    this.#stream = stream;
    for (const watch of stream.byId.values()) this.#depart(watch, hub);
    stream.call.onMessage = (message) => this.#onResponse(stream.receive(message), message.length);
    stream.call.onEnd = () => this.close();
    stream.onTick = () => {
      // Go etcd ignores a request while a watch is catching up.
      this.#isPolling = false;
      this.#review();
      this.#pollProgress();
    };
    this.#timer = systemClock.setTimer(COMPACTED_WATCH_WAIT_MS, () => this.close());
    // Without progress, an idle watch would never advance here.
    void stream.checkVersion().then((isOrdered) => isOrdered || this.close());
  }

  /** Whether the watch gets its events from this stream. */
  serves(watch: Watch): boolean {
    return this.#places.has(watch) && this.#places.get(watch)?.missed === undefined;
  }

  /** Whether the watch has left this stream, and can continue on it without a gap or a repeated event. */
  canTakeBack(watch: Watch): boolean {
    return this.#places.get(watch)?.nextRevision === watch.nextRevision && !this.serves(watch);
  }

  takeBack(watch: Watch, until: Stay): void {
    const place = this.#places.get(watch) as Place;
    const { missed = [] } = place;
    place.missed = undefined;
    place.until = until;
    setStale(watch, true);
    for (const response of missed) if (this.serves(watch)) place.hub.deliver(watch, response);
    // An idle watch may lag by a progress interval, and the member's own revision may not be compacted yet.
    this.#pollProgress();
  }

  /** The watch keeps its place when it moves to another hub. */
  handOver(watch: Watch, hub: Hub): void {
    const place = this.#places.get(watch);
    if (place !== undefined) place.hub = hub;
  }

  /** The watch receives the next progress response while it is back. */
  requestProgress(watch: Watch): void {
    this.#awaitProgress.add(watch);
    if (this.serves(watch)) this.#pollProgress();
  }

  /** Ends the watch's place for good. The stream ends with the last one. */
  release(watch: Watch): void {
    if (this.#places.delete(watch) && this.#places.size === 0) this.close();
  }

  /** The watches that are back resume elsewhere for good. */
  close(): void {
    const returned = [...this.#places].filter(([watch]) => this.serves(watch));
    this.#places.clear();
    this.#stream.byId.clear();
    this.#timer.cancel();
    this.#stream.close();
    for (const [watch, { hub }] of returned) hub.resume(watch);
  }

  #depart(watch: Watch, hub: Hub): void {
    this.#places.set(watch, { hub, nextRevision: watch.nextRevision, missed: [], missedBytes: 0 });
  }

  #onResponse(response: WatchResponse, bytes: number): void {
    if (response.created) return;
    const watch = this.#stream.byId.get(response.watchId);
    if (watch === undefined) {
      if (response.watchId === -1 && this.#stream.hasOrderedProgress) this.#onProgress(response);
      return;
    }
    const place = this.#places.get(watch);
    if (place === undefined) return;
    if (place.missed === undefined) place.hub.deliver(watch, response);
    else if (place.missedBytes > MAX_WATCH_BUFFER_BYTES) this.release(watch);
    else {
      place.missed.push(response);
      place.missedBytes += bytes;
    }
  }

  #onProgress(response: WatchResponse): void {
    this.#isPolling = false;
    for (const [watch, { hub }] of this.#places) {
      if (!this.serves(watch)) continue;
      if (this.#awaitProgress.delete(watch)) hub.deliver(watch, response);
      else recordProgress(watch, response);
    }
    this.#review();
  }

  /** A watch that has advanced elsewhere needs no place here, and one that has advanced here tries the other members again. */
  #review(): void {
    for (const [watch, { hub, nextRevision, until }] of this.#places) {
      if (watch.nextRevision === nextRevision || until === 'end') continue;
      if (!this.serves(watch)) this.release(watch);
      else {
        this.#depart(watch, hub);
        hub.resume(watch);
      }
    }
  }

  /** One request at a time, because each response costs a pass over all watches. */
  #pollProgress(): void {
    if (this.#isPolling || this.#places.size === 0 || !this.#stream.hasOrderedProgress) return;
    this.#isPolling = true;
    this.#stream.sendProgressRequest();
  }
}
