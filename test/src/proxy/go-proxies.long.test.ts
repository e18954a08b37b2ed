// Go etcd's own proxies in front of a member. Its gRPC proxy sends requests that no client does.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { prefixRange } from '@quorate/client';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { GO_ETCD, missing, NEWER_GO_ETCD } from '../harness/tools.ts';
import { clientOf, RawWatch, startEtcd, text, until } from './fixtures.ts';

const cluster = await TestCluster.start({ kinds: ['ours'] });
after(() => cluster.dispose());
const member = cluster.members[0] as TestMember;

const releases = [
  { kind: 'go', name: '3.4', skip: missing(GO_ETCD) },
  { kind: 'newer-go', name: '3.7', skip: missing(NEWER_GO_ETCD) },
] as const;
const proxies = { 'grpc-proxy': 'started gRPC proxy', gateway: 'ready to proxy' };

for (const { kind, name, skip } of releases) {
  for (const [subcommand, ready] of Object.entries(proxies)) {
    test(`the client works through the ${subcommand} of Go etcd ${name}`, {
      skip,
    }, async (t) => {
      const args = [
        subcommand,
        'start',
        '--listen-addr=ADDRESS',
        `--endpoints=127.0.0.1:${member.clientPort}`,
      ];
      const proxy = await startEtcd(t, ready, args, kind);
      const client = clientOf(t, proxy.url);
      const prefix = `${name}/${subcommand}/`;
      const watch = new RawWatch(t, proxy.port);
      const startRevision = (await client.kv.put(`${prefix}first`, '1')).header?.revision ?? 0;
      await watch.create({ ...prefixRange(prefix), startRevision });

      const { ID } = await client.lease.grant(600);
      await client.kv.txn({ success: [{ requestPut: { key: `${prefix}leased`, value: '2', lease: ID } }] });
      assert.equal((await client.lease.keepAliveOnce(ID)).TTL, 600);
      assert.equal(text((await client.kv.get(`${prefix}leased`))?.value), '2');
      await client.lease.revoke(ID);

      await until('the events', () => watch.keys.length >= 3);
      assert.deepEqual(watch.keys, [`${prefix}first`, `${prefix}leased`, `${prefix}leased`]);

      const keys = Array.from({ length: 20 }, (_, at) => `${prefix}own/${at}`);
      const seen = new Map<string, string>();
      for (const key of keys) await client.put(key, 'v');
      for (const key of keys) {
        client.watch(
          { key, startRevision },
          { onResponse: ({ events }) => void seen.set(key, text(events[0]?.kv?.key)) },
        );
      }
      await until('an event for each watch', () => seen.size === keys.length);
      assert.deepEqual(
        keys.map((key) => seen.get(key)),
        keys,
      );

      let holders = 0;
      const hold = async (): Promise<number> => {
        const count = ++holders;
        await client.put(`${prefix}guarded`, 'v');
        holders--;
        return count;
      };
      assert.deepEqual(
        await Promise.all([1, 2, 3].map(() => client.withLock(`${prefix}lock`, hold))),
        [1, 1, 1],
      );

      let snapshotBytes = 0;
      for await (const { blob } of client.maintenance.snapshot()) snapshotBytes += blob.length;
      assert.equal(snapshotBytes % 512, 32);
    });
  }
}
