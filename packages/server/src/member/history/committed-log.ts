// Describes this member's committed entries, so that a peer can tell whether it has the same ones.
import { EntryType, type LogView } from '@quorate/raft';
import type { EntryIdentity, LogPosition } from '../../contracts/peer-report.ts';
import { fingerprintOf } from '../../datadir/evidence/log-position.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';

/** How far `lastRequest` searches back past entries without a request, which elections add and which are alike in every log. */
const MAX_SKIPPED_ENTRIES = 64;

export class CommittedLog {
  readonly #log: LogView;
  readonly #loop: Pick<ApplyLoop, 'appliedIndex' | 'appliedTerm'>;
  /** The committed position at startup, which the replay takes a while to reach. */
  readonly #atStart: LogPosition;

  constructor(log: LogView, loop: Pick<ApplyLoop, 'appliedIndex' | 'appliedTerm'>) {
    this.#log = log;
    this.#loop = loop;
    this.#atStart = { index: log.committed, term: log.termAt(log.committed)! };
  }

  get position(): LogPosition {
    const { appliedIndex: index, appliedTerm: term } = this.#loop;
    return index >= this.#atStart.index ? { index, term } : this.#atStart;
  }

  /** The end of what was written, committed or not. */
  get last(): LogPosition {
    const index = this.#log.handed;
    return { index, term: this.#log.termAt(index)! };
  }

  /** The newest committed request that is still in memory. */
  get lastRequest(): EntryIdentity | undefined {
    const newest = Math.min(this.position.index, this.#log.handed);
    const oldest = Math.max(this.#log.first, newest - MAX_SKIPPED_ENTRIES);
    for (let index = newest; index >= oldest; index--) {
      const { type, data } = this.#log.entryAt(index)!;
      if (type === EntryType.EntryNormal && data.length > 0) return this.identityAt(index);
    }
    return undefined;
  }

  /** Undefined unless the entry is committed and in memory. */
  identityAt(index: number): EntryIdentity | undefined {
    const log = this.#log;
    if (index < log.first || index > Math.min(this.position.index, log.handed)) return undefined;
    const { term, data } = log.entryAt(index)!;
    return { index, term, fingerprint: fingerprintOf(data) };
  }
}
