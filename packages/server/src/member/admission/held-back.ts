// Counts who waits in the fair queues and who is refused: by connection for `etcdctl top`, and by host for the metrics,
// which need no login and therefore name no user.

import type { Clock } from '@quorate/base';
import type { PeerInfo } from '@quorate/wire';
import type { Identity } from '../../state/auth/access-control.ts';
import { addressOf, hostOf, shortName, userOf } from './caller-names.ts';
import { heldBackMemoryMs, maxHeldBackConnections, maxHeldBackSeries } from './limits.ts';

export type QueueName = 'writes' | 'reads' | 'logins';

export interface QueuedCaller {
  readonly identity: Identity | undefined;
  /** One object for each connection. */
  readonly peer: PeerInfo;
  /** The position in its connection's write order that `Backlog.keepPlace` has reserved for this call. */
  place?: number | undefined;
  /** Default v3. */
  readonly api?: 'v2' | 'v3';
}

export interface HeldBackCounts {
  readonly queue: QueueName;
  /** The client's host, or `other` for all hosts beyond `maxHeldBackSeries`. */
  readonly client: string;
  /** Requests that wait now. */
  waiting: number;
  /** Requests that have had to wait, and their total wait. */
  queued: number;
  waitedMs: number;
  refused: number;
}

export interface HeldBackConnection extends HeldBackCounts {
  /** A truncated latin-1 string; empty without a login or a certificate. */
  readonly user: string;
  readonly isV2: boolean;
  readonly series: HeldBackCounts;
  lastMs: number;
}

const NO_COUNTS = { waiting: 0, queued: 0, waitedMs: 0, refused: 0 };

export class HeldBack {
  readonly #clock: Clock;
  readonly #connections = new Set<HeldBackConnection>();
  readonly #series = new Map<string, HeldBackCounts>();
  /** The latest row of each connection, with the user name that the row was created for. */
  readonly #latest: Record<QueueName, WeakMap<PeerInfo, readonly [string, HeldBackConnection]>> = {
    writes: new WeakMap(),
    reads: new WeakMap(),
    logins: new WeakMap(),
  };
  #prunedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A request starts to wait. Pass the result to `left`. */
  entered(queue: QueueName, caller: QueuedCaller, nowMs: number): HeldBackConnection {
    const row = this.#rowOf(queue, caller, nowMs);
    row.lastMs = nowMs;
    row.waiting++;
    row.queued++;
    row.series.waiting++;
    row.series.queued++;
    return row;
  }

  left(row: HeldBackConnection, waitedMs: number): void {
    row.waiting--;
    row.waitedMs += waitedMs;
    row.series.waiting--;
    row.series.waitedMs += waitedMs;
  }

  refused(row: HeldBackConnection): void {
    row.refused++;
    row.series.refused++;
  }

  /** The connections that were held back in the last minute, with their counts since they were first held back. */
  connections(): HeldBackConnection[] {
    this.#prune(this.#clock.nowMs());
    return [...this.#connections];
  }

  /** The counts for each queue and host since the member started. */
  series(): Iterable<HeldBackCounts> {
    return this.#series.values();
  }

  #rowOf(queue: QueueName, caller: QueuedCaller, nowMs: number): HeldBackConnection {
    const name = userOf(caller);
    const latest = this.#latest[queue].get(caller.peer);
    if (latest?.[0] === name && this.#connections.has(latest[1])) return latest[1];
    const isV2 = caller.api === 'v2';
    const user = shortName(name);
    const series = this.#seriesOf(queue, hostOf(caller.peer));
    const row = { queue, user, client: addressOf(caller.peer), ...NO_COUNTS, isV2, series, lastMs: nowMs };
    if (this.#connections.size >= maxHeldBackConnections && nowMs - this.#prunedMs > 1000) this.#prune(nowMs);
    if (this.#connections.size < maxHeldBackConnections) this.#connections.add(row);
    this.#latest[queue].set(caller.peer, [name, row]);
    return row;
  }

  #seriesOf(queue: QueueName, client: string): HeldBackCounts {
    const key = `${queue} ${client}`;
    let series = this.#series.get(key);
    if (series !== undefined) return series;
    if (this.#series.size >= maxHeldBackSeries && client !== 'other') return this.#seriesOf(queue, 'other');
    series = { queue, client, ...NO_COUNTS };
    this.#series.set(key, series);
    return series;
  }

  #prune(nowMs: number): void {
    this.#prunedMs = nowMs;
    for (const row of this.#connections) {
      if (row.waiting === 0 && nowMs - row.lastMs > heldBackMemoryMs) this.#connections.delete(row);
    }
  }
}
