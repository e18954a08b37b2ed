// Checks v2 watches. A watch gets every event of its path from an index on, once and in order. It gets past events as far back as
// the history of 1000 reaches, and error 401 only beyond that. The reference is a log of all v2 events, which has one for every
// index except those of refreshes.
import { unixNanoOf, type V2Error, V2ErrorCode, type V2Event } from '@quorate/v2store';
import type { Report } from '../violation.ts';

/** Events that a member remembers. */
const HISTORY_EVENTS = 1000;
const NANOS_PER_MS = 1_000_000n;

interface LoggedV2Event {
  readonly action: string;
  readonly key: string;
  readonly value: string | undefined;
  readonly previous: string | undefined;
}

export class V2Log {
  readonly #report: Report;
  readonly #first: number;
  /** The events by v2 index, from `#first` on, at which the run starts. */
  readonly #events: (LoggedV2Event | undefined)[] = [undefined];
  /** The latest wall clock that any member can have had. */
  readonly #latestWallMs: () => number;
  readonly #isRefresh: (index: number) => boolean;

  constructor(report: Report, latestWallMs: () => number, isRefresh: (index: number) => boolean, first = 0) {
    this.#first = first;
    this.#isRefresh = isRefresh;
    this.#report = report;
    this.#latestWallMs = latestWallMs;
  }

  /** Index of the newest event that some member has applied. */
  get last(): number {
    return this.#first + this.#events.length - 1;
  }

  at(index: number): LoggedV2Event | undefined {
    return this.#events[index - this.#first];
  }

  /** A member has applied an event; all must apply the same. */
  note(who: string, event: V2Event): void {
    const { modifiedIndex: index, key, value } = event.node;
    const logged = { action: event.action, key, value, previous: event.prevNode?.value };
    const known = this.at(index);
    if (known !== undefined) {
      if (describe(known) !== describe(logged))
        this.#report(
          'state-equality',
          `${who}: v2 event ${index} is ${describe(logged)}; it was ${describe(known)}`,
        );
      return;
    }
    while (this.#isRefresh(this.last + 1)) this.#events.push(undefined);
    if (index !== this.last + 1)
      this.#report('v2-watch', `${who}: v2 event ${index} follows ${this.last}; those between are missing`);
    this.#events[index - this.#first] = logged;
    if (event.action === 'expire') this.#expired(who, event);
  }

  #expired(who: string, { node, prevNode }: V2Event): void {
    const expiration = prevNode?.expiration;
    const endsMs =
      expiration === undefined ? Number.POSITIVE_INFINITY : Number(unixNanoOf(expiration) / NANOS_PER_MS);
    const latestMs = this.#latestWallMs();
    if (endsMs > latestMs)
      this.#report(
        'v2-ttl',
        `${who}: ${node.key} has expired ${endsMs - latestMs} ms before its time by every clock`,
      );
  }
}

export class V2WatchJudge {
  readonly name: string;
  readonly path: string;
  readonly recursive: boolean;
  /** All events before this index have been seen. */
  nextIndex = 1;
  events = 0;
  readonly #log: V2Log;
  readonly #report: Report;

  constructor(name: string, path: string, recursive: boolean, log: V2Log, report: Report) {
    this.name = name;
    this.path = path;
    this.recursive = recursive;
    this.#log = log;
    this.#report = report;
  }

  /** An event came. */
  take(event: V2Event): void {
    const { modifiedIndex: index, key, value } = event.node;
    const expected = this.#nextFrom(this.nextIndex);
    const known = this.#log.at(index);
    const same = { action: event.action, key, value, previous: event.prevNode?.value };
    if (index !== expected || known === undefined || describe(known) !== describe(same)) {
      this.#report(
        'v2-watch',
        `${this.name} of ${this.path} got ${describe(same)} at ${index}; from ${this.nextIndex} on the next is ${expected} ${known === undefined ? '' : describe(known)}`,
      );
    }
    this.events++;
    this.nextIndex = index + 1;
  }

  /**
   * Checks a member's refusal of the watch. `storeIndex` is that member's newest v2 index.
   * @param keptEvents how many events the history must hold
   */
  refused(error: V2Error, storeIndex: number, keptEvents: number = HISTORY_EVENTS): void {
    const isGone = this.nextIndex <= storeIndex - keptEvents;
    if (error.errorCode !== V2ErrorCode.eventIndexCleared || !isGone)
      this.#report(
        'v2-watch',
        `${this.name} wanted ${this.nextIndex} and was refused with ${error.errorCode} at ${storeIndex}`,
      );
    this.nextIndex = storeIndex + 1;
  }

  get isComplete(): boolean {
    return this.#nextFrom(this.nextIndex) === undefined;
  }

  /** Index of the first event of interest. */
  #nextFrom(index: number): number | undefined {
    for (let at = index; at <= this.#log.last; at++) {
      const key = this.#log.at(at)?.key;
      if (key === this.path || (this.recursive && key?.startsWith(`${this.path}/`) === true)) return at;
    }
    return undefined;
  }
}

function describe({ action, key, value, previous }: LoggedV2Event): string {
  return `${action} ${key} ${value} for ${previous}`;
}
