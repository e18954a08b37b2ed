// Counts calls by client API version. A metrics library takes longer to count one call than the API to answer it, so
// unary calls are gathered and handed on about once a second if the observer can take them that way.
import type { Clock, Timer } from '@quorate/base';
import { maxCountedVersionLength, maxCountedVersions, requestCountIntervalMs } from './limits.ts';

/** A version that more different ones than can be told apart are counted under. */
const otherVersions = 'other';

export interface CallCounts {
  /** A call with the given `client-api-version` metadata ('unknown' without it): etcd_server_client_requests_total. */
  clientRequest(type: 'unary' | 'stream', clientApiVersion: string): void;
  /** The same for `count` calls at once. With it unary calls are reported about once a second, which costs them less. */
  clientRequests?(type: 'unary' | 'stream', clientApiVersion: string, count: number): void;
}

export class RequestCounter {
  readonly #observer: CallCounts;
  readonly #clock: Clock;
  readonly #counts = new Map<string, number>();
  /** Versions that are told apart: whoever counts keeps them for as long as the server runs. */
  readonly #labels = new Set<string>();
  /** The version seen last, counted beside the map: clients come in long runs of one version. */
  #last = '';
  #lastCount = 0;
  #timer: Timer | undefined;

  constructor(observer: CallCounts, clock: Clock) {
    this.#observer = observer;
    this.#clock = clock;
  }

  unary(version: string): void {
    if (this.#observer.clientRequests === undefined) {
      this.#observer.clientRequest('unary', this.#labelOf(version));
    } else if (version === this.#last && this.#timer !== undefined) {
      this.#lastCount++;
    } else {
      this.#switchTo(version);
    }
  }

  stream(version: string): void {
    this.#observer.clientRequest('stream', this.#labelOf(version));
  }

  /** Hands on what was counted; for the end. */
  close(): void {
    this.#timer?.cancel();
    this.#flush();
  }

  #switchTo(version: string): void {
    this.#keepLast();
    this.#last = version;
    this.#lastCount = 1;
    this.#timer ??= this.#clock.setTimer(requestCountIntervalMs, () => this.#flush());
  }

  #keepLast(): void {
    if (this.#lastCount === 0) return;
    const version = this.#labelOf(this.#last);
    this.#counts.set(version, (this.#counts.get(version) ?? 0) + this.#lastCount);
    this.#lastCount = 0;
  }

  #labelOf(version: string): string {
    if (this.#labels.has(version)) return version;
    if (this.#labels.size >= maxCountedVersions || version.length > maxCountedVersionLength)
      return otherVersions;
    this.#labels.add(version);
    return version;
  }

  #flush(): void {
    this.#timer = undefined;
    this.#keepLast();
    for (const [version, count] of this.#counts) this.#observer.clientRequests?.('unary', version, count);
    this.#counts.clear();
  }
}
