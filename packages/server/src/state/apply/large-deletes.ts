// Deletes of many keys, applied in steps so that heartbeats go out in between. Each runs in a `SlicedWriteTxn`, which
// spans several event loop turns and is invisible to readers, watchers and the disk until it ends.
import { assert, type Steps } from '@quorate/base';
import { type DeleteRangeRequest, DeleteRangeResponse, KeyValue, type TxnRequest } from '@quorate/proto';
import { type MvccStore, repeatedField, type SlicedWriteTxn } from '@quorate/storage';
import type { DeleteRangeResult } from '../../contracts/member-api.ts';
import type { Lease } from '../lease/lease.ts';
import { txnWorkExceeds } from './ranges/range-work.ts';

interface Deletion {
  readonly deleted: number;
  /** Encoded `prev_kvs` fields; undefined if they exceed the limit. */
  readonly prevKvFields: readonly Uint8Array[] | undefined;
}

/** DeleteRangeResponse.prev_kvs = 3 */
const TAG_PREV_KVS = 0x1a;

export class LargeDeletes {
  readonly #kv: MvccStore;
  readonly stepKeys: number;

  constructor(kv: MvccStore, stepKeys: number) {
    this.#kv = kv;
    this.stepKeys = stepKeys;
  }

  isLargeRange({ key, rangeEnd }: DeleteRangeRequest): boolean {
    return rangeEnd.length > 0 && this.#kv.count(key, rangeEnd) > this.stepKeys;
  }

  isLargeTxn(txn: TxnRequest): boolean {
    return Number.isFinite(this.stepKeys) && txnWorkExceeds(txn, this.#kv, this.stepKeys);
  }

  isLargeLease(lease: Lease): boolean {
    return lease.keyCount > this.stepKeys;
  }

  beginWrite(): SlicedWriteTxn {
    return this.#kv.beginSlicedWrite();
  }

  /** Applies a DeleteRange request. A negative `maxPrevBytes` means that nobody waits for the response. */
  *deleteRange(request: DeleteRangeRequest, maxPrevBytes: number): Steps<DeleteRangeResult> {
    const liveKeys = this.#kv.count(request.key, request.rangeEnd);
    const write = this.beginWrite();
    const { deleted, prevKvFields } = yield* this.deleteWithin(write, request, maxPrevBytes);
    assert(deleted === liveKeys, 'a delete in steps removes as many keys as one without a pause');
    const revision = write.end();
    if (prevKvFields === undefined) return { kind: 'deleteRange', revision, deleted, prevKvs: undefined };
    let prevKvs: Uint8Array[] | undefined;
    return {
      kind: 'deleteRange',
      revision,
      deleted,
      prevKvFields,
      // The API sends the fields as they are; only callers in this process pay for an object per key.
      get prevKvs() {
        prevKvs ??= prevKvFields.flatMap((fields) =>
          DeleteRangeResponse.decode(fields).prevKvs.map((kv) => KeyValue.encode(kv)),
        );
        return prevKvs;
      },
    };
  }

  /** Deletes a range as a part of a txn. */
  *deleteWithin(write: SlicedWriteTxn, request: DeleteRangeRequest, maxPrevBytes: number): Steps<Deletion> {
    const fields: Uint8Array[] = [];
    let room = maxPrevBytes;
    let deleted = 0;
    for (let { key } = request; ;) {
      const wantPrev = request.prevKv && room >= 0;
      const step = write.deleteFirst(key, request.rangeEnd, this.stepKeys, { wantPrev });
      deleted += step.deleted;
      if (wantPrev && step.deleted > 0) {
        const encoded = repeatedField(TAG_PREV_KVS, step.prevKvs ?? []);
        room -= encoded.length;
        fields.push(encoded);
      }
      yield;
      if (step.nextKey === undefined) return { deleted, prevKvFields: room >= 0 ? fields : undefined };
      key = step.nextKey;
    }
  }

  /** Deletes the keys of a lease in byte order, as every other member does. */
  *deleteKeysOf(lease: Lease): Steps {
    const write = this.beginWrite();
    yield* write.deleteLeaseKeys(lease.keys(), this.stepKeys);
    lease.detachAll();
    write.end();
  }
}
