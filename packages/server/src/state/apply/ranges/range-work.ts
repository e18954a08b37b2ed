// Estimates how much work a range is, in logarithmic or bounded time, to decide whether it is read in steps.
import type { RangeRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { COUNTED_KEYS_PER_KEY } from '../limits.ts';
import { readLimit } from './range-order.ts';

/** In keys that are read. A result above `threshold` may be far too low. */
export function rangeWork(request: RangeRequest, store: MvccStore, threshold: number): number {
  const { key, rangeEnd, revision } = request;
  if (rangeEnd.length === 0) return 0;
  const walked = store.countingWork(key, rangeEnd, revision, (threshold + 1) * COUNTED_KEYS_PER_KEY);
  const counting = Math.floor(walked / COUNTED_KEYS_PER_KEY);
  if (request.countOnly) return counting;
  const limit = readLimit(request) || Number.POSITIVE_INFINITY;
  return Math.max(counting, Math.min(limit, walked || store.estimateCount(key, rangeEnd)));
}
