// Keeps the last minute of requests for `etcdctl top`: sums by prefix, user, client and method, and the slowest ones.
// A request that is not in the sample costs a clock read and a few comparisons.

import type { Clock, Random } from '@quorate/base';
import type { PeerInfo } from '@quorate/wire';
import { addressOf, hostOf, shortName, userOf } from '../../../member/admission/caller-names.ts';
import type { Caller } from '../caller.ts';
import type { Category, KeyRange } from '../completion.ts';
import { HeavyHitters, otherRow } from './heavy-hitters.ts';
import {
  completePeriods,
  largeRequestBytes,
  largeRequestKeys,
  maxRowsPerPeriod,
  maxSlowestRequests,
  maxTxnPrefixes,
  periodMs,
} from './limits.ts';
import { parentOfPrefix, prefixOfRange } from './prefix.ts';
import { RequestDurations } from './request-durations.ts';
import { Sampler } from './sampler.ts';

/** Where traffic comes from. */
export interface Origin {
  readonly api: 'v2' | 'v3';
  /** `/etcdserverpb.KV/Put`, `PUT /v2/keys`. */
  readonly method: string;
  readonly caller: Pick<Caller, 'identity' | 'peer'>;
  readonly ranges: readonly KeyRange[];
}

export interface RequestDetails extends Origin {
  readonly category: Category;
  readonly keysScanned: number;
  /** The name of the status; empty on success. */
  readonly error: string;
}

export interface MeteredRequest {
  readonly startedMs: number;
  /** How many requests this one represents in the sample, or 0 if it is not sampled. From `ActivityRecorder.weigh`. */
  readonly weight: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** The count that is known without calling `describe`. */
  readonly keysScanned: number;
  /** Whether it may be listed among the slowest requests. False for requests that wait by design, such as Lock. */
  readonly isRanked: boolean;
  /** Whether it may appear in the slow-request log. */
  readonly isUnary: boolean;
  describe(): RequestDetails;
}

/** Who acts on which keys. The user and the keys are truncated latin-1 strings. */
export interface Source {
  readonly api: 'v2' | 'v3';
  readonly user: string;
  readonly client: string;
  readonly key: string;
  readonly rangeEnd: string;
}

export interface SlowRequest extends Source {
  readonly method: string;
  readonly durationMs: number;
  readonly endedMs: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly keysScanned: number;
  readonly error: string;
}

export interface SlowRequestLog {
  readonly thresholdMs: number;
  /** Whether a request that took so long is to be logged now. */
  wants(durationMs: number): boolean;
  write(request: SlowRequest): void;
}

export interface OpenWatcher extends Pick<Origin, 'api' | 'caller'>, KeyRange {
  readonly lag: number;
  readonly bufferedBytes: number;
}

export interface WatcherSource {
  openWatchers(): Iterable<OpenWatcher>;
}

export const tableNames = ['prefixes', 'users', 'clients', 'methods'] as const;

/** Each row has the measures requests, writes, errors, bytes in, bytes out and keys scanned. */
export type Tables = Readonly<Record<(typeof tableNames)[number], HeavyHitters>>;

export interface Period {
  /** Periods since the recorder started. */
  readonly number: number;
  readonly tables: Tables;
  /** Slowest first. */
  readonly slowest: SlowRequest[];
  isSampled: boolean;
}

/** A row's name starts with its API, because v2 and v3 have separate keys and users. */
export const rowTags = { v2: '2', v3: '3' } as const;

export function parentOfPrefixRow(name: string): string {
  const parent = parentOfPrefix(name.slice(1));
  return parent === '' ? otherRow : name.charAt(0) + parent;
}

export function createTables(capacity: number): Tables {
  return {
    prefixes: new HeavyHitters(capacity, parentOfPrefixRow),
    users: new HeavyHitters(capacity),
    clients: new HeavyHitters(capacity),
    methods: new HeavyHitters(capacity),
  };
}

export function sourceOf({ api, caller }: Pick<Origin, 'api' | 'caller'>, range?: KeyRange): Source {
  return {
    api,
    user: shortName(userOf(caller)),
    client: addressOf(caller.peer),
    key: shortName(range?.key ?? ''),
    rangeEnd: shortName(range?.rangeEnd ?? ''),
  };
}

export interface RecorderOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly slowRequestLog?: SlowRequestLog | undefined;
}

export class ActivityRecorder {
  readonly clock: Clock;
  /** Open watch streams add and remove themselves. */
  readonly watcherSources = new Set<WatcherSource>();
  readonly durations = new RequestDurations();
  readonly #sampler: Sampler;
  readonly #slowRequestLog: SlowRequestLog | undefined;
  readonly #startedMs: number;
  /** Oldest first. Periods without requests are left out. */
  #periods: Period[] = [];
  #current: Period | undefined;
  #currentEndsMs = 0;
  /** A request that takes at most this long is neither logged nor ranked among the current period's slowest. */
  #usualMs = -1;
  /** Under load, the latest clock reading of this turn of the event loop; otherwise NaN. */
  #turnMs = Number.NaN;

  constructor({ clock, random, slowRequestLog }: RecorderOptions) {
    this.clock = clock;
    this.#sampler = new Sampler(random);
    this.#slowRequestLog = slowRequestLog;
    this.#startedMs = clock.nowMs();
  }

