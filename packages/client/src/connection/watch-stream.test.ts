// How a watch stream learns its member's version.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { errors } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { WATCH_PROGRESS_INTERVAL_MS } from '../common/limits.ts';
import { EtcdClient } from '../index.ts';
import { FakeMember } from '../testing/fake-member.ts';

async function setUp(t: TestContext, settings: Partial<Pick<FakeMember, 'held' | 'failures'>>) {
  const member = await Object.assign(new FakeMember(), { version: '3.7.0' }, settings).start();
  const channels: GrpcChannel[] = [];
  const client = new EtcdClient({
    endpoints: [member.endpoint],
    dial: (target, options) => {
      const channel = connectGrpc(target, options);
      channels.push(channel);
      return channel;
    },
  });
  t.after(() => {
    client.close();
    member.stop();
  });
  const watch = client.watch({ key: 'a' }, { onResponse: () => {} });
  await until(() => member.calls.has('Status'));
  return { member, client, channels, watch };
}

describe('the request for the version', { concurrency: true }, () => {
  it('leads to one request for progress, however late it is answered', async (t) => {
    const held: (() => void)[] = [];
    const { member, client } = await setUp(t, { held });
    await delay(3.5 * WATCH_PROGRESS_INTERVAL_MS);
    member.held = undefined;
    for (const call of held) call();
    await until(() => member.progressRequests > 0);
    await client.kv.get('a');
    // The next interval may have begun.
    assert.ok(member.progressRequests <= 2, `${member.progressRequests} requests`);
  });

  it('is repeated after a transient error', async (t) => {
    const { member } = await setUp(t, { failures: [errors.tooManyRequests] });
    await until(() => member.progressRequests > 0);
    assert.equal(member.calls.get('Status'), 2);
  });

  it('ends with its stream', async (t) => {
    const { channels, watch } = await setUp(t, { held: [] });
    watch.cancel();
    await until(() => channels.every(({ openCalls }) => openCalls === 0));
  });
});
