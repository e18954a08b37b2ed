// HashKV of a store that no member has open. It follows a member's rules, and writes nothing.
import { systemRandom } from '@quorate/base';
import { type BucketReader, RevisionHasher } from '../backend/hash.ts';
import { IndexPortionWriter } from '../backend/index-portion.ts';
import { indexPortionRecords } from '../backend/limits.ts';
import { IndexBuilder } from '../mvcc/index-builder.ts';
import type { KeyIndex } from '../mvcc/key-index.ts';
import { compactRevisionOf, readMeta } from '../mvcc/meta.ts';
import { checkHashable, selectRevisions } from '../mvcc/revision-hash.ts';
import type { RevisionHash } from '../mvcc/types.ts';
import { recordsOf } from './file-view.ts';
import { RevisionChecker } from './revision-checker.ts';

/** @param asked a revision, or 0 for the newest @throws MvccError, BboltError CORRUPT, and the errors of `read` */
export function hashStored(read: BucketReader, asked: number): RevisionHash {
  const meta = recordsOf({ runs: read }, 'meta');
  const compactRevision = compactRevisionOf(
    readMeta({ get: (_, key) => meta.find(([other]) => other.equals(key))?.[1] }),
  );
  const revision = asked > 0 ? asked : Number.MAX_SAFE_INTEGER;
  const skip: number[] = [];
  if (compactRevision > 0)
    for (const _ of selectRevisions(indexOf(read), { compactRevision, revision, purpose: 'request' }, skip));
  const hasher = new RevisionHasher({ revision, compactRevision, skip: Float64Array.from(skip) });
  const checker = new RevisionChecker();
  for (const run of read('key')) {
    checker.checkRun(run);
    hasher.addRun(run);
  }
  const currentRevision = Math.max(checker.order.main, compactRevision, 1);
  checkHashable(asked, compactRevision, currentRevision);
  return { hash: hasher.hash(), compactRevision, hashRevision: asked || currentRevision, currentRevision };
}

/** The keys are not put in order, because a hash only visits each of them. */
function indexOf(read: BucketReader): KeyIndex {
  const builder = new IndexBuilder(systemRandom);
  const checker = new RevisionChecker();
  const { order } = checker;
  let portion = new IndexPortionWriter(indexPortionRecords);
  const add = (bytes: Uint8Array, start: number, end: number): void => {
    portion.add(order.main, order.sub, order.tombstone, bytes, start, end);
    if (!portion.isFull) return;
    builder.add(portion.finish());
    portion = new IndexPortionWriter(indexPortionRecords, portion.finish());
  };
  for (const run of read('key')) checker.checkRun(run, add);
  builder.add(portion.finish());
  return builder.index;
}
