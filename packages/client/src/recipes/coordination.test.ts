import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { aborted } from '../common/abort.ts';
import {
  ABORTED_HANDLER_MS,
  REACQUIRE_PAUSE_MS,
  REFUSED_PAUSE_MS,
  SILENT_ATTEMPTS,
  SLOW_HANDLER_MS,
} from '../common/limits.ts';
import { refusal, setUp } from '../testing/memory-cluster.ts';
import type { ClaimOptions } from './acquire.ts';
import { type Claim, ClaimLostError } from './claim.ts';
import { campaign, holding, observeLeader, register, tryLock } from './coordination.ts';
import { Election } from './election.ts';
import { RegisteredValue } from './registered-value.ts';
import { keepRegistered } from './registration.ts';
import { Semaphore } from './semaphore.ts';
import { Session } from './session.ts';
import { lead } from './standing-claim.ts';

test('a claim ends as soon as it may be lost, and leaves its lease to run out', async (t) => {
  const { cluster } = setUp(t);
  const failWatch = (name: 'compacted' | 'permissionDenied'): void =>
    [...cluster.watches][0]!.fail(refusal(name));
  const cases: [(claim: Claim<string>, closing: AbortController) => unknown, RegExp?][] = [
    [() => cluster.write('k', 'theirs'), /deleted or overwritten/],
    [({ lease }) => cluster.keepers.get(lease)!.onLost(), /lease expired/],
    [({ lease }) => Object.assign(cluster.keepers.get(lease)!, { isOverdue: true }), /lease expired/],
    [(_claim, closing) => closing.abort(), /client was closed/],
    [() => failWatch('permissionDenied'), /cannot be watched/],
    [() => [failWatch('compacted'), cluster.fail(/range/, refusal('noLeader'), 1)]],
    [() => failWatch('compacted')],
    [() => [failWatch('compacted'), cluster.write('k')], /deleted or overwritten/],
    [
      (claim) =>
        Promise.all([
          cluster.watches.clear(),
          cluster.write('k'),
          assert.rejects(claim.update('new'), ClaimLostError),
        ]),
      /deleted or overwritten/,
    ],
  ];
  for (const [happen, reason] of cases) {
    const closing = new AbortController();
    await using claim = await register(cluster.connect('a', closing.signal), 'k', 'own', {});
    await happen(claim, closing);
    await cluster.pass(1000);
    assert.deepEqual(
      [claim.held, cluster.keepers.has(claim.lease), cluster.leases.has(claim.lease)],
      [!reason, !reason, true],
      String(happen),
    );
    if (reason) assert.match(String(claim.signal.reason), reason);
  }
  await cluster.expectIdle();
});

test('work under a claim that was lost meanwhile fails, and the claim is always released', async (t) => {
  const { cluster, scope } = setUp(t);
  for (const { isLost, error } of combinations({
    isLost: [false, true],
    error: [undefined, new Error('own'), new DOMException('', 'AbortError')],
  })) {
    const outcome = await holding(await register(scope, 'k', '', {}), async (claim) => {
      if (isLost) cluster.keepers.get(claim.lease)!.isOverdue = true;
      else await claim.release();
      if (error) throw error;
    }).catch((thrown: Error) => thrown.name);
    assert.deepEqual(
      [outcome, cluster.leases.size],
      [isLost && error?.name !== 'Error' ? 'ClaimLostError' : error?.name, 0],
    );
  }
});

