// Raises a store's revision after a restore or a recovery, so that clients that saw later revisions get "compacted" instead
// of different data under the same numbers.
import { FatalError } from '@quorate/base';
import { encodeRevisionKey } from '../backend/revision-key.ts';
import type { Backend } from '../backend/types.ts';
import { scheduledCompactKey } from './position.ts';
import { StoreBuilder } from './store-builder.ts';

/** Writes an empty record at the revision, and schedules a compaction there, as Go etcd does. @throws FatalError */
export function bumpRevision(store: Backend | StoreBuilder, revision: number): void {
  if (!Number.isSafeInteger(revision)) throw new FatalError('--bump-revision is too large');
  const key = encodeRevisionKey(revision, 0, false);
  if (store instanceof StoreBuilder) store.append('key', key, Buffer.alloc(0));
  else store.appendRevision(revision, 0, false, Buffer.alloc(0), 0, 0);
  store.put('meta', scheduledCompactKey, key);
}
