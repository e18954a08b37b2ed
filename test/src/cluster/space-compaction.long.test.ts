// --auto-compaction-mode=space, with a quota so small that writes outrun the compaction.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { eventually, type MemberKind, TestCluster } from '../harness/cluster.ts';

const VALUE = Buffer.alloc(64 * 1024);
const VALUES_PER_QUOTA = 64;
const SPACE = '--auto-compaction-mode=space';

async function start(
  t: TestContext,
  kinds: MemberKind[],
  args: string[],
): Promise<{ clients: EtcdClient[]; log(): string }> {
  const cluster = await TestCluster.start({
    kinds,
    args: [`--quota-backend-bytes=${VALUES_PER_QUOTA * VALUE.length}`, '--election-timeout=3000', ...args],
  });
  const clients = cluster.members.map(({ clientURL }) => new EtcdClient({ endpoints: [clientURL] }));
  t.after(() => {
    for (const client of clients) client.close();
    return cluster.dispose();
  });
  return { clients, log: () => cluster.members.map(({ log }) => log).join('') };
}

async function write(client: EtcdClient, quotas: number, key = (_: number) => 'key'): Promise<void> {
  for (let index = 0; index < quotas * VALUES_PER_QUOTA; index++) await client.kv.put(key(index), VALUE);
}

test('by default updates of one key end in NOSPACE, and a warning names the remedy', async (t) => {
  const { clients, log } = await start(t, ['ours'], []);
  await assert.rejects(write(clients[0]!, 100), /database space exceeded/);
  await eventually('the warning', 20_000, async () => /80%.*--auto-compaction-mode=space/.exec(log())?.[0]);
});

test('concurrent updates of one key through every member all succeed', async (t) => {
  const { clients, log } = await start(t, ['ours', 'ours', 'ours'], [SPACE]);
  await Promise.all([...clients, ...clients].map((client) => write(client, 1)));
  assert.equal((await clients[0]!.kv.get('key'))?.version, 6 * VALUES_PER_QUOTA);
  assert.doesNotMatch(log(), /raising alarm/);
});

test('recent history stays; current data still hits the quota, and deleting it is enough to recover', async (t) => {
  const { clients, log } = await start(t, ['ours'], [SPACE]);
  const client = clients[0]!;
  const readAt = (revision: number): Promise<unknown> =>
    client.kv.range({ key: Buffer.from('key'), revision });
  await write(client, 0.6);
  await readAt(2);
  await write(client, 0.25);
  await eventually('a compaction', 20_000, () => assert.rejects(readAt(2), /compacted/).then(() => true));
  await readAt(40);
  assert.doesNotMatch(log(), /80%/);
  await assert.rejects(
    write(client, 100, (index) => `live/${index}`),
    /database space exceeded/,
  );
  await client.kv.deletePrefix('live/');
  await eventually('the alarm to clear', 30_000, () => client.kv.put('key', VALUE));
});
