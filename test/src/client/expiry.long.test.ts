import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type EtcdClient, OutcomeUnknownError, ValidationError } from '@quorate/client';
import { LAST_RELEASE } from '../harness/tools.ts';
import {
  connectReleased,
  losingResponses,
  onEveryServer,
  QUICK_MEMBER,
  until,
  withRelease,
} from './servers.ts';

const expiry = { ttlSeconds: 600 };
const leaseOf = async (etcd: EtcdClient, key: string): Promise<bigint> =>
  (await etcd.entry(key))?.lease ?? assert.fail(`${key} is gone`);

/** Writes a key several times, and returns its last lease. */
async function rewritten(etcd: EtcdClient, key: string): Promise<bigint> {
  for (let write = 0; write < 4; write++) await etcd.put(key, '1', expiry);
  return leaseOf(etcd, key);
}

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

  it('attaches a new lease with every kind of write, so that a former owner has no hold on the key', async (t) => {
    const [former, successor] = [connect(t), connect(t)];
    const earlier = [await rewritten(former, 'primary')];
    const writes = [
      () => successor.put('primary', 'new', expiry),
      () => successor.update('primary', () => 'new', expiry),
      () => successor.stm((tx) => tx.put('primary', 'new', expiry)),
      () => successor.txn().put('primary', 'new', expiry).commit(),
      () => successor.txn().ifAbsent('primary').else().put('primary', 'new', expiry).commit(),
    ];
    for (const write of [...writes, ...writes]) {
      await write();
      const lease = await leaseOf(successor, 'primary');
      assert.ok(!earlier.includes(lease), `${write} reused a lease`);
      earlier.push(lease);
    }
    for (const lease of earlier.slice(0, -1)) await former.lease.revoke(lease);
    assert.equal(await successor.get('primary'), 'new');
  });

  it('gives each write its own TTL, and leaves the other keys of the replaced lease alone', async (t) => {
    const etcd = connect(t);
    await etcd.txn().put('slides', '1', expiry).put('sibling', '1', expiry).commit();
    for (const ttlSeconds of [700, 600, 700, 600, 600 + 2 ** 15]) {
      await etcd.put('slides', '1', { ttlSeconds });
      assert.equal((await etcd.lease.timeToLive(await leaseOf(etcd, 'slides'))).grantedTTL, ttlSeconds);
    }
    assert.equal(await etcd.get('sibling'), '1');
  });

  it(`shares a key with ${LAST_RELEASE} clients`, withRelease, async (t) => {
    const etcd = connect(t);
    const older = await connectReleased(t, etcd);
    for (const [former, successor] of [
      [older, etcd],
      [etcd, older],
    ] as const) {
      const replaced = await rewritten(former, 'shared');
      const lease = await rewritten(successor, 'shared');
      await former.lease.revoke(replaced);
      assert.equal(await leaseOf(former, 'shared'), lease);
      assert.equal((await etcd.lease.timeToLive(lease)).grantedTTL, expiry.ttlSeconds);
    }
  });

  it('leaves a replaced lease usable', async (t) => {
    const [etcd, other] = [connect(t), connect(t)];
    const lease = await rewritten(etcd, 'parent');
    await etcd.put('parent', '2', expiry);
    await etcd.txn().ifAbsent('parent').put('parent', '3', expiry).commit();
    await other.put('child', '1', { lease });
    await etcd.put('parent', '4', expiry);
    assert.notEqual(await leaseOf(etcd, 'parent'), lease);
    assert.equal(await leaseOf(etcd, 'child'), lease);
  });

  it('restarts the time only for a write that is applied', async (t) => {
    const etcd = connect(t);
    const left = async (key: string): Promise<number> =>
      (await etcd.lease.timeToLive(await leaseOf(etcd, key))).TTL;
    await rewritten(etcd, 'renewed');
    await rewritten(etcd, 'kept');
    await until('older leases', async () => (await left('kept')) < 598);
    await etcd.txn().ifAbsent('kept').put('kept', '2', expiry).commit();
    assert.ok((await left('kept')) < 598);
    const startMs = performance.now();
    await etcd.put('renewed', '2', expiry);
    assert.ok((await left('renewed')) >= 599 - (performance.now() - startMs) / 1000);
  });

  it('lets an application revoke the replaced leases itself', async (t) => {
    const etcd = connect(t);
    const first = await rewritten(etcd, 'tidy');
    await etcd.put('tidy', '2', expiry);
    await etcd.lease.revoke(first);
    const second = await leaseOf(etcd, 'tidy');
    await rewritten(etcd, 'tidy');
    await etcd.lease.revoke(second);
    assert.equal(await etcd.get('tidy'), '1');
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
