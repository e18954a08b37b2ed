import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { WatchCreateRequest, WatchResponse } from '@quorate/proto';
import { difference, header, inAnyOrder, show } from './expected.ts';
import { EMPTY_STATE } from './state.ts';
import { WatchStreamModel } from './watch-stream.ts';

test('the model runs no code from outside its folder', () => {
  const folder = new URL('.', import.meta.url);
  const imports = readdirSync(folder)
    .filter((name) => /^[^.]+\.js$/.test(name))
    .flatMap((name) => readFileSync(new URL(name, folder), 'utf8').match(/^import .*/gm) ?? []);
  assert.ok(imports.length > 0);
  assert.deepEqual(
    imports.filter((line) => !/from ["']\.\//.test(line)),
    [],
  );
});

test('a response differs if it lacks an expected field, or has another', () => {
  const kv = { key: 'a', value: 'b' };
  assert.equal(difference({ prevKv: kv }, { prevKv: { ...kv, lease: 0n }, kvs: [], more: false }), undefined);
  for (const [expected, actual] of [
    [{ prevKv: kv }, {}],
    [{ prevKv: kv }, { prevKv: { ...kv, value: '' } }],
    [{ prevKv: kv }, { prevKv: { ...kv, lease: 1n } }],
    [{}, { prevKv: {} }],
    [{ kvs: [kv] }, { kvs: [] }],
    [{ keys: inAnyOrder(['a']) }, {}],
    [{ keys: inAnyOrder(['a', 'b']) }, { keys: ['a', 'a'] }],
    [header(2), { revision: 2 }],
  ])
    assert.notEqual(difference(expected, actual), undefined, show(actual));
});

test('a watch may lack only the put that a txn has deleted at the revision of a compaction', () => {
  const put = { key: 'a', value: '', createRevision: 2, modRevision: 2, version: 1, lease: 0n };
  const deletion = { ...put, createRevision: 0, version: 0 };
  const other = { ...put, key: 'b' };
  const keys = { revision: 2, kvs: [other], changes: [put, deletion, other], previous: EMPTY_STATE.keys };
  const accepts = (compacted: number, kvs: (typeof put)[]): boolean => {
    const model = new WatchStreamModel([{ ...EMPTY_STATE, keys, compacted }], 'root');
    const request = { ...WatchCreateRequest.create(), key: 'a', rangeEnd: 'c', startRevision: 2 };
    const respond = (fields: object): string | undefined =>
      model.received({
        ...WatchResponse.create(),
        header: { clusterId: 1n, memberId: 1n, raftTerm: 1, revision: 2 },
        ...fields,
      } as never);
    model.sent({ createRequest: request }, 0);
    assert.equal(respond({ created: true }), undefined);
    return respond({ events: kvs.map((kv) => ({ type: kv.version === 0 ? 1 : 0, kv })) }) === undefined;
  };
  assert.equal(accepts(2, [put, deletion, other]), true);
  assert.equal(accepts(2, [deletion, other]), true);
  assert.equal(accepts(2, [put, other]), false);
  assert.equal(accepts(2, [put, deletion]), false);
  assert.equal(accepts(1, [deletion, other]), false);
});
