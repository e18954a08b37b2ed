// A watch over HTTP. Sends the headers immediately, then one JSON line per event, with backpressure.

import { coverageMark, type EtcdError, TurnBudget } from '@quorate/base';
import { eventJson, type V2Error, type V2Event, type V2Watcher } from '@quorate/v2store';
import type { OpenWatcher, WatcherSource } from '../dispatch/activity/recorder.ts';
import type { V2Call, V2Response } from '../dispatch/v2-call.ts';
import { keysNamespace } from './key-request.ts';
import { maxCachedLineBytes, transferPieceBytes } from './limits.ts';
import type { V2Needs } from './needs.ts';
import { keyErrorJson, keyErrorOf } from './respond.ts';
import { PacedWriter, type Transfers } from './transfers.ts';

type Line = string | Uint8Array;

/** What the watches of a member share: a time budget, and the JSON of recent events. */
class Delivery {
  readonly budget: TurnBudget;
  #lastEvent: V2Event | undefined;
  #lastLine: Line = '';
  /**
   * The lines of events for watchers with a backlog. Other watchers all get the same event one after another, so `#lastLine` is
   * enough for them.
   */
  #backlog = new WeakMap<V2Event, Line>();
  #backlogBytes = 0;

  constructor(needs: V2Needs) {
    this.budget = new TurnBudget(needs.clock);
  }

  lineOf(event: V2Event, isBacklog: boolean): Line {
    if (event === this.#lastEvent && !isBacklog) return this.#lastLine;
    const known = this.#backlog.get(event);
    if (known !== undefined) return known;
    if (event !== this.#lastEvent) {
      const text = `${eventJson(event, keysNamespace.length)}\n`;
      this.#lastLine = text.length > transferPieceBytes ? Buffer.from(text) : text;
      this.#lastEvent = event;
    }
    if (isBacklog) this.#remember(event, this.#lastLine);
    return this.#lastLine;
  }

  #remember(event: V2Event, line: Line): void {
    if (this.#backlogBytes > maxCachedLineBytes) {
      this.#backlog = new WeakMap();
      this.#backlogBytes = 0;
    }
    this.#backlog.set(event, line);
    this.#backlogBytes += line.length;
  }
}

const deliveries = new WeakMap<V2Needs, Delivery>();

/** Returns an error if the client may no longer read the watched key, or its password has changed. */
type Recheck = () => EtcdError | undefined;

/** Streams the watcher's events until it ends or the client disconnects. */
export function serveWatch(
  needs: V2Needs,
  transfers: Transfers,
  clusterId: string,
  call: V2Call,
  watcher: V2Watcher,
  recheck: Recheck,
): void {
  const { response } = call;
  response.writeHead(200, {
    'Content-Type': 'application/json',
    'X-Etcd-Cluster-Id': clusterId,
    'X-Etcd-Index': watcher.startIndex,
    'X-Raft-Index': needs.committedIndex(),
    'X-Raft-Term': needs.term(),
  });
  response.flushHeaders();
  const delivery = deliveries.get(needs) ?? new Delivery(needs);
  deliveries.set(needs, delivery);
  new WatchResponse(delivery, transfers, call, watcher, recheck, needs.activity?.watcherSources).begin();
}

/** Completes the responses of all v2 watches, after which their clients ask again on the same connections. */
export function endWatches(sources: Iterable<WatcherSource>): void {
  for (const source of sources) if (source instanceof WatchResponse) source.complete();
}

/** Moves events from a watcher to a client at the client's pace. */
class WatchResponse implements WatcherSource {
  readonly #delivery: Delivery;
  readonly #call: V2Call;
  readonly #registry: Set<WatcherSource> | undefined;
  readonly #response: V2Response;
  readonly #watcher: V2Watcher;
  readonly #recheck: Recheck;
  readonly #writer: PacedWriter;
  #blocked = false;
  #finished = false;
  #isQueued = false;

  constructor(
    delivery: Delivery,
    transfers: Transfers,
    call: V2Call,
    watcher: V2Watcher,
    recheck: Recheck,
    registry: Set<WatcherSource> | undefined,
  ) {
    const { response } = call;
    this.#delivery = delivery;
    this.#call = call;
    this.#registry = registry;
    this.#recheck = recheck;
    this.#response = response;
    this.#watcher = watcher;
    this.#writer = new PacedWriter(transfers, response, () => {
      this.#blocked = false;
      this.#pumpInTurn();
    });
  }

  openWatchers(): OpenWatcher[] {
    const caller = this.#call;
    return [
      { api: 'v2', caller, key: '/', ...caller.keyRange, lag: this.#watcher.buffered, bufferedBytes: 0 },
    ];
  }

  begin(): void {
    this.#registry?.add(this);
    // The client may have left while its password was verified.
    if (this.#response.destroyed) this.#finish();
    this.#response.on('close', () => this.#finish());
    this.#watcher.onReady = () => this.#pumpInTurn();
    if (this.#watcher.buffered > 0) this.#pumpInTurn();
    else this.#pump();
  }

  complete(): void {
    this.#pump();
    if (!this.#finished) this.end(undefined);
  }

  #pumpInTurn(): void {
    const { budget } = this.#delivery;
    if (this.#isQueued || this.#blocked) return;
    if (budget.admits()) return void this.#pump();
    this.#isQueued = true;
    this.#watcher.onUrgent = () => this.#pump();
    budget.wait(() => {
      coverageMark('a v2 watch sends its events in a later turn');
      this.#isQueued = false;
      this.#watcher.onUrgent = undefined;
      this.#pump();
    });
  }

  #pump(): void {
    while (!this.#blocked && !this.#finished) {
      const event = this.#watcher.take();
      if (event === undefined) break;
      const denial = this.#recheck();
      if (denial !== undefined) this.#deny(denial);
      else if (!this.#writer.write(this.#delivery.lineOf(event, this.#watcher.buffered > 0)))
        this.#blocked = true;
    }
    if (this.#finished || this.#blocked || !this.#watcher.ended || this.#watcher.buffered > 0) return;
    this.end(this.#watcher.error);
  }

  /**
   * The status 200 has been sent. Clients take any body of a long poll for an event, and Go's panics on an error there. After an
   * empty body they ask again, and then get the event or the status 401.
   */
  #deny(denial: EtcdError): void {
    this.end(this.#call.keyRequest?.stream === true ? keyErrorOf(denial) : undefined);
  }

  end(error: V2Error | undefined): void {
    this.#finish();
    if (error === undefined) this.#response.end();
    else this.#response.end(`${keyErrorJson(error, keysNamespace)}\n`);
  }

  #finish(): void {
    this.#finished = true;
    this.#registry?.delete(this);
    this.#watcher.remove();
  }
}
