import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import timers from 'node:timers/promises';
import { MAX_UNSTORED_VALUES, REACQUIRE_PAUSE_MS } from '../common/limits.ts';
import { ValidationError } from '../keyspace/codec.ts';
import { Keyspace } from '../keyspace.ts';
import { refusal, setUp } from '../testing/memory-cluster.ts';

function registrations(t: TestContext) {
  const world = setUp(t);
  const etcd = new Keyspace(world.scope);
  return {
    ...world,
    etcd,
    start: () => etcd.keepRegistered('k', 'ready', { onError: world.onError }),
    /** Every value that the key has had; undefined for a delete. */
    async history(): Promise<unknown[]> {
      const values: unknown[] = [];
      const watcher = etcd.watchKey('k', { startRevision: 1 });
      void world.cluster.pass().then(() => watcher.close());
      for await (const { value } of watcher) values.push(value);
      return values;
    },
  };
}

test('a registration is ready when its key exists, also if it starts during an outage', async (t) => {
  const { cluster, start } = registrations(t);
  cluster.fail(/grant/, refusal('noLeader'), 3);
  const task = start();
  const seen = task.ready.then(() => [cluster.clock.nowMs(), cluster.values('k'), task.claim?.held]);
  await cluster.pass(1000);
  assert.deepEqual(await seen, [3 * REACQUIRE_PAUSE_MS, ['ready'], true]);
  assert.deepEqual([await task.update('draining'), cluster.values('k')], [true, ['draining']]);
  await task.stop();
  assert.deepEqual([await task.update('late'), cluster.values('k')], [false, []]);
  await cluster.expectIdle();
});

test('ready rejects if the task ends first, and need not be handled', async (t) => {
  const { cluster, etcd, start } = registrations(t);
  cluster.fail(/txn/, refusal('permissionDenied'));
  const { ready, done } = start();
  await assert.rejects(done, { reason: 'permissionDenied' });
  await cluster.pass();
  await assert.rejects(ready, { reason: 'permissionDenied' });
  const signal = AbortSignal.abort(new Error('shutdown'));
  await assert.rejects(etcd.keepRegistered('k', '', { signal }).ready, /shutdown/);
});

test('an instance that drains during an outage never comes back as ready', async (t) => {
  const { cluster, start, history } = registrations(t);
  await using task = start();
  await task.ready;
  cluster.fail(/./, refusal('noLeader'), 5);
  cluster.revoke(task.claim!.lease);
  await cluster.pass(500);
  assert.deepEqual([task.claim, await task.update('draining')], [undefined, false]);
  await cluster.pass(2000);
  assert.deepEqual(await history(), ['ready', undefined, 'draining']);
});

test('an update while the registration waits for its lease replaces the first value', async (t) => {
  const { cluster, start, history } = registrations(t);
  cluster.delay(/grant/, 1000);
  await using task = start();
  await cluster.pass(500);
  await task.update('draining');
  await cluster.pass(500);
  assert.deepEqual(await history(), ['draining']);
});

test('an update while the key is being written follows that write', async (t) => {
  const { cluster, start, history } = registrations(t);
  cluster.delay(/txn/, 100);
  await using task = start();
  await cluster.pass(50);
  await task.update('draining');
  await cluster.pass(500);
  assert.deepEqual(await history(), ['ready', 'draining']);
});

test('an update is repeated if the claim survives the outage, and a late write cannot undo a newer one', async (t) => {
  const { cluster, start, history } = registrations(t);
  await using task = start();
  await task.ready;
  const delayed: (() => unknown)[] = [];
  cluster.intercept = (_request, apply) => Promise.reject(delayed.push(apply) && refusal('noLeader'));
  assert.equal(await task.update('busy'), false);
  const [skipped, last] = [task.update('idle'), task.update('draining')];
  await cluster.pass(1000);
  assert.deepEqual([await skipped, await last], [false, false]);
  cluster.resends = true;
  cluster.intercept = (_request, apply) => apply();
  await cluster.pass(1000);
  for (const apply of delayed) apply();
  await task.update('stopping');
  assert.deepEqual(await history(), ['ready', 'draining', 'stopping']);
});

