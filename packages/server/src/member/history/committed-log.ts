// What this member can show of its committed entries, so that a peer can tell whether it has the same ones.
import { EntryType, type MemoryStorage } from '@quorate/raft';
import type { EntryIdentity, LogPosition } from '../../contracts/peer-report.ts';
import { fingerprintOf } from '../../evidence/log-position.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';

/** Elections add entries without a request, which are alike in every log. */
const MAX_SKIPPED_ENTRIES = 64;

export class CommittedLog {
  readonly #storage: MemoryStorage;
  readonly #loop: Pick<ApplyLoop, 'appliedIndex' | 'appliedTerm'>;
  /** The replay takes a while to get this far. */
  readonly #atStart: LogPosition;

  constructor(storage: MemoryStorage, loop: Pick<ApplyLoop, 'appliedIndex' | 'appliedTerm'>) {
    this.#storage = storage;
    this.#loop = loop;
    const index = Math.min(storage.initialState().hardState.commit, storage.lastIndex());
    this.#atStart = { index, term: index < storage.firstIndex() - 1 ? 0 : storage.term(index) };
  }

  get position(): LogPosition {
    const { appliedIndex: index, appliedTerm: term } = this.#loop;
    return index >= this.#atStart.index ? { index, term } : this.#atStart;
  }

  /** The end of the stable log, committed or not. */
  get last(): LogPosition {
    const index = this.#storage.lastIndex();
    return { index, term: this.#storage.term(index) };
  }

  /** The newest committed request that is still in memory. */
  get lastRequest(): EntryIdentity | undefined {
    const newest = Math.min(this.position.index, this.#storage.lastIndex());
    const oldest = Math.max(this.#storage.firstIndex(), newest - MAX_SKIPPED_ENTRIES);
    for (let index = newest; index >= oldest; index--) {
      const { type, data } = this.#storage.entry(index);
      if (type === EntryType.EntryNormal && data.length > 0) return this.identityAt(index);
    }
    return undefined;
  }

  /** Undefined unless the entry is committed and in memory. */
  identityAt(index: number): EntryIdentity | undefined {
    const storage = this.#storage;
    if (index < storage.firstIndex() || index > Math.min(this.position.index, storage.lastIndex()))
      return undefined;
    const { term, data } = storage.entry(index);
    return { index, term, fingerprint: fingerprintOf(data) };
  }
}
