// Checks against the revision log that a watch delivers every change of its keys once and in order, and each revision whole. This
// also holds across crashes, when the client resumes from its last revision.
import { equalBytes, latin1Key } from '@quorate/base';
import { Event, KeyValue } from '@quorate/proto';
import { decodeKeyValue, EventType, type WatchEvent } from '@quorate/storage';
import type { LoggedEvent, RevisionLog } from '../revision-log.ts';
import type { Report } from '../violation.ts';

type SeenEvent = Pick<WatchEvent, 'type' | 'modRevision' | 'kv' | 'encodedWithPrev'>;

export class WatchJudge {
  readonly start: string;
  readonly end: string;
  readonly name: string;
  /** All events before this revision have been seen. */
  nextRevision: number;
  events = 0;
  /** From `nextRevision` to here the log has no change of the keys. */
  #clearRevision = 0;
  readonly #log: RevisionLog;
  readonly #report: Report;
  readonly #compaction: { readonly asked: number };

  constructor(
    name: string,
    start: string,
    end: string,
    nextRevision: number,
    log: RevisionLog,
    report: Report,
    compaction: { readonly asked: number },
  ) {
    this.#compaction = compaction;
    this.name = name;
    this.start = start;
    this.end = end;
    this.nextRevision = nextRevision;
    this.#log = log;
    this.#report = report;
  }

  /** Events came. */
  take(events: readonly SeenEvent[], headerRevision: number): void {
    const last = events[events.length - 1];
    if (last === undefined) {
      this.#report('watch', `${this.name} got no events in a response`);
      return;
    }
    if (headerRevision < last.modRevision) {
      this.#report('watch', `${this.name} got revision ${last.modRevision} under header ${headerRevision}`);
    }
    const expected = this.#log.changes(this.start, this.end, this.nextRevision, last.modRevision);
    if (expected.length !== events.length) {
      this.#report(
        'watch',
        `${this.name} got ${events.length} events of revisions ${events[0]?.modRevision}..${last.modRevision}, expected ${expected.length} from ${this.nextRevision} on: ${expected.map((event) => `${event.revision} ${event.key}`).join(', ')}`,
      );
    }
    for (const [at, event] of events.entries()) {
      const known = expected[at];
      if (known === undefined) return;
      const key = latin1Key(decodeKeyValue(event.kv).key);
      const deleted = event.type === EventType.delete;
      if (known.revision !== event.modRevision || known.key !== key || known.deleted !== deleted) {
        this.#report(
          'watch',
          `${this.name} got ${event.modRevision} ${key}, expected ${known.revision} ${known.key}`,
        );
        return;
      }
      if (!deleted && !equalBytes(event.kv, known.bytes)) {
        this.#report(
          'watch',
          `${this.name} got another value of ${key} at revision ${known.revision} than was written`,
        );
      }
      this.#previous(event, known);
    }
    this.events += events.length;
    this.nextRevision = last.modRevision + 1;
  }

  #previous(event: SeenEvent, { key, version }: LoggedEvent): void {
    const { prevKv } = Event.decode(event.encodedWithPrev);
    // A compaction at the event's revision removes the previous value.
    if (prevKv === undefined && event.modRevision <= this.#compaction.asked) return;
    const before = version === 1 ? undefined : this.#log.stateAt(key, event.modRevision - 1);
    if (prevKv && before ? !equalBytes(KeyValue.encode(prevKv), before.bytes) : prevKv !== before) {
      this.#report(
        'watch',
        `${this.name}: prev_kv of ${key} at revision ${event.modRevision} is ${prevKv ? 'wrong' : 'absent'}`,
      );
    }
  }

  /** The first undelivered change up to a revision. Revisions that were already searched are skipped. */
  #missed(upTo: number): LoggedEvent | undefined {
    const revision = Math.min(upTo, this.#log.last);
    const from = Math.max(this.nextRevision, this.#clearRevision + 1);
    const first = this.#log.changes(this.start, this.end, from, revision)[0];
    if (first === undefined) this.#clearRevision = Math.max(this.#clearRevision, revision);
    return first;
  }

  /** The store says that everything up to `revision` has been delivered. */
  progress(revision: number): void {
    const first = this.#missed(revision);
    if (first !== undefined) {
      this.#report(
        'watch',
        `${this.name} was told of progress to ${revision} and has not seen ${first.revision} ${first.key}`,
      );
    }
  }

  /** The watch was canceled because its next revision has been compacted. */
  compacted(compactRevision: number, highestAsked: number): void {
    if (compactRevision > highestAsked) {
      this.#report(
        'watch',
        `${this.name} was ended by a compaction at ${compactRevision} that nobody asked for`,
      );
    }
    if (this.nextRevision >= compactRevision) {
      this.#report(
        'watch',
        `${this.name} wanted ${this.nextRevision} and was ended by a compaction at ${compactRevision}`,
      );
    }
    this.nextRevision = Math.max(this.nextRevision, compactRevision);
  }

  /** Whether everything up to now has been seen. */
  get isComplete(): boolean {
    return this.#missed(this.#log.last) === undefined;
  }
}
