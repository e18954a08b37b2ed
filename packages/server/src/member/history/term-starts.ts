// Where each term of the committed log began. Unlike the entries, this outlives compaction, in the record's `terms`.
// It reveals forks: a majority that restarts on reverted disks must elect a leader, so the fork begins a
// term at an index where the other side begins none, or begins it with another request.

import { type Disk, DiskError, tunable } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import { recordPath } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import type { LogPosition, TermStart } from '../../contracts/peer-report.ts';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { fingerprintOf } from '../../datadir/evidence/log-position.ts';
import type { Place } from '../../datadir/record.ts';
import { readRecord, updateRecordInBackground } from '../../datadir/record.ts';
import { packTermStarts, unpackTermStarts } from '../../datadir/record-fields.ts';
import { MAX_TERM_STARTS } from '../limits.ts';

/** The number of term starts in every report, and in one response to a peer that lacks the earlier ones. */
const REPORTED = 4;
let PASSED_ON = 256;
tunable({ PASSED_ON }, (value) => (PASSED_ON = value));

export class TermStarts {
  readonly #disk: Disk;
  readonly #place: Place;
  readonly #logger: Pick<Logger, 'warn'>;
  /** Ascending, and complete from the first one up to `#end`. */
  #starts: TermStart[] = [];
  #end: LogPosition = { index: 0, term: 0 };
  #isSaved = true;
  /** The latest write. */
  #saving = Promise.resolve();

  constructor(disk: Disk, memberDir: string, logger: Pick<Logger, 'warn'>) {
    this.#disk = disk;
    this.#place = { memberDir };
    this.#logger = logger;
  }

  /** Keeps the recorded starts only if they are this history's, and reach the snapshot from which the log continues. @throws FatalError */
  load(historyId: string | undefined, snapshot: LogPosition, lastIndex = Number.POSITIVE_INFINITY): void {
    const { terms } = reportingDiskErrors(() => readRecord(this.#disk, this.#place));
    const recorded =
      terms !== undefined && terms.historyId === historyId ? unpackTermStarts(terms.starts) : [];
    const reached = recorded.at(-1)?.index ?? 0;
    if (reached > lastIndex) {
      this.#logger.warn(
        'the WAL and the store are older than this file; later writes are lost unless another member has them',
        {
          path: recordPath(this.#place.memberDir),
          'recorded-index': reached,
          'wal-last-index': lastIndex,
        },
      );
    }
    const starts = recorded.filter(({ index }) => index <= snapshot.index);
    this.#starts = starts.at(-1)?.term === snapshot.term ? starts : [];
    this.#end = snapshot;
  }

  /** To be called with the committed entries in order. Repeated ones are ignored. */
  committed({ index, term, data }: Entry): void {
    if (index <= this.#end.index) return;
    const newest = this.#starts.at(-1);
    if (term !== this.#end.term) {
      if (this.#starts.push({ index, term }) > MAX_TERM_STARTS) this.#starts.shift();
      this.#isSaved = false;
    } else if (newest?.index === index - 1 && newest.index > 1) {
      // Fingerprint the term's first request, except in the first term: each founder
      // writes those entries itself, and may encode them differently.
      this.#starts[this.#starts.length - 1] = { ...newest, fingerprint: fingerprintOf(data) };
      this.#isSaved = false;
    }
    this.#end = { index, term };
  }

  get all(): readonly TermStart[] {
    return this.#starts;
  }

  get latest(): readonly TermStart[] {
    return this.#starts.slice(-REPORTED);
  }

  /** The index before which this member wants more term starts from a peer. Undefined if there are none, or it has enough. */
  get wantedBefore(): number | undefined {
    const from = this.#starts[0]?.index ?? this.#end.index + 1;
    return from === 1 || this.#starts.length >= MAX_TERM_STARTS ? undefined : from;
  }

  /** Undefined unless that index is committed, and after a known start. */
  termAt(index: number): number | undefined {
    return index > this.#end.index ? undefined : this.#starts.findLast((one) => one.index <= index)?.term;
  }

  /** The term starts just before `index`. Empty while this member may still commit another start before it. */
  before(index: number): readonly TermStart[] {
    if (index > this.#end.index + 1) return [];
    return this.#starts.filter((one) => one.index < index).slice(-PASSED_ON);
  }

  /** @param earlier what a peer with the same log has responded to `wantedBefore` @returns whether they were new */
  learn(wantedBefore: number, earlier: readonly TermStart[]): boolean {
    const [first] = this.#starts;
    const newest = earlier.at(-1);
    if (newest === undefined || newest.index >= wantedBefore) return false;
    const fits = first === undefined ? newest.term === this.#end.term : first.index >= wantedBefore;
    if (!fits) return false;
    this.#starts = [...earlier, ...this.#starts].slice(-MAX_TERM_STARTS);
    this.#isSaved = false;
    return true;
  }

  /**
   * Call it with each snapshot, because a restart reads only the later entries.
   * If the write fails, peers supply the missing starts.
   */
  save(historyId: string | undefined): Promise<void> {
    if (this.#isSaved || historyId === undefined) return this.#saving;
    this.#isSaved = true;
    const terms = { historyId, starts: packTermStarts(this.#starts) };
    this.#saving = updateRecordInBackground(this.#disk, this.#place, { terms }).catch((error: unknown) => {
      if (!(error instanceof DiskError)) throw error;
      this.#isSaved = false;
      this.#logger.warn('cannot record where the terms began', { error: error.message });
    });
    return this.#saving;
  }
}
