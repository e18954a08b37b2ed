import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Keyspace } from '../keyspace.ts';
import { setUp } from '../testing/memory-cluster.ts';
import { ValidationError } from './codec.ts';
import type { Watcher } from './watcher.ts';

function watches(t: TestContext) {
  const { cluster, scope } = setUp(t);
  const reported: unknown[] = [];
  return {
    cluster,
    etcd: new Keyspace(scope),
    reported,
    onError: (error: unknown) => void reported.push(error),
    /** The changes so far, and the error that has ended the loop. */
    async read(watcher: Watcher<unknown>) {
      const changes: unknown[] = [];
      void cluster.pass().then(() => watcher.close());
      try {
        for await (const { key, value, previous } of watcher) changes.push([key, value, previous]);
      } catch (error) {
        return { changes, error };
      }
      return { changes };
    },
  };
}

test('a watch reports an invalid value with its revision, and loses nothing if it resumes after that', async (t) => {
  const { cluster, etcd, read, onError, reported } = watches(t);
  const { revision } = await etcd
    .txn()
    .put('k/a', '1')
    .put('k/b', '{')
    .put('k/c', '3')
    .put('k/d', '}')
    .commit();
  cluster.write('k/b', '2');
  const { changes, error } = await read(etcd.json().watchPrefix('k/', { startRevision: 1, onError }));
  assert.deepEqual(changes, [
    ['k/a', 1, undefined],
    ['k/c', 3, undefined],
  ]);
  assert.ok(error instanceof ValidationError);
  assert.equal(reported[0], error);
  assert.deepEqual(
    reported.map((each) => each instanceof ValidationError && [each.key, each.revision]),
    [
      ['k/b', revision],
      ['k/d', revision],
    ],
  );
  const resumed = await read(etcd.json().watchPrefix('k/', { startRevision: revision + 1, onError }));
  assert.deepEqual(resumed, { changes: [['k/b', 2, undefined]] });

  assert.ok((await read(etcd.json().watchKey('k/d', { startRevision: 1 }))).error instanceof ValidationError);
  assert.deepEqual(cluster.warnings, []);
  await cluster.expectIdle();
});

test('an invalid previous value is undefined, so that a correction or a delete is reported', async (t) => {
  const { cluster, etcd, read, onError, reported } = watches(t);
  for (const value of ['{', '1', '2', '{', undefined]) cluster.write('k', value);
  const from = (startRevision: number) =>
    read(etcd.json().watchKey('k', { startRevision, previous: true, onError }));
  assert.deepEqual((await from(3)).changes, [
    ['k', 1, undefined],
    ['k', 2, 1],
  ]);
  assert.deepEqual([await from(6), reported.length], [{ changes: [['k', undefined, undefined]] }, 1]);
});

test('a watch reports the error of a schema that throws', async (t) => {
  const { cluster, etcd, read, onError, reported } = watches(t);
  const error = new Error('broken');
  const keyspace = etcd.json({ '~standard': { validate: () => Promise.reject(error) } });
  cluster.write('k', '1');
  const outcome = await read(keyspace.watchKey('k', { startRevision: 1, onError }));
  assert.deepEqual([outcome, reported], [{ changes: [], error }, [error]]);
});
