// Chooses how to serve a RangeRequest: as a single get, in one step, or in time slices.
import type { RangeRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { hasFilter } from '../../../state/apply/ranges/range-order.ts';
import { rangeWork } from '../../../state/apply/ranges/range-work.ts';
import { rangeAtOnceKeys } from '../limits.ts';

/** Whether the request reads the current value of one key, whole and unfiltered. */
export function isPlainGet(request: RangeRequest): boolean {
  return (
    request.rangeEnd.length === 0 &&
    request.revision === 0 &&
    !request.countOnly &&
    !request.keysOnly &&
    !hasFilter(request)
  );
}

/** Whether the range may touch so many keys that it has to be read in slices. */
export function mayBeLarge(request: RangeRequest, store: MvccStore): boolean {
  return rangeWork(request, store, rangeAtOnceKeys) > rangeAtOnceKeys;
}
