// Plain JavaScript can pass anything. `as never` stands for such a caller.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { DeleteRangeRequest, services, type WatchResponse } from '@quorate/proto';
import { EtcdClient } from './index.ts';
import { FakeMember } from './testing/fake-member.ts';

const member = await new FakeMember().start();
const client = new EtcdClient({ endpoints: [member.endpoint] });
const { kv } = client;
after(() => {
  client.close();
  member.stop();
});

test('a string in a bytes field is encoded as UTF-8, not as zero bytes', () => {
  for (const key of ['a', 'é€😀', 'k'.repeat(300)]) {
    const request = DeleteRangeRequest.create({ key, rangeEnd: 'b' } as never);
    const decoded = DeleteRangeRequest.decode(DeleteRangeRequest.encode(request));
    assert.deepEqual([decoded.key, decoded.rangeEnd], [Buffer.from(key), Buffer.from('b')]);
  }
});

test('range, watch, deleteRange and nested transaction operations accept strings', async () => {
  await kv.txn({
    compare: [{ key: 'foo', target: 1, createRevision: 0 }],
    success: [{ requestPut: { key: 'foo', value: 'bär' } }],
  });
  assert.deepEqual((await kv.range({ key: 'f', rangeEnd: 'g' })).kvs[0]?.value, Buffer.from('bär'));
  const { events } = await new Promise<WatchResponse>((onResponse) => {
    client.watch({ key: 'foo', startRevision: 1 }, { onResponse });
  });
  assert.equal(events.length, 1);
  assert.equal((await kv.deleteRange({ key: 'foo' })).deleted, 1);
});

test('every field of every request rejects a wrong type by name', () => {
  for (const { request } of Object.values(services).flatMap((service) => Object.values(service))) {
    for (const { property, kind, repeated, bigint } of request.fields) {
      const wrong: unknown[] = [null, () => 0, [null]];
      if (kind !== 'message') wrong.push({}, new Uint16Array(1), new ArrayBuffer(1), bigint ? 1 : 1n);
      if (repeated || !['bytes', 'string'].includes(kind)) wrong.push('1', '');
      if (!repeated) wrong.push([]);
      for (const value of wrong) {
        assert.throws(() => request.encode(request.create({ [property]: value })), {
          name: 'TypeError',
          message: new RegExp(`\\.${property}(\\[\\])? must be `),
        });
      }
    }
  }
});

test('a call with a wrong type fails before anything is sent', async () => {
  member.calls.clear();
  await assert.rejects(kv.deletePrefix([] as never), /TypeError: prefix must be/);
  await assert.rejects(kv.deleteRange({ key: 'a', rangeEnd: [0] as never }), /TypeError: .*rangeEnd/);
  await assert.rejects(kv.deleteRange('a' as never), /TypeError: .*DeleteRangeRequest must be an object/);
  await assert.rejects(kv.put('a', undefined as never), /TypeError: value must be/);
  await assert.rejects(kv.txn({ success: {} as never }), /TypeError: .*success must be an array/);
  assert.throws(() => client.watch({ key: 5 as never }, { onResponse: () => {} }), /TypeError: .*key/);
  assert.equal(member.calls.size, 0);
});
