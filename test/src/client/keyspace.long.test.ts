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
    assert.deepEqual(states, [{ gone: 1 }, { a: 2 }, { a: 2, b: 3, c: null }]);
    assert.deepEqual(invalid, ['map/a']);
  });

  it('keeps the last valid value in a live map, also when it lists again, until the key is deleted', async (t) => {
    const network = new Network();
    const [reader, writer] = [connect(t, network).namespace('typo/'), connect(t)];
    await writer.txn().put('typo/a', '1').put('typo/preloaded', '{').put('typo/new', '{').commit();
    const invalid: string[] = [];
    const map = await reader
      .json()
      .liveMap('', { initial: { preloaded: 0 }, onInvalid: ({ key }) => invalid.push(key) });
    const after = async (write: () => Promise<unknown>): Promise<unknown> => {
      await network.outage(async () => void (await write()));
      const revision = await writer.put('typo/end', '0');
      await map.waitFor(() => map.revision >= revision);
      return [map.get('a'), map.get('preloaded'), map.has('new')];
    };
    await map.waitFor(() => map.revision > 0);
    const mistype = () => writer.put('typo/a', '{');
    assert.deepEqual(await after(mistype), [1, 0, false]);
    assert.deepEqual(invalid, ['typo/new', 'typo/preloaded', 'typo/a']);
    assert.deepEqual(await after(() => writer.put('typo/a', '2').then(mistype)), [2, 0, false]);
    const compact = async () => writer.kv.compact({ revision: await mistype().then(mistype) });
    assert.deepEqual(await after(compact), [2, 0, false]);
    assert.deepEqual(await after(() => writer.delete('typo/a').then(mistype)), [undefined, 0, false]);
  });

  it('does not merge binary keys that read as the same string', async (t) => {
    const keys = connect(t).namespace('binary/');
    await keys.put('\ufffd', 'text');
    const invalid: string[] = [];
    await using map = await keys.liveMap('', { onInvalid: ({ message }) => invalid.push(message) });
    await keys.put(Buffer.of(0xfe), 'binary');
    await assert.rejects(keys.getAll(), /etcd\.kv/);
    await keys.delete(Buffer.of(0xfe));
    await keys.put('end', '');
    await map.waitFor(() => map.has('end'));
    assert.deepEqual(Object.fromEntries(map), { '\ufffd': 'text', end: '' });
    assert.match(invalid.join(), /etcd\.kv/);
  });

  it('refuses to commit a transaction whose calls were discarded, but not a shared base', async (t) => {
    const keys = connect(t).namespace('chain/');
    type Txn = ReturnType<typeof keys.txn>;
    const calls: ((txn: Txn) => unknown)[] = [
      (txn) => txn.put('b', '').put('c', ''),
      (txn) => txn.else(),
      (txn) => txn.in(keys.json()).put('b', 1),
    ];
    for (const call of calls) {
      for (const txn of [keys.txn(), keys.txn().ifAbsent('a'), keys.txn().put('a', '')]) {
        call(txn);
        await assert.rejects(txn.commit(), { name: 'TypeError', message: /txn = txn\.put/ });
      }
    }
    const unguarded = keys.txn();
    unguarded.ifAbsent('a');
    await assert.rejects(unguarded.commit(), TypeError);
    assert.equal(await keys.count(), 0);

    const base = keys.txn().put('base', '');
    const [first, second] = [base.put('a', '').put('b', ''), base.put('c', '')];
    for (const txn of [first, first]) await txn.commit();
    await assert.rejects(base.commit(), TypeError);
    for (const txn of [second, base]) await txn.commit();
    assert.deepEqual([...(await keys.getAll()).keys()], ['a', 'b', 'base', 'c']);
  });

  it('refuses to write back a JSON number that it has rounded', async (t) => {
    const text = connect(t).namespace('round/');
    const json = text.json<Record<string, unknown>>();
    const any: StandardSchema<object> = {
      '~standard': { validate: (value) => ({ value: value as object }) },
    };
    const changes = [
      () => json.update('a', (value) => ({ ...value, n: 2 })),
      () => json.update('a', (value) => ({ id: JSON.stringify(value?.['id']) })),
      () => text.json(any, { encode: (value) => value }).update('a', (value) => ({ ...value })),
      () => text.stm(async (tx) => tx.in(json).put('b', { moved: await tx.in(json).get('a') })),
    ];
    const rounded = [
      '1234567890123456789',
      '-9007199254740993',
      String(2n ** 62n),
      String(10n ** 21n),
      '0.50000000000000000001',
      '1e400',
    ];
    for (const id of rounded) {
      const stored = `{"s":"\\\\","id":[${id}],"n":1}`;
      await text.put('a', stored);
      for (const change of changes)
        await assert.rejects(change(), { name: 'ValidationError', key: 'round/a', message: /text\(\)/ });
      assert.deepEqual(Object.fromEntries(await text.getAll()), { a: stored });
      assert.deepEqual(await json.update('a', (value) => ({ n: value?.['n'] })), { n: 1 });
    }
    const exact =
      '9007199254740992,1234567890123456800,1.50,1E3,0.0,1e-7,0.10000000000000001,"\\"1234567890123456789"';
    await text.put('a', `{"id":[${exact}]}`);
    for (const change of changes) await change();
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
