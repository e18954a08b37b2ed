import assert from 'node:assert/strict';
import { it } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { ConflictError, type StandardSchema, ValidationError } from '@quorate/client';
import { Network, onEveryServer, take } from './servers.ts';

/** Asynchronous, and with different input and output types. */
const day: StandardSchema<Date, string> = {
  '~standard': {
    validate: async (value) =>
      typeof value === 'string' && Date.parse(value) > 0
        ? { value: new Date(value) }
        : { issues: [{ message: 'not a date', path: [{ key: 'day' }] }] },
  },
};

onEveryServer({ size: 1, args: ['--heartbeat-interval=20', '--election-timeout=200'] }, ({ connect }) => {
  it('starts a listing after any key, in both orders, and stays within its prefix', async (t) => {
    const etcd = connect(t);
    const numbers = etcd.namespace('after/').json<number>();
    const bytes = (key: string): Buffer => Buffer.from(key, 'latin1');
    const keys = ['', 'a', 'b', 'b\0', 'b1', 'b\xff', 'c', '\xff\xff'];
    for (const [index, key] of keys.entries()) await numbers.put(bytes(key), index);
    for (const outside of ['after.', 'after0']) await etcd.put(outside, 'no number');
    for (const { prefix, after, reverse } of combinations({
      prefix: ['', 'b', '\xff'],
      after: [...keys, 'b0', '\xff\xff\xff'],
      reverse: [false, true],
    })) {
      const expected = keys.filter((key) => key.startsWith(prefix) && (reverse ? key < after : key > after));
      const listed = await take(
        numbers.list(bytes(prefix), { startAfter: bytes(after), reverse, pageSize: 3 }),
      );
      assert.deepEqual(
        listed.map(({ value }) => keys[value]),
        reverse ? expected.reverse() : expected,
      );
    }
    assert.deepEqual([...(await numbers.getAll('', { startAfter: 'a', limit: 1 }))], [['b', 2]]);
    // As the end of a range, these would mean one key and all keys.
    for (const startAfter of ['', '\0'])
      assert.deepEqual(await take(etcd.list('', { startAfter, reverse: true })), []);
    await assert.rejects(take(etcd.list('', { startAfter: 1 as never })), /TypeError: startAfter/);
    await etcd.deletePrefix('after');
  });

  it('deletes only the range or namespace that was named', async (t) => {
    const etcd = connect(t);
    for (const key of ['a', 'a1', 'b', 'b/1', 'b0']) await etcd.put(key, '');
    assert.equal((await etcd.kv.deleteRange({ key: 'a', rangeEnd: 'b' })).deleted, 2);
    assert.equal(await etcd.namespace('b/').deletePrefix(''), 1);
    await assert.rejects(etcd.deletePrefix(''), /would delete every key/);
    await assert.rejects(etcd.txn().deletePrefix('').commit(), /would delete every key/);
    await assert.rejects(etcd.namespace('b').deletePrefix(undefined as never), /prefix must be/);
    assert.deepEqual(Object.fromEntries(await etcd.getAll()), { b: '', b0: '' });
    assert.deepEqual([await etcd.delete('b'), await etcd.delete('b')], [true, false]);
  });

  it('stores text, bytes and JSON, and validates reads and writes', async (t) => {
    const space = connect(t).namespace('välues/');
    await space.bytes().put('raw', Uint8Array.of(255));
    assert.deepEqual(await space.bytes().get('raw'), Buffer.of(255));
    await assert.rejects(space.get('raw'), /not valid UTF-8/);
    const days = space.json(day);
    await days.put('d', '2020-01-02');
    await assert.rejects(days.put('d', 'soon'), /key "välues\/d": day: not a date/);
    await assert.rejects(space.json().put('d', undefined), ValidationError);
    assert.deepEqual(await days.getAll('d'), new Map([['d', new Date('2020-01-02')]]));
    await space.put('d', '1');
    await assert.rejects(days.get('d'), ValidationError);
    const committed = await days.txn().get('d').delete('raw').commit();
    assert.equal(committed.succeeded, true);
    assert.throws(() => committed.values, ValidationError);
  });

  it('lists all pages at one revision', async (t) => {
    const space = connect(t).namespace('pages/');
    for (const key of ['1', '1\0', '2', '3']) await space.put(key, 'old');
    const seen: string[] = [];
    for await (const { key, value } of space.list('', { pageSize: 1 })) {
      seen.push(key + value);
      await space.txn().delete('2').put('3', 'new').put('4', 'new').commit();
    }
    assert.deepEqual(seen, ['1old', '1\0old', '2old', '3old']);
  });

  it('runs one branch of a transaction, across keyspaces', async (t) => {
    const space = connect(t).namespace('txn/');
    const create = space
      .txn()
      .ifAbsent('a')
      .put('a', '1')
      .else()
      .get('a')
      .in(space.json())
      .get('a')
      .get('none');
    assert.deepEqual((await create.commit()).values, []);
    assert.deepEqual((await create.commit()).values, ['1', 1, undefined]);
    const txn = space.txn();
    const conditions = [
      txn.ifValue('a', '1'),
      txn.ifValue('a', ''),
      txn.ifPresent('a'),
      txn.if('a', 'modRevision', '<', 2),
    ];
    assert.deepEqual(await Promise.all(conditions.map(async (each) => (await each.commit()).succeeded)), [
      true,
      false,
      true,
      false,
    ]);
    assert.throws(() => txn.if('a', 'version', '>=' as never, 1), /operator must be one of/);
    assert.throws(() => create.ifAbsent('b'), /conditions must come before/);
  });

  it('loses no concurrent update, and keeps the lease', async (t) => {
    const counters = connect(t).namespace('update/').json<number>();
    await counters.put('n', 0, { ttlSeconds: 600 });
    const results = await Promise.all(
      Array.from({ length: 12 }, () => counters.update('n', (n = 0) => n + 1)),
    );
    assert.equal(new Set(results).size, 12);
    const entry = await counters.entry('n');
    assert.equal(entry?.value, 12);
    assert.notEqual(entry.lease, 0n);
    await assert.rejects(
      counters.update('n', () => counters.put('n', 0), { maxAttempts: 2 }),
      ConflictError,
    );
  });

  it('gives an STM one snapshot, and retries after a conflict or compaction', async (t) => {
    const etcd = connect(t);
    const space = etcd.namespace('stm/').json<number>();
    const seen: unknown[] = [];
    let attempt = 0;
    await space.stm(async (tx) => {
      const a = await tx.get('a');
      if (++attempt < 3) {
        const { revision } = await space.txn().put('a', attempt).put('b', attempt).commit();
        if (attempt === 2) await etcd.kv.compact({ revision });
      }
      seen.push(`${a} ${await tx.get('b')}`);
      tx.delete('a');
      tx.in(etcd).put('stm/c', String(attempt));
    });
    assert.deepEqual(seen, ['undefined undefined', '2 2']);
    assert.deepEqual(Object.fromEntries(await space.getAll()), { b: 2, c: 3 });
  });

  it('resumes a watch without a gap, and ends it on abort or close', async (t) => {
    const network = new Network();
    const [reader, writer] = [connect(t, network), connect(t)];
    const watcher = reader.namespace('watch/').watchPrefix();
    await watcher.ready;
    await writer.put('watch/a', '1');
    await network.outage(() => writer.txn().delete('watch/a').put('watch/b', '2').commit());
    assert.deepEqual(
      (await take(watcher, 3)).map(({ type, key, value }) => `${type} ${key} ${value}`),
      ['put a 1', 'delete a undefined', 'put b 2'],
    );
    assert.deepEqual(await take(reader.watchKey('x', { signal: AbortSignal.timeout(20) })), []);
    const pending = take(reader.watchKey('x'));
    reader.close();
    assert.deepEqual([await pending, await take(reader.watchKey('x'))], [[], []]);
  });

  it('after compaction fails a watch, but lists a live map again', async (t) => {
    const network = new Network();
    const [reader, writer] = [connect(t, network), connect(t)];
    await writer.put('map/gone', '1');
    const states: unknown[] = [];
    const invalid: string[] = [];
    const map = await reader
      .namespace('map/')
      .json()
      .liveMap('', {
        onChange: (current) => states.push(Object.fromEntries(current)),
        onInvalid: ({ key }) => invalid.push(key),
      });
    const watcher = reader.watchPrefix('map/');
    await watcher.ready;
    await network.outage(async () => {
      await writer.delete('map/gone');
      await writer.kv.compact({ revision: await writer.put('map/a', '2') });
    });
    await assert.rejects(take(watcher), { reason: 'compacted' });
    await map.waitFor(() => map.has('a'));
    await writer.txn().put('map/a', '{').put('map/b', '3').put('map/c', 'null').commit();
    await map.waitFor(() => map.has('b'));
    assert.deepEqual(states, [{ gone: 1 }, { a: 2 }, { b: 3, c: null }]);
    assert.deepEqual(invalid, ['map/a']);
  });

  it('reports rejected writes as not applied', async (t) => {
    const etcd = connect(t);
    await assert.rejects(etcd.put('a', '', { lease: 1n }), {
      outcome: 'not-applied',
      reason: 'leaseNotFound',
    });
    await assert.rejects(etcd.put('a', Buffer.alloc(3_000_000)), { outcome: 'not-applied' });
  });
});