test('an acquisition fails at once without a cluster, waits out later outages, and leaves nothing after its limit', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const lock = (options: ClaimOptions = {}) => campaign(scope, 'l', '', options, { onObstacle: onError });
  await assert.rejects(lock({ timeoutMs: 0 }), RangeError);
  await assert.rejects(campaign(scope, '', '', {}), RangeError);
  for (const [pattern, name] of [
    [/grant/, 'noLeader'],
    [/txn/, 'permissionDenied'],
  ] as const) {
    cluster.fail(pattern, refusal(name), 1);
    await assert.rejects(lock(), { reason: name });
  }
  cluster.resends = true;
  for (const [name, pauseMs] of [
    ['noLeader', REACQUIRE_PAUSE_MS],
    ['noSpace', REFUSED_PAUSE_MS],
  ] as const) {
    cluster.fail(/txn/, refusal(name), SILENT_ATTEMPTS + 1);
    const waiting = lock({ timeoutMs: 60_000, signal: t.signal });
    await cluster.pass((SILENT_ATTEMPTS + 1) * pauseMs - 1);
    assert.deepEqual([cluster.values('l/'), reports()], [[], String(refusal(name))]);
    await cluster.pass(1);
    await (await waiting).release();
  }
  cluster.write('l/stray', 'stray');
  const expiring = assert.rejects(lock({ timeoutMs: 1000 }), { name: 'TimeoutError' });
  await cluster.pass();
  assert.match(reports(), /"l\/stray" has no lease/);
  cluster.fail(/revoke/, refusal('noLeader'), 1);
  for (const keeper of [...cluster.keepers.values()]) keeper.onLost();
  await cluster.pass(999);
  assert.deepEqual([cluster.values('l/').length, cluster.keepers.size], [2, 1], 'it has queued up again');
  await Promise.all([expiring, cluster.pass(1)]);
  assert.deepEqual([await tryLock(scope, 'l', {}), cluster.leases.size], [undefined, 0]);
  await cluster.expectIdle();
});

test('a released permit wakes only the next two waiters, and a waiter without its key gets none', async (t) => {
  const { cluster } = setUp(t);
  cluster.resends = true;
  const holders: string[] = [];
  const permits = [...'abcdef'].map((name) =>
    new Semaphore(cluster.connect(name), 's', 2).acquire().finally(() => holders.push(name)),
  );
  await cluster.pass();
  cluster.requests.length = 0;
  await (await permits[0]!).release();
  await cluster.pass();
  assert.deepEqual(
    [holders.join(''), cluster.requests.filter((request) => request.endsWith('range'))],
    ['abc', ['c range', 'd range']],
  );
  cluster.write('s/4');
  await (await permits[2]!).release();
  await cluster.pass();
  assert.equal(holders.join(''), 'abce');
});

test('a registration returns with its last acceptable value, but never displaces a successor', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const task = keepRegistered(scope, 'k', 'first', { onError });
  const afterLoss = async (meanwhile = (_lost: Claim<string>): unknown => undefined): Promise<string> => {
    const claim = task.claim!;
    cluster.revoke(claim.lease);
    await meanwhile(claim);
    cluster.resends = true;
    await cluster.pass(2000);
    cluster.resends = false;
    return String(cluster.values('k'));
  };
  const update = (lost: Claim<string>, value: string) => assert.rejects(lost.update(value), ClaimLostError);
  await cluster.pass();
  await task.claim!.update('second');
  cluster.fail(/txn/, refusal('requestTooLarge'), 1);
  await assert.rejects(task.claim!.update('large'));
  assert.equal(await afterLoss(), 'second');
  for (const [value, name] of [
    ['third', 'noLeader'],
    ['fourth', 'prefixQuotaExceeded'],
    ['large', 'requestTooLarge'],
  ] as const) {
    assert.equal(
      await afterLoss((lost) => update(lost, value).then(() => cluster.fail(/txn/, refusal(name), 1))),
      value === 'large' ? 'fourth' : value,
    );
    assert.ok(reports().includes(String(refusal(name))));
  }
  cluster.delay(/grant/, 100);
  const whileReturning = (act: (lost: Claim<string>) => unknown) =>
    afterLoss((lost) => cluster.pass(REACQUIRE_PAUSE_MS).then(() => act(lost)));
  assert.equal(await whileReturning((lost) => update(lost, 'fifth')), 'fifth');
  assert.equal(await whileReturning(() => cluster.write('k', 'successor')), 'successor');
  assert.match(reports(), /another process has written the key/);
  cluster.write('k');
  await cluster.pass(100);
  assert.deepEqual([cluster.values('k'), cluster.leases.size], [['fifth'], 1]);
  cluster.fail(/txn/, refusal('permissionDenied'));
  await Promise.all([assert.rejects(task.done, { reason: 'permissionDenied' }), afterLoss()]);
  await cluster.expectIdle();
});

