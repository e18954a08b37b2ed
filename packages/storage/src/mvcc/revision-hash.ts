// HashKV. This file selects the revisions to hash, in time slices, and the backend computes the hash.
//
// etcd hashes all revisions up to the requested one. At or below the compact revision, it includes only those that are
// a key's state at the requested revision. If no key exists at that revision, it includes all that the compaction kept.
// A compaction's own hash has no such exception, because there etcd counts the tombstones of that revision as kept.
// Tombstones at exactly the compact revision are excluded (older versions removed them, newer ones keep them).
import { coverageMark, type Steps } from '@quorate/base';
import type { Backend } from '../backend/index.ts';
import type { Compaction } from './compaction.ts';
import type { KeyIndex } from './key-index.ts';
import { indexStepKeys } from './limits.ts';
import { MvccError, MvccErrorKind, type RevisionHash } from './types.ts';

export interface HashSource {
  readonly backend: Backend;
  readonly index: KeyIndex;
  readonly compaction: Compaction;
  readonly isClosed: () => boolean;
}

interface Selection {
  readonly compactRevision: number;
  readonly revision: number;
  readonly purpose: 'request' | 'compaction';
}

/** @param asked a revision, or 0 for the newest @throws MvccError */
export function checkHashable(asked: number, compactRevision: number, currentRevision: number): void {
  if (asked > 0 && asked < compactRevision) throw new MvccError(MvccErrorKind.compacted, compactRevision);
  if (asked > currentRevision) throw new MvccError(MvccErrorKind.futureRevision);
}

/** The hash at `revision` of a store compacted at `compactRevision`; both must be the store's own at this moment. */
export async function hashRevisions(
  source: HashSource,
  revision: number,
  compactRevision: number,
  purpose: 'request' | 'compaction',
): Promise<Pick<RevisionHash, 'hash' | 'isIncomparable'>> {
  const { backend, compaction } = source;
  let query: Promise<number>;
  let isIncomparable = false;
  // Nothing may be deleted during the index scan. The backend fixes its view in the turn in which the scan ends.
  compaction.pause();
  try {
    const skip: number[] = [];
    if (compactRevision > 0) {
      const exists = await inSlices(
        source,
        selectRevisions(source.index, { compactRevision, revision, purpose }, skip),
      );
      isIncomparable = !exists && purpose === 'compaction';
      compaction.pendingInto(skip);
    }
    query = backend.hashRevisions({
      revision,
      compactRevision,
      skip: Float64Array.from(skip),
      inBackground: purpose === 'compaction',
    });
  } finally {
    compaction.resume();
  }
  try {
    return { hash: await query, ...(isIncomparable ? { isIncomparable } : {}) };
  } catch (error) {
    // The backend is closed after the store, and does not wait for a hash.
    throw source.isClosed() ? new MvccError(MvccErrorKind.closed) : error;
  }
}

/** Collects the revisions to skip as (main, sub) pairs, in steps. @returns whether any key exists at the revision */
export function* selectRevisions(
  index: KeyIndex,
  { compactRevision, revision, purpose }: Selection,
  skip: number[],
): Generator<void, boolean> {
  const exists = yield* walk(index, compactRevision, revision, skip);
  if (exists || purpose === 'compaction') return exists;
  skip.length = 0;
  yield* walk(index, compactRevision, compactRevision, skip);
  return false;
}

function* walk(
  index: KeyIndex,
  compactRevision: number,
  revision: number,
  skip: number[],
): Generator<void, boolean> {
  let exists = false;
  for (let slot = 0; ; yield) {
    for (const end = Math.min(slot + indexStepKeys, index.slots.capacity); slot < end; slot++)
      if (!index.slots.isFree(slot) && index.supersededAt(slot, compactRevision, revision, skip))
        exists = true;
    if (slot >= index.slots.capacity) return exists;
  }
}

function inSlices(source: HashSource, scan: Generator<void, boolean>): Promise<boolean> {
  const { budget } = source.compaction;
  return new Promise((resolve, reject) => {
    function* steps(): Steps {
      for (; !source.isClosed(); yield) {
        const step = scan.next();
        if (step.done === true) return resolve(step.value);
        if (budget.isSpent) coverageMark('a hash scans the index over several turns');
      }
      reject(new MvccError(MvccErrorKind.closed));
    }
    budget.run(steps());
  });
}