test('updates of the task and of its claim follow each other', async (t) => {
  const { start, history } = registrations(t);
  await using task = start();
  await task.ready;
  await task.claim!.update('busy');
  assert.equal(await task.update('draining'), true);
  assert.deepEqual(await history(), ['ready', 'busy', 'draining']);
});

/** Holds the next `count` requests. The test decides when each is applied, and when its response arrives. */
function holdRequests({ cluster }: ReturnType<typeof registrations>, count: number) {
  const held: { apply(): void; respond(): void }[] = [];
  cluster.intercept = async (_request, apply) => {
    if (held.length === count) return apply();
    let response: ReturnType<typeof apply>;
    const applyNow = (): void => {
      response = apply();
    };
    await new Promise<void>((respond) => held.push({ apply: applyNow, respond }));
    return response!;
  };
  return held;
}

/** Refuses a write of the value "huge" after 10 ms. */
function refuseHuge(t: TestContext, { client: { kv } }: ReturnType<typeof registrations>['scope']) {
  const txn = kv.txn.bind(kv);
  t.mock.method(kv, 'txn', async (...[request, options]: Parameters<typeof txn>) => {
    if (Buffer.from(request.success?.[0]?.requestPut?.value ?? '').toString() !== 'huge')
      return txn(request, options);
    await timers.setTimeout(10);
    throw refusal('requestTooLarge');
  });
}

for (const writers of ['task claim', 'claim claim'])
  for (const applied of ['01', '10'])
    for (const responded of ['01', '10'])
      test(`overlapping updates (${writers}) are applied in the order ${applied}, and end in the order ${responded}`, async (t) => {
        const world = registrations(t);
        await using task = world.start();
        await task.ready;
        await world.cluster.pass();
        const held = holdRequests(world, 2);
        const updates: Promise<unknown>[] = [];
        for (const [at, writer] of writers.split(' ').entries()) {
          updates.push((writer === 'task' ? task : task.claim!).update(['old', 'new'][at]!));
          await world.cluster.pass();
        }
        for (const at of applied) held[+at]!.apply();
        for (const at of responded) {
          held[+at]!.respond();
          await world.cluster.pass();
        }
        const [isStored] = await Promise.all(updates);
        if (writers === 'task claim') assert.equal(isStored, applied === '01');
        const history = (await world.history()).slice(1).join(' ');
        // The claim's updates are plain writes, and nothing repeats them.
        if (writers === 'claim claim') assert.equal(history, applied === '01' ? 'old new' : 'new old');
        else assert.equal(history, applied === '01' ? 'old new' : 'new');
        world.cluster.revoke(task.claim!.lease);
        await world.cluster.pass(1000);
        assert.deepEqual(world.cluster.values('k'), ['new']);
      });

test('an update of the task waits for every running update of the claim', async (t) => {
  const world = registrations(t);
  await using task = world.start();
  await task.ready;
  await world.cluster.pass();
  const held = holdRequests(world, 2);
  const updates = [task.claim!.update('first'), task.claim!.update('second'), task.update('last')];
  for (const at of [1, 0]) {
    await world.cluster.pass();
    held[at]!.apply();
    held[at]!.respond();
  }
  assert.deepEqual(await Promise.all(updates), [undefined, undefined, true]);
  assert.deepEqual(await world.history(), ['ready', 'second', 'first', 'last']);
});

test('a hung update of a lost claim does not delay the task', async (t) => {
  const world = registrations(t);
  const { cluster } = world;
  await using task = world.start();
  await task.ready;
  await cluster.pass();
  holdRequests(world, 1);
  void task.claim!.update('busy');
  const waiting = task.update('draining');
  await cluster.pass();
  cluster.revoke(task.claim!.lease);
  await cluster.pass(1000);
  assert.deepEqual([await waiting, await task.update('stopping')], [false, true]);
  assert.deepEqual(await world.history(), ['ready', undefined, 'draining', 'stopping']);
});

for (const refused of [MAX_UNSTORED_VALUES - 1, MAX_UNSTORED_VALUES])
  test(`an outage holds back a valid update and ${refused} later ones that will be refused`, async (t) => {
    const { cluster, scope, start } = registrations(t);
    refuseHuge(t, scope);
    cluster.delay(/txn/, 100);
    await using task = start();
    await cluster.pass(50);
    for (const value of ['draining', ...Array(refused).fill('huge')]) await task.update(value);
    await cluster.pass(1000);
    assert.deepEqual(cluster.values('k'), [refused < MAX_UNSTORED_VALUES ? 'draining' : 'ready']);
  });

