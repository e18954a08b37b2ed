import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_HASHED_LENGTH } from '@quorate/base';
import { longKey, unhashedUses } from '@quorate/base/testing';
import { permanent, V2Store } from './index.ts';
import { jsonPartBytes } from './limits.ts';

test('long names are stored, watched and recovered without leaving their hashes to V8', async (t) => {
  const [store, recovered] = [new V2Store(), new V2Store()];
  const { mock } = t.mock.method(Object, 'keys');
  const places = await unhashedUses(() => {
    const paths = ['a', '"', 'é', `b/${longKey('a')}`, `b/${longKey('b')}`].map(
      (end) => `/1/${longKey('')}${end}`,
    );
    for (const path of paths) {
      store.watch(path, false, false, 0);
      store.set(path, false, path === paths[3] ? 'v'.repeat(jsonPartBytes) : longKey('":'), permanent, 0);
    }
    recovered.recover(store.save());
  });
  const names = mock.calls.flatMap(({ result }) => result ?? []);
  mock.restore();
  assert.deepEqual(places, []);
  assert.ok(names.includes('Children') && names.every(({ length }) => length <= MAX_HASHED_LENGTH));
  assert.equal(Buffer.compare(recovered.save(), store.save()), 0);
});
