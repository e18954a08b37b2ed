// The error with which a member exits after it was removed from its cluster.
import type { FatalError } from '@quorate/base';
import { UnusableData } from '../../contracts/healing.ts';

export const REMOVED_TEXT = 'the member has been permanently removed from the cluster';

/** Removal is not a failure. The process exits with 0, as etcd does, so that a supervisor does not restart it in vain. */
export function removedFromCluster(): FatalError {
  return new UnusableData('removed', `${REMOVED_TEXT}; the data-dir used by this member must be removed`, {
    exitCode: 0,
  });
}
