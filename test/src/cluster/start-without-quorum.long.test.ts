// A member whose others are not there: it waits, can be looked at meanwhile, and can be ended.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';

test('a signal ends a member that still waits for its first quorum', async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  for (let count = 0; count < 3; count++) await cluster.make('ours');
  const lonely = cluster.members[0] as TestMember;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    const seen = lonely.log.length;
    const hasLogged = (text: string) => async (): Promise<true | undefined> =>
      lonely.log.includes(text, seen) || undefined;
    cluster.startMember(lonely, 'new');
    await eventually('the start', 20_000, hasLogged('asking the peers whether a cluster exists'));
    await lonely.end(signal);
    // As pid 1 of a container it would not end at all if it left the signal to the kernel.
    await eventually('the signal', 1000, hasLogged('received signal; aborting startup'));
  }
  // What was left behind is the beginning of a member like any other.
  for (const member of cluster.members) cluster.startMember(member, 'new');
  await cluster.healthy();
});

test('the metrics port tells why a member without a quorum is not ready, and that its own part is well', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours'] });
  t.after(() => cluster.dispose());
  for (const member of cluster.members) await member.end('SIGKILL');
  const lonely = cluster.members[0] as TestMember;
  const url = `http://127.0.0.1:${await freePort()}`;
  const start = () => cluster.startMember(lonely, 'new', cluster.members, ['--listen-metrics-urls', url]);
  const ask = async (path: string): Promise<string> => {
    const response = await fetch(url + path);
    return `${response.status} ${await response.text()}`;
  };
  // Kubernetes asks this to know whether a restart would help: it would not.
  const isLive = () =>
    eventually('the member to be healthy by itself', 20_000, async () =>
      (await ask('/health?serializable=true')).startsWith('200 ') ? true : undefined,
    );
  start();
  await isLive();
  assert.match(await ask('/health'), /^503 .*"health":"false","reason":"RAFT NO LEADER"/);
  assert.match(await ask('/readyz'), /^503 [\s\S]*-\]linearizable_read failed/);

  await lonely.end('SIGKILL');
  cluster.wipe(lonely);
  start();
  await isLive();
  assert.match(await ask('/health'), /^503 /);
  const missing = `${cluster.members[1]!.peerURL} does not respond`;
  await eventually('the reason', 20_000, async () => (await ask('/readyz')).includes(missing) || undefined);
});