test('an update of the claim replaces one of the task that is still being validated', async (t) => {
  const { start, history } = registrations(t);
  await using task = start();
  await task.ready;
  await Promise.all([task.update('old'), task.claim!.update('new')]);
  assert.match((await history()).join(' '), /^ready (old )?new( new)?$/);
});

for (const writers of ['task claim', 'claim task'])
  test(`the first of two overlapping updates (${writers}) applies if the second is refused`, async (t) => {
    const { cluster, etcd, scope, onError, reports } = registrations(t);
    await using task = etcd.keepRegistered('k', 'ready', { onError });
    await task.ready;
    refuseHuge(t, scope);
    const [first, second] = writers.split(' ').map((writer) => (writer === 'task' ? task : task.claim!));
    await Promise.all([
      first!.update('draining'),
      assert.rejects(second!.update('huge'), { reason: 'requestTooLarge' }),
      cluster.pass(1000),
    ]);
    assert.deepEqual(cluster.values('k'), ['draining']);
    if (second === task) assert.equal(reports(), '');
  });

test('an update of the task does not give way to its next one, which may be refused', async (t) => {
  const { start, history } = registrations(t);
  await using task = start();
  await task.ready;
  await task.claim!.update('busy');
  assert.deepEqual(await Promise.all([task.update('idle'), task.update('draining')]), [true, true]);
  assert.deepEqual(await history(), ['ready', 'busy', 'idle', 'draining']);
});

test('a waiting update of the task is stored after a refused update of the claim', async (t) => {
  const world = registrations(t);
  const { cluster } = world;
  await using task = world.start();
  await task.ready;
  await cluster.pass();
  const held = holdRequests(world, 1);
  const slow = task.claim!.update('busy');
  await cluster.pass();
  const waiting = task.update('draining');
  await cluster.pass();
  cluster.intercept = () => timers.setTimeout(10).then(() => Promise.reject(refusal('requestTooLarge')));
  const refused = assert.rejects(task.claim!.update('huge'), { reason: 'requestTooLarge' });
  await cluster.pass();
  cluster.intercept = (_request, apply) => apply();
  held[0]!.apply();
  held[0]!.respond();
  await Promise.all([slow, waiting, refused, cluster.pass(100)]);
  assert.deepEqual(cluster.values('k'), ['draining']);
});

test("an update of the task gives way to the claim's, also if the task's next one is refused", async (t) => {
  const world = registrations(t);
  const { cluster } = world;
  await using task = world.start();
  await task.ready;
  await cluster.pass();
  refuseHuge(t, world.scope);
  const held = holdRequests(world, 1);
  const slow = task.update('old');
  await cluster.pass();
  await task.claim!.update('new');
  const refused = assert.rejects(task.update('huge'), { reason: 'requestTooLarge' });
  await cluster.pass();
  held[0]!.apply();
  held[0]!.respond();
  await Promise.all([slow, refused, cluster.pass(100)]);
  assert.deepEqual(cluster.values('k'), ['new']);
});

test('the task does not repeat a slow update of the claim, and its next update follows it', async (t) => {
  const world = registrations(t);
  const { cluster } = world;
  await using task = world.start();
  await task.ready;
  await cluster.pass();
  const held = holdRequests(world, 2);
  const finish = (at: number) => {
    held[at]!.apply();
    held[at]!.respond();
    return cluster.pass();
  };
  const first = task.update('first');
  await cluster.pass();
  const slow = task.claim!.update('second');
  await cluster.pass();
  await finish(0);
  const last = task.update('last');
  await cluster.pass();
  await finish(1);
  await Promise.all([first, slow, last]);
  assert.deepEqual(await world.history(), ['ready', 'first', 'second', 'last']);
});

