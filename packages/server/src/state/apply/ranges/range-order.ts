// How the sort options, filters and limit of a range determine how much of it is read.
import { type RangeRequest, SortOrder, SortTarget } from '@quorate/proto';

/** Whether the result is in key order and unfiltered, so that reading can stop at the limit. */
export function isInKeyOrder(request: RangeRequest): boolean {
  return (
    request.sortTarget === SortTarget.KEY && request.sortOrder !== SortOrder.DESCEND && !hasFilter(request)
  );
}

/** How many key-values are to be read, in key order; 0: all. */
export function readLimit(request: RangeRequest): number {
  const { limit, sortOrder } = request;
  if (limit <= 0) return 0;
  if (isInKeyOrder(request)) return limit;
  // Unless an order or a filter is given, etcd reads `limit + 1` keys and sorts only those.
  return sortOrder === SortOrder.NONE && !hasFilter(request) ? limit + 1 : 0;
}

/** Whether a filter on revisions is set. */
export function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}
