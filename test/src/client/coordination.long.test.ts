import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Claim, ClaimLostError, Mutex, Session } from '@quorate/client';
import { eventually } from '../harness/cluster.ts';
import { Network, onEveryServer } from './servers.ts';

onEveryServer({ size: 1, args: ['--heartbeat-interval=20', '--election-timeout=200'] }, ({ connect }) => {
  it('excludes callers that share a client, with rising tokens, and leaves no lease', async (t) => {
    const etcd = connect(t);
    let holders = 0;
    let lastToken = 0;
    const work = async ({ token }: Claim): Promise<void> => {
      assert.equal(++holders, 1);
      assert.ok(token > lastToken);
      lastToken = token;
      assert.equal(await etcd.tryLock('shared'), undefined);
      holders--;
    };
    await Promise.all(Array.from({ length: 5 }, () => etcd.withLock('shared', work)));
    await assert.rejects(
      etcd.withLock('shared', () => Promise.reject(new Error('failed'))),
      /failed/,
    );
    assert.deepEqual((await etcd.lease.list()).leases, []);
  });

  it('waits for a Mutex, and leaves the queue on timeout or abort', async (t) => {
    const etcd = connect(t);
    await using session = await Session.open(etcd);
    {
      await using mutex = new Mutex(session, 'queue');
      await mutex.lock();
      await assert.rejects(etcd.lock('queue', { timeoutMs: 100 }), { name: 'TimeoutError' });
      await assert.rejects(etcd.lock('queue', { signal: AbortSignal.abort() }), { name: 'AbortError' });
    }
    await eventually('an empty queue', 8000, async () => (await etcd.count('queue/')) === 0 || undefined);
    await using lock = await etcd.tryLock('queue');
    assert.equal(lock?.held, true);
  });

  it('aborts and fences a holder whose lease is revoked or whose key is deleted', async (t) => {
    const etcd = connect(t);
    for (const steal of [
      ({ lease }: Claim) => etcd.lease.revoke(lease),
      ({ key }: Claim) => etcd.delete(key),
    ]) {
      const work = async (lock: Claim): Promise<void> => {
        const fenced = etcd.txn().ifHeld(lock);
        assert.equal((await fenced.commit()).succeeded, true);
        await steal(lock);
        assert.equal((await fenced.commit()).succeeded, false);
        await delay(30_000, undefined, { signal: lock.signal });
      };
      await assert.rejects(etcd.withLock('stolen', work, { ttlSeconds: 600 }), ClaimLostError);
    }
  });

  it('keeps a lock through a reconnect and compaction, and notices a deletion hidden by them', async (t) => {
    const network = new Network();
    const [holder, other] = [connect(t, network), connect(t)];
    const kept = await holder.lock('kept', { ttlSeconds: 600 });
    const deleted = await holder.lock('deleted', { ttlSeconds: 600 });
    await network.outage(async () => {
      await other.delete(deleted.key);
      await other.kv.compact({ revision: await other.put('x', '') });
    });
    await deleted.ended;
    assert.equal(kept.held, true);
    holder.close();
    assert.match(String(kept.signal.reason), /the client was closed/);
  });

  it('elects one leader at a time and reports each', async (t) => {
    const space = connect(t).namespace('elections/').json<number>();
    const leaders = space.watchLeader('e');
    const next = async (): Promise<unknown> => (await leaders.next()).value?.value;
    assert.equal(await next(), undefined);
    const first = await space.campaign('e', 1);
    assert.equal(await next(), 1);
    const second = space.withLeadership('e', 3, next);
    await eventually('two candidates', 20_000, async () => (await space.count()) === 2 || undefined);
    await first.update(2);
    assert.equal(await next(), 2);
    assert.equal((await space.leader('e'))?.createRevision, first.token);
    await first.release();
    assert.equal(await second, 3);
    await assert.rejects(first.update(4), ClaimLostError);
  });

  it('lets a new registration replace an old one, whose release then deletes nothing', async (t) => {
    const etcd = connect(t);
    const old = await etcd.register('service', 'old');
    const current = await etcd.register('service', 'new');
    await old.ended;
    await old.release();
    assert.equal(await etcd.get('service'), 'new');
    await current.release();
    assert.equal(await etcd.get('service'), undefined);
  });
});
