// Counts calls by client API version. A metrics library takes longer to count a call than the API takes to serve it, so unary
// calls are reported in batches, about once a second.
import type { Clock, Timer } from '@quorate/base';
import { maxCountedVersionLength, maxCountedVersions, requestCountIntervalMs } from './limits.ts';

/** The label for versions that exceed the limits on the number or length of labels. */
const otherVersions = 'other';

export interface CallCounts {
  /** Calls with the given `client-api-version` metadata ('unknown' without it): etcd_server_client_requests_total. */
  clientRequests(type: 'unary' | 'stream', clientApiVersion: string, count: number): void;
}

export class RequestCounter {
  readonly #observer: CallCounts;
  readonly #clock: Clock;
  readonly #counts = new Map<string, number>();
  /** The versions that have their own label. The observer keeps each label for as long as the server runs. */
  readonly #labels = new Set<string>();
  /** The most recent version. It is counted outside the map, because calls arrive in long runs of the same version. */
  #last = '';
  #lastCount = 0;
  #timer: Timer | undefined;

  constructor(observer: CallCounts, clock: Clock) {
    this.#observer = observer;
    this.#clock = clock;
  }

  unary(version: string): void {
    if (version === this.#last && this.#timer !== undefined) this.#lastCount++;
    else this.#switchTo(version);
  }

  stream(version: string): void {
    this.#observer.clientRequests('stream', this.#labelOf(version), 1);
  }

  /** Reports the remaining counts at shutdown. */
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
    for (const [version, count] of this.#counts) this.#observer.clientRequests('unary', version, count);
    this.#counts.clear();
  }
}
