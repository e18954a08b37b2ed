import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import {
  CompareResult,
  RangeRequest,
  RangeResponse,
  SortOrder,
  SortTarget,
  TxnRequest,
} from '@quorate/proto';
import { createMemoryMember } from '../../../api/v3/testing/memory-member.ts';
import { LargeDeletes } from '../large-deletes.ts';
import { COUNTED_KEYS_PER_KEY } from '../limits.ts';
import { RangeReading } from './range-reading.ts';
import { rangeWork } from './range-work.ts';

const KEYS = 4 * COUNTED_KEYS_PER_KEY;
const { api, stop } = await createMemoryMember();
after(stop);
const store = api.kv;
for (let round = 0; round < 2; round++) {
  const write = store.beginWrite();
  for (let at = 0; at < KEYS; at++) write.put(Buffer.from(`k${1000 + at}`), Buffer.alloc(100, at), 0n, false);
  write.end();
}
const all = { key: 'k', rangeEnd: 'l' };

test('a reading takes short steps, reads values only where it needs them, and accounts for its memory', (t) => {
  const { mock } = t.mock.method(store, 'openScan');
  const descending = { sortOrder: SortOrder.DESCEND };
  for (const [more, omitsValues] of [
    [{ limit: 5 }, false],
    [descending, false],
    [{ ...descending, limit: 5 }, true],
    [{ ...descending, limit: 5, sortTarget: SortTarget.VALUE }, false],
  ] as const) {
    let takenBytes = 0;
    const chunks = {
      take(bytes: number): Buffer {
        takenBytes += 2 * bytes;
        return Buffer.alloc(2 * bytes);
      },
      give(given: readonly Buffer[]): void {
        for (const { length } of given) takenBytes -= length;
      },
    };
    const request = RangeRequest.from({ ...all, ...more });
    const reading = new RangeReading(request, { store, chunks, stepKeys: 2 });
    for (let [hasMore, chunkCount] = [true, 0]; hasMore; chunkCount = reading.body.parts().length) {
      hasMore = reading.step();
      assert.ok(reading.body.parts().length - chunkCount <= 1, 'a step fills one chunk of two keys');
      assert.ok(reading.heldBytes >= takenBytes);
    }
    const { kvs } = RangeResponse.decode(Buffer.concat(reading.body.parts()));
    assert.deepEqual(
      [kvs.length, kvs[0]?.value.length, mock.calls.at(-1)?.arguments[4], takenBytes],
      [request.limit || KEYS, 100, omitsValues, reading.body.heldBytes],
    );
    const abandoned = new RangeReading(request, { store, chunks, stepKeys: 2 });
    for (let step = 0; step < 2; step++) abandoned.step();
    for (const one of [reading, reading, abandoned]) one.release();
    assert.deepEqual(
      [takenBytes, reading.body.heldBytes, reading.body.size, mock.calls.at(-1)?.result?.done],
      [0, 0, 0, true],
    );
  }
});

test('the work of a range is the keys that it reads, or a fraction of those that it must count', () => {
  const works = (more: object): number[] =>
    [0, 2].map((revision) => rangeWork(RangeRequest.from({ ...all, revision, ...more }), store, 3));
  assert.deepEqual([{}, { rangeEnd: '' }, { countOnly: true }].map(works), [
    [KEYS, KEYS],
    [0, 0],
    [0, 4],
  ]);
  assert.equal(works({ limit: 1 })[1], 4);
});

test('a txn is applied in steps if its compares and the branch that it takes together exceed one step', () => {
  for (const [result, keys] of [
    [CompareResult.GREATER, 2 * KEYS],
    [CompareResult.LESS, 3 * KEYS],
  ] as const) {
    const txn = TxnRequest.from({
      compare: [
        { ...all, result },
        { key: 'k1000', result },
      ],
      success: [{ requestDeleteRange: all }, { requestPut: { key: 'k' } }],
      failure: [{ requestRange: all }, { requestTxn: { success: [{ requestRange: all }] } }],
    });
    assert.deepEqual(
      [0, 1].map((less) => new LargeDeletes(store, keys - less).isLargeTxn(txn)),
      [false, true],
    );
  }
});
