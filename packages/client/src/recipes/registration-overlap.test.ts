import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Random, seededRandom } from '@quorate/base';
import { Keyspace } from '../keyspace.ts';
import { refusal, setUp } from '../testing/memory-cluster.ts';

const SEEDS = 300;

interface Update {
  readonly value: string;
  readonly isOfClaim: boolean;
  readonly isRefused: boolean;
  /** The claim's updates that were running when this one began. */
  readonly overlaps: string[];
  hasEnded: boolean;
}

/** Holds each write. `step` applies one, or delivers its response. The task's own writes sometimes meet an outage. */
function holdWrites({ scope, cluster }: ReturnType<typeof setUp>, random: Random) {
  const { kv } = scope.client;
  const txn = kv.txn.bind(kv);
  const steps: (() => void)[] = [];
  kv.txn = (request, options) =>
    new Promise((resolve) => {
      steps.push(() => {
        const value = Buffer.from(request.success![0]!.requestPut!.value!).toString();
        const response = (async () => {
          if (value.endsWith('!')) throw refusal('requestTooLarge');
          if (options?.idempotent && random.nextBelow(6) === 0) throw refusal('noLeader');
          return txn(request, options);
        })();
        response.catch(() => {});
        steps.push(() => resolve(response));
      });
    });
  return async (): Promise<boolean> => {
    if (steps.length === 0) await cluster.pass(1000);
    if (steps.length === 0) return false;
    steps.splice(random.nextBelow(steps.length), 1)[0]!();
    await cluster.pass();
    return true;
  };
}

test('after any overlap of updates, the key has the last value that was not refused', async (t) => {
  const world = setUp(t);
  const { cluster, scope, onError } = world;
  const { txn } = scope.client.kv;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = seededRandom(seed);
    scope.client.kv.txn = txn;
    await using task = new Keyspace(scope).keepRegistered('k', 'first', { onError });
    await task.ready;
    await cluster.pass();
    const step = holdWrites(world, random);
    const updates: Update[] = [];
    for (let at = 0; at < 6; at++) {
      const [isOfClaim, isRefused] = [random.nextBelow(2) === 0, random.nextBelow(3) === 0];
      const value = `${isOfClaim ? 'claim' : 'task'}${at}${isRefused ? '!' : ''}`;
      const overlaps = updates.filter((u) => u.isOfClaim && !u.hasEnded).map((u) => u.value);
      const update: Update = { value, isOfClaim, isRefused, overlaps, hasEnded: false };
      updates.push(update);
      const end = (): void => {
        update.hasEnded = true;
      };
      (isOfClaim ? task.claim! : task).update(value).then(end, end);
      await cluster.pass();
      for (let steps = random.nextBelow(4); steps > 0; steps--) await step();
    }
    while (await step());

    const last = updates.findLast((u) => !u.isRefused);
    // The claim's updates are plain writes, so those that overlap each other may be applied in any order.
    const allowed = [last?.value ?? 'first', ...(last?.isOfClaim ? last.overlaps : [])];
    const [stored] = cluster.values('k');
    const story = `seed ${seed}: ${stored} after ${updates.map((u) => u.value).join(' ')}`;
    assert.ok(allowed.includes(stored!), story);
    assert.ok(
      updates.every((u) => u.hasEnded),
      story,
    );
  }
});
