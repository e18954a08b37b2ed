// HashKV of a store that no member has open. It follows a member's rules, and writes nothing.
import { type BucketReader, RevisionHasher } from '../backend/hash.ts';
import { BboltError } from '../bbolt/index.ts';
import { compactRevisionOf, readMeta } from '../mvcc/meta.ts';
import { checkHashable, selectRevisions } from '../mvcc/revision-hash.ts';
import type { RevisionHash } from '../mvcc/types.ts';
import { recordsOf } from './file-view.ts';
import { RevisionChecker } from './revision-checker.ts';
import { StoredKeys } from './stored-keys.ts';

/** @param asked a revision, or 0 for the newest @throws MvccError, BboltError CORRUPT, and the errors of `read` */
export function hashStored(read: BucketReader, asked: number): RevisionHash {
  const compactRevision = readCompactRevision(read);
  const revision = asked > 0 ? asked : Number.MAX_SAFE_INTEGER;
  const skip: number[] = [];
  // Only a compacted store needs its keys. They take a pass of their own, which then checks the records.
  const keys = compactRevision > 0 ? new StoredKeys() : undefined;
  const checker = keys?.checker ?? new RevisionChecker();
  if (keys !== undefined) {
    for (const run of read('key')) keys.add(run);
    for (const _ of selectRevisions(keys.index, { compactRevision, revision, purpose: 'request' }, skip));
  }
  const hasher = new RevisionHasher({ revision, compactRevision, skip: Float64Array.from(skip) });
  for (const run of read('key')) {
    if (keys === undefined) checker.checkRun(run);
    hasher.addRun(run);
  }
  const currentRevision = Math.max(checker.order.main, compactRevision, 1);
  checkHashable(asked, compactRevision, currentRevision);
  return { hash: hasher.hash(), compactRevision, hashRevision: asked || currentRevision, currentRevision };
}

function readCompactRevision(read: BucketReader): number {
  const meta = recordsOf({ runs: read }, 'meta');
  try {
    return compactRevisionOf(readMeta({ get: (_, key) => meta.find(([other]) => other.equals(key))?.[1] }));
  } catch {
    throw new BboltError('CORRUPT', 'invalid compact revision in the meta bucket');
  }
}
