import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Claim, ClaimLostError, type ClientOptions, ValidationError } from '@quorate/client';
import { connectGrpc } from '@quorate/wire';
import { losingResponses, Network, onEveryServer, take, until } from './servers.ts';

onEveryServer({ size: 1, args: ['--heartbeat-interval=20', '--election-timeout=200'] }, ({ connect }) => {
  it('queues a candidate again after an outage that outlasts its lease', async (t) => {
    const network = new Network();
    const etcd = connect(t);
    const first = await etcd.campaign('requeue', 'first', { ttlSeconds: 600 });
    const standby = connect(t, { dial: network.dial }).campaign('requeue', 'second', { ttlSeconds: 2 });
    await until('two candidates', async () => (await etcd.count('requeue/')) === 2);
    await network.outage(() => until('the expiry', async () => (await etcd.count('requeue/')) === 1));
    await first.release();
    assert.ok((await standby).token > first.token);
  });

  it('runs one leader task at a time, and again after a loss', async (t) => {
    const etcd = connect(t, { dial: losingResponses });
    const terms: { readonly signal: AbortSignal; readonly claim: Claim }[] = [];
    const errors: unknown[] = [];
    const leaders = ['a', 'b'].map((name) =>
      etcd.lead('lead', name, (signal, claim) => terms.push({ signal, claim }), {
        ttlSeconds: 600,
        onError: (error) => errors.push(error),
      }),
    );
    for (let count = 1; count <= 3; count++) {
      await until(
        'the next leader',
        () => terms.length === count && terms.slice(0, -1).every(({ signal }) => signal.aborted),
      );
      assert.equal(leaders.filter(({ claim }) => claim !== undefined).length, 1);
      if (count < 3) await etcd.lease.revoke(terms.at(-1)?.claim.lease ?? 0n);
    }
    await Promise.all(leaders.map((leader) => leader.stop()));
    const tokens = terms.map(({ claim }) => claim.token);
    assert.deepEqual(
      tokens,
      [...new Set(tokens)].sort((a, b) => a - b),
    );
    assert.ok(terms.every(({ signal }) => signal.aborted));
    assert.ok(errors.some((error) => error instanceof ClaimLostError));
    await until('an empty election', async () => (await etcd.count('lead/')) === 0);
    await assert.rejects(etcd.lead('lead', 'c', () => assert.fail('bug')).done, /bug/);
    assert.equal(await etcd.leader('lead'), undefined);
  });

  it('registers again after a loss, but yields to a successor', async (t) => {
    const etcd = connect(t, { dial: losingResponses });
    await using standing = etcd.keepRegistered('instance', 'old');
    await until('the registration', () => standing.claim !== undefined);
    await etcd.lease.revoke(standing.claim?.lease ?? 0n);
    await until('the second registration', async () => (await etcd.get('instance')) === 'old');
    const successor = await etcd.register('instance', 'new');
    await delay(600);
    assert.equal(successor.held, true);
    await successor.release();
    await until('the third registration', () => standing.claim !== undefined);
    assert.equal(await etcd.get('instance'), 'old');
  });

  it('yields to a successor that registers between its check and its write', async (t) => {
    const other = connect(t);
    let beforeNextTxn: (() => Promise<unknown>) | undefined;
    const dial: ClientOptions['dial'] = (target, options) => {
      const channel = connectGrpc(target, options);
      const unary = channel.unary.bind(channel);
      channel.unary = async (path, request, settings) => {
        const interruption = path.endsWith('/Txn') ? beforeNextTxn : undefined;
        if (interruption === undefined) return unary(path, request, settings);
        beforeNextTxn = undefined;
        await interruption();
        return unary(path, request, settings).finally(() => {
          hasWritten = true;
        });
      };
      return channel;
    };
    let hasWritten = false;
    let successor: Claim | undefined;
    await using standing = connect(t, { dial }).keepRegistered('raced', 'old');
    await until('the registration', () => standing.claim !== undefined);
    beforeNextTxn = async () => {
      successor = await other.register('raced', 'new');
    };
    await other.lease.revoke(standing.claim?.lease ?? 0n);
    await until('the write', () => hasWritten);
    assert.equal(await other.get('raced'), 'new');
    await successor?.release();
    await until('the second registration', async () => (await other.get('raced')) === 'old');
  });

  it('admits as many holders as a semaphore has permits', async (t) => {
    const semaphore = connect(t, { dial: losingResponses }).semaphore('permits', 2);
    const [first, second] = [await semaphore.acquire(), await semaphore.tryAcquire()];
    assert.equal(await semaphore.tryAcquire(), undefined);
    let holders = 1;
    let most = 0;
    const work = async (): Promise<void> => {
      most = Math.max(most, ++holders);
      await delay(10);
      holders--;
    };
    const waiting = Promise.all(Array.from({ length: 4 }, () => semaphore.withPermit(work)));
    // The second holder stays, so each waiter depends on a key that is not its predecessor.
    await first.release();
    await waiting;
    assert.deepEqual([most, second?.held], [2, true]);
  });

  it('delivers jobs in order, again after a loss, and never after an acknowledgement', async (t) => {
    const etcd = connect(t, { dial: losingResponses });
    const queue = etcd.json<number>().queue('ordered');
    const waiting = queue.take();
    for (const value of [1, 2]) await queue.push(value);
    assert.equal(await queue.size(), 2);
    const [lost, second] = [await waiting, await queue.take()];
    assert.deepEqual([lost.value, second.value], [1, 2]);
    const redelivery = queue.take();
    await etcd.lease.revoke(lost.claim.lease);
    const again = await redelivery;
    assert.deepEqual([again.id, again.deliveries], [lost.id, 2]);
    await assert.rejects(lost.ack(), ClaimLostError);
    await Promise.all([again.ack(), second.ack()]);
    await assert.rejects(queue.take({ timeoutMs: 100 }), { name: 'TimeoutError' });

    await etcd.queue('ordered').push('not JSON');
    const invalid = await queue.take();
    assert.throws(() => invalid.value, ValidationError);
    await invalid.ack();
    assert.equal(await etcd.count('ordered/'), await etcd.count('ordered/pushed/'));
  });

  it('lists with a limit, in reverse and without values, and watches previous values', async (t) => {
    const space = connect(t).namespace('listed/').json<number>();
    const changes = space.watchKey('a', { previous: true });
    await changes.ready;
    for (const [value, key] of [...'abcdea'].entries()) await space.put(key, value);
    assert.deepEqual([...(await space.getAll('', { limit: 3, pageSize: 2 })).keys()], [...'abc']);
    const entries = await take(space.list('', { reverse: true, keysOnly: true, pageSize: 2 }));
    assert.deepEqual(
      entries.map(({ key, value }) => value ?? key),
      [...'edcba'],
    );
    await space.delete('a');
    assert.deepEqual(
      (await take(changes, 3)).map(({ previous }) => previous),
      [undefined, 0, 5],
    );
  });
});