  /** The start time for a request that is being read. Under load, requests that are read together share a clock reading. */
  startMs(): number {
    if (!Number.isNaN(this.#turnMs)) return this.#turnMs;
    const nowMs = this.clock.nowMs();
    if (this.#sampler.isSampling) {
      this.#turnMs = nowMs;
      this.clock.defer(this.#endTurn);
    }
    return nowMs;
  }

  readonly #endTurn = (): void => {
    this.#turnMs = Number.NaN;
  };

  /** Call once per request or stream message. Returns the number of requests that it represents, or 0 if it is not sampled. */
  weigh(nowMs: number = this.clock.nowMs()): number {
    return this.#sampler.weigh(nowMs);
  }

  /** Records a request that has ended. @returns its duration in milliseconds */
  request(request: MeteredRequest): number {
    const endedMs = this.clock.nowMs();
    // Advance the shared clock reading, so that this request's duration is not charged to the next request as well.
    if (endedMs > this.#turnMs) this.#turnMs = endedMs;
    const isLarge =
      request.bytesIn + request.bytesOut >= largeRequestBytes || request.keysScanned >= largeRequestKeys;
    const isUsual = endedMs - request.startedMs <= this.#usualMs && endedMs < this.#currentEndsMs;
    if (request.weight > 0 || isLarge || !isUsual) this.#record(request, endedMs, isLarge);
    return endedMs - request.startedMs;
  }

  /** Separate from `request`, which stays small enough to be inlined. */
  #record(request: MeteredRequest, endedMs: number, isLarge: boolean): void {
    const durationMs = endedMs - request.startedMs;
    const { bytesIn, bytesOut } = request;
    const { slowest } = this.#periodAt(endedMs);
    const isSlowest = request.isRanked && durationMs > (slowest[maxSlowestRequests - 1]?.durationMs ?? -1);
    const isLogged = request.isUnary && this.#slowRequestLog?.wants(durationMs) === true;
    // Slow, large and logged requests are recorded whether or not they were sampled, so their weight is 1.
    const weight = isSlowest || isLarge || isLogged ? 1 : request.weight;
    if (weight === 0) return;

    const details = request.describe();
    const { method, keysScanned, error } = details;
    const writes = details.category === 'write' ? 1 : 0;
    this.#add(details, weight, [1, writes, error === '' ? 0 : 1, bytesIn, bytesOut, keysScanned]);
    if (!isSlowest && !isLogged) return;
    const source = sourceOf(details, details.ranges[0]);
    const slow = { ...source, method, durationMs, endedMs, bytesIn, bytesOut, keysScanned, error };
    if (isLogged) this.#slowRequestLog?.write(slow);
    if (!isSlowest) return;
    const at = slowest.findIndex((other) => other.durationMs < durationMs);
    slowest.splice(at === -1 ? slowest.length : at, 0, slow);
    if (slowest.length > maxSlowestRequests) slowest.pop();
    const fastestMs = slowest[maxSlowestRequests - 1]?.durationMs ?? -1;
    this.#usualMs = Math.min(fastestMs, this.#slowRequestLog?.thresholdMs ?? fastestMs);
  }

  /** Like `weigh`, for a part of a response that is sent after its request was recorded, such as watch events. */
  weighSent(bytes: number): number {
    return bytes >= largeRequestBytes ? 1 : this.weigh();
  }

  sent(origin: Origin, weight: number, bytes: number, keysScanned = 0): void {
    this.#add(origin, weight, [0, 0, 0, 0, bytes, keysScanned]);
  }

  /** The periods of the last minute, and the time that they cover. */
  window(): { readonly periods: readonly Period[]; readonly lengthMs: number } {
    const nowMs = this.clock.nowMs();
    const first = Math.max(0, this.#periodAt(nowMs).number - completePeriods);
    return { periods: this.#periods, lengthMs: nowMs - this.#startedMs - first * periodMs };
  }

  #add({ api, method, caller, ranges }: Origin, weight: number, measures: number[]): void {
    const period = this.#periodAt(this.clock.nowMs());
    const { prefixes, users, clients, methods } = period.tables;
    const tag = rowTags[api];
    period.isSampled ||= weight > 1;
    for (let at = 0; at < measures.length; at++) measures[at]! *= weight;
    users.add(tag + shortName(userOf(caller)), measures);
    clients.add(clientRow(caller.peer), measures);
    methods.add(tag + method, measures);

    const touched = new Set<string>();
    for (const range of ranges) if (touched.add(prefixOfRange(range)).size === maxTxnPrefixes) break;
    // A txn counts as one request for each of its prefixes. Its bytes and keys are divided among them.
    for (let at = 3; at < measures.length; at++) measures[at]! /= touched.size;
    for (const prefix of touched) prefixes.add(tag + prefix, measures);
  }

  #periodAt(nowMs: number): Period {
    if (this.#current !== undefined && nowMs < this.#currentEndsMs) return this.#current;
    const number = Math.floor((nowMs - this.#startedMs) / periodMs);
    this.#current = { number, tables: createTables(maxRowsPerPeriod), slowest: [], isSampled: false };
    this.#usualMs = -1;
    this.#currentEndsMs = this.#startedMs + (number + 1) * periodMs;
    this.#periods = [...this.#periods.filter((old) => old.number >= number - completePeriods), this.#current];
    return this.#current;
  }
}

/** An address has one row for both APIs. */
function clientRow(peer: PeerInfo): string {
  return rowTags.v3 + hostOf(peer);
}
