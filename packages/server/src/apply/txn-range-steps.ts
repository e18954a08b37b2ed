// A large range inside a txn that writes, read in steps like the deletes beside it.
import { type RangeRequest, SortOrder, SortTarget } from '@quorate/proto';
import { keyOf, repeatedField, type SlicedWriteTxn } from '@quorate/storage';
import type { Steps } from './large-deletes.ts';

/** RangeResponse.kvs = 2 */
const TAG_KVS = 0x12;

export interface SteppedRange {
  /** Encoded `kvs` fields; undefined if they exceed the limit. */
  readonly kvFields: readonly Uint8Array[] | undefined;
  readonly count: number;
  readonly more: boolean;
}

/** Whether a request returns the current keys of a range in their order, and may return more than one step of them. */
export function isSteppedRange(request: RangeRequest, stepKeys: number): boolean {
  return (
    request.rangeEnd.length > 0 &&
    request.revision === 0 &&
    !request.countOnly &&
    (request.limit <= 0 || request.limit > stepKeys) &&
    request.sortTarget === SortTarget.KEY &&
    request.sortOrder !== SortOrder.DESCEND &&
    request.minModRevision === 0 &&
    request.maxModRevision === 0 &&
    request.minCreateRevision === 0 &&
    request.maxCreateRevision === 0
  );
}

/** For a request that `isSteppedRange`. */
export function* readRangeInSteps(
  write: SlicedWriteTxn,
  request: RangeRequest,
  stepKeys: number,
  maxBytes: number,
): Steps<SteppedRange> {
  const { count } = write.range({ ...request, countOnly: true });
  const more = request.limit > 0 && count > request.limit;
  const fields: Uint8Array[] = [];
  let room = maxBytes;
  let { key } = request;
  for (let left = more ? request.limit : count; left > 0 && room >= 0; left -= stepKeys) {
    const kvs = write.readFirst(key, request.rangeEnd, Math.min(left, stepKeys), request);
    const encoded = repeatedField(TAG_KVS, kvs);
    fields.push(encoded);
    room -= encoded.length;
    key = Buffer.concat([keyOf(kvs.at(-1) as Uint8Array), Buffer.alloc(1)]);
    yield;
  }
  return { kvFields: room >= 0 ? fields : undefined, count, more };
}
