import assert from 'node:assert/strict';
import { test } from 'node:test';
import { services, TxnRequest } from '@quorate/proto';
import { rangeAtOnceKeys } from '../limits.ts';
import { call } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

test('a txn is read in one step only while its comparisons and branches together cover few keys', async (t) => {
  const { router, member, server, put } = await startApi(t);
  await put([...Array.from({ length: rangeAtOnceKeys / 2 }, (_, at) => `a${at}`), 'b'], 'v'.repeat(100));
  const { mock } = t.mock.method(member, 'readTxn');
  const half = { key: 'a', rangeEnd: 'b' };
  for (const [rangeEnd, steps] of [
    ['b', 1],
    ['c', 0],
  ] as const) {
    const more = [{ requestRange: { key: 'a', rangeEnd } }];
    for (const txn of [
      { compare: [half, { key: 'b' }], failure: more },
      { success: [{ requestRange: half }, ...more] },
    ]) {
      const { txns } = member.kv.counters;
      mock.resetCalls();
      await call(router, services.KV.Txn, TxnRequest.from(txn));
      assert.deepEqual(
        [mock.callCount(), member.kv.counters.txns - txns, server.answers.heldBytes],
        [steps, 1, 0],
      );
    }
  }
});
