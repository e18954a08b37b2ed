// A live migration from etcd 3.3, driven by that release's etcdctl.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { EtcdClient } from '@quorate/client';
import { TestCluster, type TestMember } from '../../harness/cluster.ts';
import { tool } from '../../harness/tools.ts';
import { check, retry, run, type Scenario, start, stop, whenOk } from './scenario.ts';

const DIRECTORY = tool('conda/bin');
const [ETCD, ETCDCTL] = [resolve(DIRECTORY, 'etcd'), resolve(DIRECTORY, 'etcdctl')];
/** More than the 5000 entries that etcd keeps after a snapshot, so that a new member needs the snapshot. */
const KEYS = 6500;
const CONCURRENT_PUTS = 100;

function etcdctl(api: 2 | 3, { clientURL }: TestMember, ...args: readonly string[]): Promise<string> {
  const flags =
    api === 2
      ? ['--no-sync', '--timeout=30s', '--total-timeout=30s']
      : ['--dial-timeout=30s', '--command-timeout=30s'];
  return run(ETCDCTL, [`--endpoints=${clientURL}`, ...flags, ...args], { env: { ETCDCTL_API: String(api) } });
}

async function fill(member: TestMember): Promise<void> {
  await etcdctl(2, member, 'set', '/old', 'kept');
  const client = new EtcdClient({ endpoints: [member.clientURL] });
  for (let done = 0; done < KEYS; done += CONCURRENT_PUTS) {
    await Promise.all(
      Array.from({ length: CONCURRENT_PUTS }, (_, at) => client.kv.put(`old/${done + at}`, 'kept')),
    );
  }
  await client.close();
}

/** Writes through each member, reads through the other, and compares their stores. */
async function assertAgree(
  cluster: TestCluster,
  one: TestMember,
  other: TestMember,
  key: string,
): Promise<void> {
  for (const [writer, reader] of [
    [one, other],
    [other, one],
  ] as const) {
    await retry(() => etcdctl(3, writer, 'put', key, writer.name));
    await etcdctl(2, writer, 'set', key, writer.name);
    assert.equal(await etcdctl(3, reader, 'get', '--print-value-only', key), writer.name);
    assert.equal(await etcdctl(2, reader, 'get', '--quorum', key), writer.name);
  }
  await retry(async () => assert.equal(await one.hashKv(0), await other.hashKv(0)));
  await cluster.equalV2([one, other]);
}

export const etcd33: Scenario = {
  title: 'etcd 3.3',
  programs: [ETCD, ETCDCTL],
  async run() {
    assert.match(await run(ETCD, ['--version']), /^etcd Version: 3\.3\./);
    const cluster = new TestCluster([]);
    const go = await cluster.make('go');
    const goProcess = start('etcd-3.3', [
      ETCD,
      ...['--name', go.name, '--initial-cluster', `${go.name}=${go.peerURL}`, '--snapshot-count', '1000'],
      ...['--listen-client-urls', go.clientURL, '--advertise-client-urls', go.clientURL],
      ...['--listen-peer-urls', go.peerURL, '--initial-advertise-peer-urls', go.peerURL],
    ]);
    await whenOk(`${go.clientURL}/health`);
    const [, lease = ''] = (await etcdctl(3, go, 'lease', 'grant', '3600')).split(' ');
    await etcdctl(3, go, 'put', `--lease=${lease}`, 'leased', 'kept');
    await fill(go);
    const join = async (): Promise<TestMember> => {
      const member = await cluster.make('ours');
      await retry(() => etcdctl(3, go, 'member', 'add', member.name, `--peer-urls=${member.peerURL}`));
      cluster.startMember(member, 'existing');
      await whenOk(`${member.clientURL}/health`);
      return member;
    };

    check("a Quorate member joins from etcd's snapshot");
    const first = await join();
    assert.equal(await first.count('old/'), KEYS);
    assert.match(readFileSync('etcd-3.3.log', 'utf8'), /send database snapshot/);

    check('both serve v2 and v3 and have equal data');
    await assertAgree(cluster, go, first, 'joined');

    check('etcd follows a Quorate leader and renews a lease through it');
    await retry(async () => {
      const { id, leader } = await first.status();
      if (leader !== id) await etcdctl(3, go, 'move-leader', BigInt(id).toString(16));
    });
    await assertAgree(cluster, go, first, 'leading');
    assert.match(await etcdctl(3, go, 'lease', 'keep-alive', '--once', lease), /TTL\(3600\)/);

    check('keys and leases remain after etcd has been replaced');
    const second = await join();
    await stop(goProcess, 'SIGTERM');
    await retry(async () => {
      const old = (await first.members()).find(({ name }) => name === go.name);
      if (old !== undefined) await first.call('cluster/member/remove', { ID: old.ID });
    });
    await assertAgree(cluster, first, second, 'migrated');
    assert.equal(await second.count('old/'), KEYS);
    assert.equal(await etcdctl(2, second, 'get', '/old'), 'kept');
    assert.match(await etcdctl(3, second, 'lease', 'timetolive', '--keys', lease), /\[leased\]/);
  },
};