test("a leader's task is aborted at each loss, and its claim is kept until it has returned", async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const signals: AbortSignal[] = [];
  const task = lead(
    scope,
    'e',
    'a',
    async (signal) => {
      signals.push(signal);
      await aborted(signal);
      if (signals.length < 3) signal.throwIfAborted();
      await new Promise((_resolve, reject) =>
        setTimeout(() => reject(new Error('late')), ABORTED_HANDLER_MS + 2000),
      );
    },
    { onError },
  );
  for (let count = 0; count < 2; count++) {
    await cluster.pass(1000);
    cluster.revoke(task.claim!.lease);
  }
  await cluster.pass(2 * ABORTED_HANDLER_MS);
  assert.match(reports(), /^ClaimLostError.*\nClaimLostError.*$/);
  assert.deepEqual([signals.map((signal) => signal.aborted), cluster.warnings], [[true, true, false], []]);
  void task.stop();
  await cluster.pass(ABORTED_HANDLER_MS + 1000);
  assert.deepEqual([cluster.values('e/'), cluster.warnings.length], [['a'], 1]);
  await Promise.all([task.done, cluster.expectIdle()]);
  assert.equal(reports(), 'Error: late');

  await assert.rejects(
    lead(scope, 'e', '', (signal) => signals.push(signal) && assert.fail('broken'), { onError }).done,
    /broken/,
  );
  assert.deepEqual([signals[3]?.aborted, /broken/.test(reports())], [true, true]);
  assert.throws(() => lead(scope, '', '', () => {}, {}), RangeError);
  assert.throws(() => lead(scope, 'e', '', 'task' as never, {}), TypeError);
});

test('an observer sees each change of the leader or its value once, also across a compaction', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const seen: unknown[] = [];
  const observing = assert.rejects(async () => {
    for await (const leader of observeLeader(scope, 'e', {
      onError,
      onStale: (isStale) => seen.push(isStale),
    }))
      seen.push(leader?.value);
  });
  for (const [key, value] of [
    ['e/z', 'first'],
    ['e/b', 'second'],
    ['e/a', 'third'],
    ['e/z', 'changed'],
    ['e/z'],
  ]) {
    await cluster.pass();
    cluster.write(key!, value);
  }
  for (const name of ['compacted', 'permissionDenied'] as const) {
    await cluster.pass(SLOW_HANDLER_MS);
    [...cluster.watches][0]!.fail(refusal(name));
    cluster.write('e/b');
  }
  await observing;
  assert.deepEqual(seen, [undefined, 'first', 'changed', 'second', true, 'third', false, true]);
  assert.deepEqual([reports(), cluster.warnings], [String(refusal('permissionDenied')), []]);
});

test("an election's observer continues after a compaction, and fails if it may not watch", async (t) => {
  const { cluster, scope } = setUp(t);
  const seen: string[] = [];
  cluster.write('e/a', 'first');
  cluster.write('e/b', 'second');
  const election = new Election(await Session.open(scope.client), 'e');
  election.observe(({ kvs }) => seen.push(String(kvs[0]!.value))).catch((error) => seen.push(String(error)));
  for (const name of ['compacted', 'permissionDenied'] as const) {
    await cluster.pass();
    [...cluster.watches][0]!.fail(refusal(name));
    cluster.write('e/a');
  }
  await cluster.pass();
  assert.deepEqual(seen, ['first', 'second', String(refusal('permissionDenied'))]);
});

test('a refused value falls back to the one that was last accepted, and not to an older one', async (t) => {
  for (const acceptsUpdate of [false, true]) {
    const value = new RegisteredValue(
      'first',
      () => {},
      () => {},
    );
    const registered: string[] = [];
    const update = async (given: string) => {
      if (given !== 'third') throw refusal('noLeader');
    };
    const publish = () =>
      value.publish(
        t.signal,
        (text: string) => text,
        async (given) => {
          if (given === 'large') throw refusal('requestTooLarge');
          registered.push(given);
          return { update } as unknown as Claim<string>;
        },
      );
    await assert.rejects((await publish())!.update('second'));
    const claim = (await publish())!;
    if (acceptsUpdate) await claim.update('third');
    await assert.rejects(claim.update('large'));
    assert.equal(await publish(), undefined);
    await publish();
    assert.deepEqual(registered, ['first', 'second', acceptsUpdate ? 'third' : 'second']);
  }
});
