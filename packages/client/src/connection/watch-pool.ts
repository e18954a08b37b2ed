/**
 * The watch streams of a client. A stream keeps the token it was opened with, so it rejects new watches once that token expires.
 * Those watches move to a new stream. Running watches stay on the old one, because an idle watch might have to resume at a
 * compacted revision.
 */
import { type MessageInit, WatchCreateRequest } from '@quorate/proto';
import type { Caller } from './caller.ts';
import type { Move } from './connection.ts';
import { Watch, type WatchOptions } from './watch.ts';
import { type Handover, WatchHub } from './watch-hub.ts';

export class WatchPool {
  readonly #createHub: () => WatchHub;
  /** Never empty. The first one takes new watches. */
  #hubs: [WatchHub, ...WatchHub[]];

  constructor(caller: Caller, { requireLeader }: { readonly requireLeader: boolean }) {
    this.#createHub = () =>
      new WatchHub(caller, {
        requireLeader,
        onStaleToken: (watch, hub, handover) => this.#move(watch, hub, handover),
      });
    this.#hubs = [this.#createHub()];
  }

  watch(request: MessageInit<WatchCreateRequest>, options: WatchOptions): Watch {
    const watch = new Watch(this, { ...WatchCreateRequest.from(request), watchId: 0 }, options);
    this.#hubs[0].add(watch);
    return watch;
  }

  cancel(watch: Watch): void {
    for (const hub of this.#hubs) hub.cancel(watch);
  }

  requestProgress(): void {
    for (const hub of this.#hubs) hub.requestProgress();
  }

  follow(move: Move): void {
    for (const hub of this.#hubs) hub.follow(move);
  }

  close(): void {
    for (const hub of this.#hubs) hub.close();
  }

  #move(watch: Watch, from: WatchHub, handover: Handover): void {
    if (from === this.#hubs[0]) this.#hubs = [this.#createHub(), ...this.#hubs.filter((hub) => !hub.isEmpty)];
    this.#hubs[0].add(watch, handover);
  }
}
