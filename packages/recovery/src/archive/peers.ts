/** The members of a cluster may be restored one by one, each on its own host. They must all start from the same state. */
import { describeChoices, type ReadSpan, timelinesOf } from '@quorate/server/internal';
import type { FoundedCluster } from '@quorate/storage';
import { RecoveryError } from '../recovery-error.ts';
import type { Playback } from './workspace.ts';

/**
 * Refuses to restore a member from the archive of the cluster that it is meant to join. Once a quorum has been restored and
 * started, the newest archived state is that cluster's. A member restored from it would begin yet another history, and could not
 * join. Such a member is recognized by having no client URLs, which it would have published at its first start.
 * @param spans the spans that the restore may choose from
 * @throws RecoveryError
 */
export function checkIsNotLate(
  { span, state }: Playback,
  spans: readonly ReadSpan[],
  { local }: FoundedCluster,
): void {
  const isAwaited = state.members().some(({ id, clientURLs }) => id === local.id && clientURLs.length === 0);
  const timelines = timelinesOf(spans);
  const ownAt = timelines.findIndex((one) => one.spans.includes(span));
  const earlier = timelines.slice(0, ownAt).map(({ newest }) => newest);
  if (!isAwaited || earlier.length === 0) return;
  throw new RecoveryError(
    `span ${span.id} belongs to a cluster in which this member has never started. To join that cluster, restore this member like the others: from their snapshot file, or with the flags that their restore printed. If that cluster is lost too, pass --span ${span.id}. The earlier histories are:\n${describeChoices(earlier)}`,
  );
}
