/** The members of a cluster may be restored one by one, each on its own host. They must all start from the same state. */
import { describeChoices, type ReadSpan, timelinesOf } from '@quorate/server/internal';
import type { FoundedCluster } from '@quorate/storage';
import { RecoveryError } from '../recovery-error.ts';
import type { Playback } from './workspace.ts';

/**
 * Once a quorum has been restored and started, the newest state is that of the restored cluster. A member that is restored
 * from it begins yet another history, and cannot join. Such a member shows by having no client URLs, which it would have
 * published at its first start.
 * @param spans those that the restore may choose from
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
