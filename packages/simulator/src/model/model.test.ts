import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { difference, header, inAnyOrder, show } from './expected.ts';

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
