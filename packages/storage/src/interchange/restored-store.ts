// How a restored store differs from its snapshot.
import { hex64 } from '@quorate/base';
import type { BucketName } from '../backend/types.ts';
import { type ClusterMember, encodeMember } from '../membership/cluster-member.ts';
import { historyHash } from '../membership/history.ts';
import { bumpRevision } from './bump-revision.ts';
import type { LoadedFile } from './load-file.ts';
import type { StoreBuilder } from './store-builder.ts';

/** The buckets that a restore skips, because they describe the old cluster's members. Nobody would clear those members' alarms. */
export const foreignBuckets: readonly BucketName[] = ['members', 'members_removed', 'alarm'];

/**
 * The origin is computed from the contents, not from the file's bytes, because each host may replay an archive, or copy a store
 * file, by itself.
 */
export function restoredOrigin(
  lineage: readonly string[],
  { records, revision }: Pick<LoadedFile, 'records' | 'revision'>,
  bump: number,
  v2: Uint8Array,
): string {
  return historyHash('restored', lineage[0] ?? '', records, revision, bump, v2);
}

/** Adds the new members and the bump to a snapshot's records. */
export function settleRestoredStore(
  builder: StoreBuilder,
  members: readonly ClusterMember[],
  revision: number,
  bump: number,
): void {
  for (const member of members)
    builder.put('members', Buffer.from(hex64(member.id)), Buffer.from(encodeMember(member)));
  if (bump > 0) bumpRevision(builder, revision + bump);
}