test('the task does not retry the value of an aborted update of the claim', async (t) => {
  const world = registrations(t);
  const { cluster } = world;
  await using task = world.start();
  await task.ready;
  await cluster.pass();
  const held = holdRequests(world, 2);
  const updates = [];
  for (const [at, writer] of [task, task.claim!].entries()) {
    updates.push(writer.update(['old', 'new'][at]!));
    await cluster.pass();
    held[at]!.apply();
  }
  const hold = cluster.intercept;
  const controller = new AbortController();
  const { signal } = controller;
  cluster.intercept = () =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
  updates.push(assert.rejects(task.claim!.update('aborted', { signal }), { name: 'AbortError' }));
  await cluster.pass();
  cluster.intercept = hold;
  for (const at of [0, 1]) {
    held[at]!.respond();
    await cluster.pass();
  }
  controller.abort();
  await Promise.all([...updates, cluster.pass(100)]);
  assert.deepEqual(await world.history(), ['ready', 'old', 'new']);
});

test('a refused update leaves the one before it in force', async (t) => {
  const { cluster, etcd, onError, reports } = registrations(t);
  await using task = etcd.json().keepRegistered('k', 1, { onError });
  await task.ready;
  cluster.fail(/txn/, refusal('noLeader'), 1);
  await task.update(2);
  await assert.rejects(task.update(undefined), ValidationError);
  cluster.fail(/txn/, refusal('requestTooLarge'), 1);
  await Promise.all([assert.rejects(task.update(3), { reason: 'requestTooLarge' }), cluster.pass(1000)]);
  assert.deepEqual([cluster.values('k'), reports()], [['2'], '']);

  cluster.fail(/txn/, refusal('noLeader'), 1);
  await task.update(4);
  cluster.fail(/txn/, refusal('requestTooLarge'), 1);
  await cluster.pass(1000);
  assert.deepEqual([cluster.values('k'), reports()], [['2'], String(refusal('requestTooLarge'))]);
});

for (const writer of ['keepRegistered', 'task', 'claim'] as const)
  test(`a registration keeps the value that was passed to ${writer}, whatever becomes of the object`, async (t) => {
    const { cluster, etcd, onError } = registrations(t);
    const cases = [
      { keyspace: etcd.json(), value: [1], stored: '[1]' },
      { keyspace: etcd.bytes(), value: Buffer.from('1'), stored: '1' },
    ];
    for (const { keyspace, value, stored } of cases) {
      const first = writer === 'keepRegistered' ? value : '';
      await using task = (keyspace as Keyspace<unknown>).keepRegistered('k', first, { onError });
      let written: Promise<unknown> = task.ready;
      if (writer !== 'keepRegistered') {
        await written;
        written = (writer === 'task' ? task : task.claim!).update(value);
      }
      value[0] = 2;
      await written;
      assert.deepEqual(cluster.values('k'), [stored]);
      cluster.revoke(task.claim!.lease);
      await cluster.pass(2000);
      assert.deepEqual(cluster.values('k'), [stored]);
    }
  });

test('an update that is rejected as invalid does not spoil an earlier one with the same object', async (t) => {
  const { cluster, etcd, onError } = registrations(t);
  const status: { load: number | bigint } = { load: 1 };
  await using task = etcd.json().keepRegistered('k', status, { onError });
  await task.ready;
  status.load = 2n;
  for (const writer of [task, task.claim!]) await assert.rejects(writer.update(status), TypeError);
  cluster.revoke(task.claim!.lease);
  await cluster.pass(2000);
  assert.deepEqual(cluster.values('k'), ['{"load":1}']);
});

test('the first value is validated again if its schema meets an outage', async (t) => {
  const { cluster, etcd, onError } = registrations(t);
  const validate = async (value: unknown) => ({ value, allowed: await etcd.get('allowed') });
  cluster.fail(/get|range/, refusal('noLeader'), 3);
  await using task = etcd.json({ '~standard': { validate } }).keepRegistered('k', 1, { onError });
  await Promise.all([task.ready, cluster.pass(2000)]);
  assert.deepEqual(cluster.values('k'), ['1']);
});

test('an update does not touch the key of a successor', async (t) => {
  const { cluster, start } = registrations(t);
  await using task = start();
  await task.ready;
  await cluster.pass();
  cluster.watches.clear();
  cluster.write('k', 'successor');
  assert.deepEqual([await task.update('draining'), cluster.values('k')], [false, ['successor']]);
});

