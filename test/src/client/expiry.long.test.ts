import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OutcomeUnknownError, ValidationError } from '@quorate/client';
import { losingResponses, onEveryServer, QUICK_MEMBER, until } from './servers.ts';

onEveryServer(QUICK_MEMBER, ({ connect }) => {
  it('gives conditional writes an expiry, and keeps no lease for a write that was not applied', async (t) => {
    const etcd = connect(t);
    const ttlOf = async (key: string): Promise<number> =>
      (await etcd.lease.timeToLive((await etcd.entry(key))?.lease ?? 0n)).grantedTTL;
    const leases = async (): Promise<number> => (await etcd.lease.list()).leases.length;

    const txn = etcd
      .txn()
      .ifAbsent('a')
      .put('a', '1', { ttlSeconds: 600 })
      .put('b', '1', { ttlSeconds: 600 })
      .else()
      .put('c', '1', { ttlSeconds: 700 });
    await txn.commit();
    assert.deepEqual([await ttlOf('a'), await ttlOf('b'), await leases()], [600, 600, 1]);
    await txn.commit();
    assert.deepEqual([await ttlOf('c'), await leases()], [700, 2]);

    await etcd.update(
      'd',
      async (value) => {
        if (value === undefined) await etcd.put('d', 'conflict');
        return '1';
      },
      { ttlSeconds: 800 },
    );
    await etcd.update('d', () => '2');
    await etcd.stm((tx) => tx.put('e', '1', { ttlSeconds: 900 }));
    assert.deepEqual([await ttlOf('d'), await ttlOf('e'), await leases()], [800, 900, 4]);

    const expiring = etcd.json().txn().put('f', 1, { ttlSeconds: 600 });
    await assert.rejects(expiring.put('g', undefined).commit(), ValidationError);
    await assert.rejects(expiring.put('f', 2).commit(), { reason: 'duplicateKey' });
    await assert.rejects(etcd.put('', '1', { ttlSeconds: 600 }), { reason: 'emptyKey' });
    assert.equal(await leases(), 4);
    assert.throws(() => etcd.txn().put('f', '1', { ttlSeconds: 1, lease: 1n }), TypeError);
    await assert.rejects(
      etcd.update('f', () => '1', { ttlSeconds: 0 }),
      RangeError,
    );

    const unsure = connect(t, { dial: losingResponses }).txn().put('h', '1', { ttlSeconds: 600 });
    await assert.rejects(unsure.commit(), OutcomeUnknownError);
    assert.equal(await ttlOf('h'), 600);
  });

  it('keeps one lease for a key that any client rewrites in any way', async (t) => {
    const [etcd, other] = [connect(t), connect(t)];
    const leases = async (): Promise<number> => (await etcd.lease.list()).leases.length;
    const before = await leases();
    const expiry = { ttlSeconds: 600 };
    await Promise.all(
      [etcd, other, etcd].map(async (client) => {
        for (let round = 0; round < 10; round++) {
          await client.put('slides', '1', expiry);
          await client.update('slides', (value) => value ?? assert.fail('expired early'), expiry);
          await client.txn().ifAbsent('slides').else().put('slides', '1', expiry).commit();
        }
      }),
    );
    await until('one lease', async () => (await leases()) === before + 1);

    await other.txn().put('slides', '1', expiry).put('sibling', '1', expiry).commit();
    await etcd.put('slides', '2', expiry);
    assert.equal(await etcd.get('sibling'), '1');
    await etcd.put('sibling', '2', expiry);
    await until('two leases', async () => (await leases()) === before + 2);
  });

  it('revokes no lease that the application has granted or used', async (t) => {
    const etcd = connect(t);
    const { ID } = await etcd.lease.grant(600);
    await etcd.kv.put('owned', '1', { lease: ID });
    await etcd.put('owned', '2', { ttlSeconds: 600 });
    await connect(t).put('attached', '1', { lease: (await etcd.entry('owned'))?.lease });
    await etcd.put('owned', '3', { ttlSeconds: 600 });
    assert.equal((await etcd.lease.timeToLive(ID)).grantedTTL, 600);
    assert.equal(await etcd.get('attached'), '1');
  });
});
