// Tests application code against a real member that runs inside the test process.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClient } from 'quorate/client';
import { startTestMember } from 'quorate/testing';

async function reserve(etcd: EtcdClient, seat: string, guest: string): Promise<boolean> {
  return (await etcd.namespace('seats/').txn().ifAbsent(seat).put(seat, guest).commit()).succeeded;
}

await test('only one guest gets the seat', async () => {
  await using member = await startTestMember();
  const results = await Promise.all(['ann', 'bob'].map((guest) => reserve(member.client, '12A', guest)));
  assert.deepEqual(results.sort(), [false, true]);
});
