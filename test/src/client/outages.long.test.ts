// What the recipes keep through an outage.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  type ClientOptions,
  GrpcCode,
  GrpcError,
  type Keyspace,
  type LiveMapOptions,
  TicksSkippedError,
} from '@quorate/client';
import { connectGrpc } from '@quorate/wire';
import { Network, onEveryServer, QUICK_MEMBER, until } from './servers.ts';

const TOO_LARGE = 'x'.repeat(1_600_000);

onEveryServer(QUICK_MEMBER, ({ connect }) => {
  it('registers again with the last value that was not refused', async (t) => {
    const [etcd, network] = [connect(t), new Network()];
    const errors: unknown[] = [];
    await using instance = connect(t, { dial: network.dial }).keepRegistered('instance', 'ready', {
      onError: (error) => errors.push(error),
    });
    const valueAfterLoss = async (givenMeanwhile?: string): Promise<string | undefined> => {
      const { claim } = instance;
      assert.ok(claim);
      await network.outage(async () => {
        await etcd.lease.revoke(claim.lease);
        if (givenMeanwhile) await assert.rejects(claim.update(givenMeanwhile, { timeoutMs: 10 }));
      });
      await until('a new claim', () => ![claim, undefined].includes(instance.claim));
      return etcd.get('instance');
    };
    await until('the claim', () => instance.claim !== undefined);
    await instance.claim?.update('draining');
    await assert.rejects(async () => instance.claim?.update(TOO_LARGE), /too large/);
    assert.equal(await valueAfterLoss(), 'draining');
    assert.equal(await valueAfterLoss('drained'), 'drained');
    assert.doesNotMatch(String(errors), /too large/);
    assert.equal(await valueAfterLoss(TOO_LARGE), 'drained');
    assert.match(String(errors), /too large/);
  });

  for (const ending of ['lost', 'stopped', 'replaced'] as const) {
    it(`reports a tick whose record got no response before its leader was ${ending}`, async (t) => {
      const etcd = connect(t);
      const key = `${ending}/last`;
      let recordedMs: number | undefined;
      const dial: ClientOptions['dial'] = (target, options) => {
        const channel = connectGrpc(target, options);
        const unary = channel.unary.bind(channel);
        channel.unary = async (path, request, settings) => {
          const response = await unary(path, request, settings);
          if (!path.endsWith('/Txn') || recordedMs !== undefined) return response;
          const record = await etcd.entry(key);
          if (record?.version !== 2) return response;
          recordedMs = Date.parse(record.value.split(' ')[0] as string);
          if (ending === 'stopped') void schedule.stop();
          else if (ending === 'lost') await schedule.claim?.release();
          else await etcd.put(key, new Date(recordedMs + 1000).toISOString());
          throw new GrpcError(GrpcCode.Unavailable, 'transport is closing');
        };
        return channel;
      };
      const known: { first: Date; last: Date }[] = [];
      await using schedule = connect(t, { dial }).schedule(
        ending,
        '* * * * * *',
        ({ scheduledAt }) => known.push({ first: scheduledAt, last: scheduledAt }),
        { tickTimeoutMs: 1000, onError: (error) => error instanceof TicksSkippedError && known.push(error) },
      );
      await until('the tick has run or is reported', () =>
        known.some(
          ({ first, last }) => recordedMs !== undefined && +first <= recordedMs && recordedMs <= +last,
        ),
      );
    });
  }

  it('starts a live map from given values while the store is down', async (t) => {
    const network = new Network();
    await connect(t).put('flags/a', 'stored');
    const flags = connect(t, { dial: network.dial, dialTimeoutMs: 1000 }).namespace('flags/');
    const events: unknown[] = [];
    let isReported = false;
    await network.outage(async () => {
      const map = await flags.liveMap('', {
        initial: { a: 'given', b: 'given' },
        timeoutMs: 100,
        onChange: (changed) => events.push([changed.stale, ...changed]),
        onStale: (isStale) => events.push(isStale),
        onError: () => (isReported = true),
      });
      await until('the outage is reported', () => isReported);
      assert.deepEqual([map.stale, map.revision, map.get('b'), events], [true, 0, 'given', []]);
      assert.deepEqual([...(await flags.liveMap('', { initial: map }))], [...map]);
    });
    await until('the listing', () => events.length === 2);
    assert.deepEqual(events, [[false, ['a', 'stored']], false]);
  });

  it('checks initial values, and still takes the options of a wider type', async (t) => {
    const numbers = connect(t).namespace('numbers/').json<number>();
    for (const initial of [null, 'text', ['ab'], [[1, 1]], Promise.resolve({})])
      await assert.rejects(numbers.liveMap('', { initial: initial as never }), /^TypeError: initial must be/);
    // @ts-expect-error The values are numbers.
    await numbers.liveMap('', { initial: { a: 'text' } });
    const wider: LiveMapOptions<unknown> = {};
    const reader: Pick<Keyspace<unknown, never>, 'liveMap'> = numbers;
    for (const map of [await numbers.liveMap('', wider), await reader.liveMap()])
      assert.equal(map.stale, false);
  });
});