onEveryServer({ size: 3, args: ['--heartbeat-interval=50', '--election-timeout=500'] }, (server) => {
  it('loses no job and excludes consumers while the leader is killed', async (t) => {
    const { cluster } = server;
    const leader = await cluster.leader();
    const etcd = server.connect(t, { endpoints: [leader.clientURL], syncIntervalMs: 50 });
    await until('the endpoint sync', () => etcd.endpoints.length === 3);
    const queue = etcd.json<number>().queue('faults');
    const active = new Map<string, Claim>();
    const handled = new Set<number>();
    const overlaps: string[] = [];
    const consumers = [1, 2, 3].map(() =>
      queue.consume(
        async ({ id, value, claim, deliveries }) => {
          if (active.get(id)?.held === true) overlaps.push(id);
          if (value === 3 && deliveries === 1) throw new Error('fails once');
          active.set(id, claim);
          await delay(10);
          active.delete(id);
          handled.add(value);
        },
        { ttlSeconds: 5, onError() {} },
      ),
    );
    for (let value = 0; value < 20; value++) {
      if (value === 10) leader.signal('SIGKILL');
      await queue.push(value);
    }
    await until('an empty queue', async () => (await queue.size()) === 0);
    await Promise.all(consumers.map((consumer) => consumer.stop()));
    assert.deepEqual([handled.size, overlaps], [20, []]);
  });
});
