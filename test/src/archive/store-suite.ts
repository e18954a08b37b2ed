// The rules of the archive's ObjectStore interface.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { openObjectStore } from '@quorate/server/internal';

type Store = ReturnType<typeof openObjectStore>;

async function names(store: Store, ...query: Parameters<Store['list']>): Promise<string[]> {
  const all: string[] = [];
  for await (const page of store.list(...query)) all.push(...page);
  return all.sort();
}

/** @param store empty @param count how many objects to list */
export async function checkStore(store: Store, count: number): Promise<void> {
  assert.deepEqual(await names(store), []);
  assert.deepEqual(await names(store, 'a'), []);
  assert.equal(await store.get('a/missing'), undefined);
  await store.delete('a/missing');

  for (const bytes of [randomBytes(5_000_000), Buffer.alloc(0), randomBytes(20).subarray(3, 9)]) {
    await store.put('a/one', bytes);
    assert.ok(bytes.equals((await store.get('a/one'))!), 'a put replaces the object');
  }
  const versions = [randomBytes(100_000), randomBytes(200_000)];
  await Promise.all(versions.map((bytes) => store.put('ab/two', bytes)));
  const winner = (await store.get('ab/two'))!;
  assert.ok(
    versions.some((bytes) => bytes.equals(winner)),
    'concurrent puts do not mix',
  );
  assert.deepEqual(await names(store), ['a/one', 'ab/two']);
  assert.deepEqual(await names(store, 'a'), ['a/one']);
  for (const name of ['a/one', 'ab/two']) await store.delete(name);
  assert.equal(await store.get('a/one'), undefined);

  const many = Array.from({ length: count }, (_, at) => `many/${String(at).padStart(5, '0')}`);
  for (let at = 0; at < count; at += 20) {
    await Promise.all(many.slice(at, at + 20).map((name) => store.put(name, Buffer.from(name))));
  }
  assert.deepEqual(await names(store), many);

  // A skip may lead to a name that does not exist, or past the end of a folder.
  await store.put('next/one', Buffer.alloc(1));
  for (const folder of [undefined, 'many']) {
    for (const target of [`${many.at(-9)}-`, 'many/m']) {
      let skippedFrom = target;
      const listed = await names(store, folder, (last) => {
        if (last < skippedFrom) skippedFrom = last;
        return target;
      });
      const all = folder === undefined ? [...many, 'next/one'] : many;
      assert.deepEqual(
        listed,
        all.filter((name) => name <= skippedFrom || name > target),
      );
    }
  }
  for await (const page of store.list()) await Promise.all(page.map((name) => store.delete(name)));
  assert.deepEqual(await names(store), [], 'a listing goes on after its objects were deleted');
}
