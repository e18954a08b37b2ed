// Watches while the client replaces its connection or returns to its first member.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { connectGrpc } from '@quorate/wire';
import { RETURN_AFTER_MS } from '../common/limits.ts';
import { EtcdClient } from '../index.ts';
import { FakeMember } from '../testing/fake-member.ts';

const tryElsewhere = new EtcdError(GrpcCode.Unavailable, 'there is no connection available');

/** Two members with stores of their own. */
async function setUp(t: TestContext) {
  const start = () => Object.assign(new FakeMember(), { version: '3.7.0' }).start();
  const [first, second] = await Promise.all([start(), start()]);
  const client = new EtcdClient({
    endpoints: [first.endpoint, second.endpoint],
    healthCheckIntervalMs: 50,
    dial: (target, settings) => connectGrpc(target, { ...settings, limits: { lastStreamId: 5999 } }),
  });
  t.after(() => {
    client.close();
    for (const member of [first, second]) member.stop();
  });
  const values: string[] = [];
  /** Resolves once the client asks that member for the watch's progress. */
  const watchOn = async (member: FakeMember, requireLeader: boolean) => {
    const watch = client.watch(
      { key: 'k' },
      { requireLeader, onResponse: ({ events }) => values.push(...events.map(({ kv }) => `${kv?.value}`)) },
    );
    await until(() => member.progressRequests > 0);
    return watch;
  };
  const failOver = async () => {
    first.failures.push(tryElsewhere);
    await client.get('other');
  };
  const useUpConnection = () => Promise.all(Array.from({ length: 2500 }, () => client.get('other')));
  return { first, second, client, values, watchOn, failOver, useUpConnection };
}

const put = ({ store }: FakeMember, value: string) => store.put(Buffer.from('k'), Buffer.from(value));

describe('a planned move', { concurrency: true }, () => {
  for (const requireLeader of [false, true]) {
    it(`leaves a watch that is compacted at home until it has advanced (requireLeader: ${requireLeader})`, async (t) => {
      const { first, second, values, watchOn, failOver } = await setUp(t);
      await failOver();
      const watch = await watchOn(second, requireLeader);
      Object.assign(first.store, { revision: 2, compacted: 2 });
      await until(() => watch.stale || watch.done, 3 * RETURN_AFTER_MS);
      second.store.revision = 2;
      for (const member of [first, second]) put(member, '1');
      await until(() => !watch.stale || watch.done);
      for (const member of [first, second]) put(member, '2');
      await until(() => second.store.streams.size === 0 && values.length > 1);
      assert.deepEqual([values, watch.error?.message], [['1', '2'], undefined]);
    });
  }

  for (const startRevision of [0, 100]) {
    it(`ends the old stream if nothing has been written meanwhile (startRevision: ${startRevision})`, async (t) => {
      const { first, second, client, values, watchOn, failOver } = await setUp(t);
      await failOver();
      client.watch({ key: 'other', startRevision }, { onResponse: () => {} });
      await watchOn(second, false);
      await until(() => first.store.streams.size > 0, 3 * RETURN_AFTER_MS);
      await until(() => second.store.streams.size === 0);
      for (const member of [first, second]) put(member, '1');
      await until(() => values.length > 0);
      assert.deepEqual(values, ['1']);
    });
  }

  it('leaves a watch for which the member has no room twice, and does not keep asking', async (t) => {
    const { first, values, watchOn, useUpConnection } = await setUp(t);
    const watch = await watchOn(first, false);
    first.watchRefusal = errors.tooManyRequests;
    await useUpConnection();
    await until(() => watch.stale || watch.done);
    const reads = first.calls.get('Range');
    put(first, '1');
    const polls = first.progressRequests;
    await until(() => first.progressRequests > polls + 2 || watch.done);
    assert.deepEqual([values, watch.error?.message, first.calls.get('Range')], [['1'], undefined, reads]);
  });

  it('does not make a watch that requires a leader wait for a member that has become unhealthy', async (t) => {
    const { first, second, watchOn, failOver } = await setUp(t);
    await failOver();
    const watch = await watchOn(second, true);
    Object.assign(first.store, { revision: 2, compacted: 2 });
    await until(() => watch.stale, 3 * RETURN_AFTER_MS);
    // Hidden from `loseLeader`, the stream stays open as on a frozen member.
    second.store.streams.clear();
    second.loseLeader();
    await until(() => watch.done);
    assert.equal(watch.error?.message, errors.compacted.message);
  });
});

it('a watch that requires a leader does not go back after a failover', async (t) => {
  const { first, second, watchOn, failOver } = await setUp(t);
  const watch = await watchOn(first, true);
  second.store.compacted = 2;
  await failOver();
  await until(() => watch.done);
  assert.equal(watch.error?.message, errors.compacted.message);
});