test('an update that waits for the next attempt resolves false when the task stops', async (t) => {
  const { cluster, start } = registrations(t);
  const task = start();
  await task.ready;
  cluster.fail(/txn/, refusal('noLeader'), 1);
  await task.update('busy');
  const outcomes: boolean[] = [];
  void task.update('draining').then((isStored) => outcomes.push(isStored));
  await cluster.pass();
  await task.stop();
  await cluster.pass();
  assert.deepEqual([outcomes, cluster.values('k')], [[false], []]);
});

for (const failed of [1, 2 * MAX_UNSTORED_VALUES])
  test(`the task stores the latest value after its own update and ${failed} of the claim have failed`, async (t) => {
    const { cluster, start, history } = registrations(t);
    await using task = start();
    await task.ready;
    cluster.fail(/txn/, refusal('noLeader'), 1 + failed);
    assert.equal(await task.update('busy'), false);
    for (let at = 1; at <= failed; at++) await assert.rejects(task.claim!.update(`draining ${at}`));
    await cluster.pass(1000);
    assert.deepEqual(await history(), ['ready', `draining ${failed}`]);
  });

for (const [reason, next] of [
  ['noLeader', 'draining'],
  ['prefixQuotaExceeded', 'ready'],
] as const)
  test(`an update of the claim that fails with ${reason} is not repeated, and "${next}" is registered next`, async (t) => {
    const { cluster, start, history } = registrations(t);
    await using task = start();
    await task.ready;
    cluster.fail(/txn/, refusal(reason), 1);
    await assert.rejects(task.claim!.update('draining'), { reason });
    await cluster.pass(1000);
    cluster.revoke(task.claim!.lease);
    await cluster.pass(1000);
    assert.deepEqual(await history(), ['ready', undefined, next]);
  });

test('an update of the lost claim during the next registration follows that write', async (t) => {
  const { cluster, start, history } = registrations(t);
  await using task = start();
  await task.ready;
  const lost = task.claim!;
  cluster.delay(/txn/, 1000);
  cluster.revoke(lost.lease);
  await cluster.pass(REACQUIRE_PAUSE_MS + 500);
  await Promise.all([
    assert.rejects(lost.update('draining'), { name: 'ClaimLostError' }),
    cluster.pass(3000),
  ]);
  assert.deepEqual(await history(), ['ready', undefined, 'ready', 'draining']);
});

for (const hasTaskFailed of [false, true])
  for (const refused of [0, MAX_UNSTORED_VALUES - 1])
    test(`too many updates of the claim fail at once, number ${refused} is refused, and the task ${hasTaskFailed ? 'owes a' : 'owes no'} write`, async (t) => {
      const { cluster, scope, start, history } = registrations(t);
      await using task = start();
      await task.ready;
      refuseHuge(t, scope);
      // The task's own update counts towards the limit.
      const count = MAX_UNSTORED_VALUES + (hasTaskFailed ? 0 : 1);
      const values = Array.from({ length: count }, (_, at) => (at === refused ? 'huge' : `draining ${at}`));
      const valid = values.filter((value) => value !== 'huge');
      cluster.fail(/txn/, refusal('noLeader'), valid.length + (hasTaskFailed ? 1 : 0));
      if (hasTaskFailed) await task.update('busy');
      await Promise.all([
        ...values.map((value) => assert.rejects(task.claim!.update(value))),
        cluster.pass(1000),
      ]);
      assert.deepEqual(await history(), hasTaskFailed ? ['ready', valid.at(-1)] : ['ready']);
    });

test('a stored update of the claim is registered again, even if too many refused ones overlapped it', async (t) => {
  const { cluster, scope, start, history } = registrations(t);
  await using task = start();
  await task.ready;
  refuseHuge(t, scope);
  const claim = task.claim!;
  await Promise.all([
    claim.update('draining'),
    ...Array.from({ length: MAX_UNSTORED_VALUES }, () => assert.rejects(claim.update('huge'))),
    cluster.pass(1000),
  ]);
  cluster.revoke(claim.lease);
  await cluster.pass(1000);
  assert.deepEqual(await history(), ['ready', 'draining', undefined, 'draining']);
});
