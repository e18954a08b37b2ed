import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GrpcCode } from '@quorate/base';
import { services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { registerV3 } from '../register.ts';
import { call, failure, start } from '../testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../testing/memory-member.ts';

const member = await createMemoryMember();
const router = new GrpcRouter();
registerV3(router, member.api, testWorld);
after(() => member.stop());
const { kv } = member.api;
const { Space } = services.Activity;

test('a space scan counts each revision once, across portions and within one txn', async () => {
  for (let round = 0; round < 3; round++) {
    const txn = kv.beginWrite();
    for (let at = 0; at < 2000; at++) txn.put(Buffer.from(`/jobs/${at}/spec`), Buffer.alloc(10), 0n, false);
    txn.end();
  }
  const { prefixes } = await call(router, Space, {});
  const sum = (field: 'keys' | 'revisions'): number => prefixes.reduce((all, row) => all + row[field], 0);
  assert.deepEqual([sum('keys'), sum('revisions'), prefixes.length], [2000, 6000, 100]);
  assert.ok(prefixes.some(({ name, keys }) => Buffer.from(name).toString() === '/jobs/' && keys > 1900));
});

test('a space scan can list the children of one prefix', async () => {
  for (const key of ['/d/a/1', '/d/a/b/2', '/d/file', '/e/1', `/d/${'x'.repeat(2000)}`])
    await call(router, services.KV.Put, { key: Buffer.from(key) });
  const { prefixes } = await call(router, Space, { prefix: Buffer.from('/d/'), children: true });
  assert.deepEqual(
    prefixes.map(({ name, keys }) => `${Buffer.from(name)} ${keys}`),
    ['/d/a/ 2', '/d/file 1', ' 1'],
  );
  assert.equal((await failure(router, Space, { prefix: Buffer.alloc(2000) })).code, GrpcCode.InvalidArgument);
});

test('the record of a revision bump is not counted as a key', async (t) => {
  t.mock.method(kv, 'storedRecords', () => [[{ key: Buffer.alloc(0), sizeBytes: 0, isLive: true }]]);
  assert.deepEqual((await call(router, Space, {})).prefixes, []);
});

test('a space scan runs in slices, one at a time, and stops when its client leaves', async (t) => {
  let portions = 0;
  const endless = t.mock.method(kv, 'storedRecords', function* () {
    for (; ; portions++) yield [];
  });
  const scan = start(router, Space, {});
  assert.equal((await failure(router, Space, {})).code, GrpcCode.ResourceExhausted);
  await call(router, services.KV.Put, { key: Buffer.from('k') });
  scan.cancel();
  const before = portions;
  await nextTurn();
  await nextTurn();
  assert.equal(portions, before);
  endless.mock.restore();
  await call(router, Space, {});
});
