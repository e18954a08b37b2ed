// etcdctl doctor on healthy members whose client URLs do not serve /metrics.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { command, freePort } from '../harness/process.ts';
import { NEWER_GO_ETCD, needs } from '../harness/tools.ts';

async function doctor(endpoints: readonly string[], ...args: string[]): Promise<string> {
  const words = [command('etcdctl'), 'doctor', `--endpoints=${endpoints}`, ...args];
  return (await runCommand(process.execPath, words)).stdout;
}

test('members are examined over gRPC if their URLs refuse HTTP', needs(NEWER_GO_ETCD), async (t) => {
  const cluster = new TestCluster(['--unsafe-no-fsync', '--bcrypt-cost=4']);
  t.after(() => cluster.dispose());
  const members = [
    await cluster.make('ours'),
    await cluster.make('newer-go'),
    await cluster.make('ours'),
  ] as const;
  const [ours, go, guarded] = members;
  const httpUrls = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`] as const;
  cluster.startMember(ours, 'new', members, [`--listen-client-http-urls=${httpUrls[0]}`]);
  cluster.startMember(go, 'new', members, [`--listen-client-http-urls=${httpUrls[1]}`]);
  cluster.startMember(guarded, 'new', members, ['--host-whitelist=other.test']);
  const client = new EtcdClient({ endpoints: [ours.clientURL] });
  t.after(() => client.close());
  const expectReport = (expected: RegExp, endpoints: readonly string[], ...args: string[]) =>
    eventually(`the report ${expected}`, 45_000, async () => {
      const report = await doctor(endpoints, ...args);
      assert.match(report, expected);
      return report;
    });

  await expectReport(/3 of 3 voting .*Not checked: what only the metrics of m1, m2, m3 .*No problems/s, [
    ours.clientURL,
  ]);
  const paired = await expectReport(
    /Go etcd \S+ on m2; Quorate \S+ on m1; unknown on m3.*No problems/s,
    httpUrls,
  );
  assert.doesNotMatch(paired, /hold the same data/);
  assert.match(
    await doctor([go.peerURL]),
    /is the peer URL of a running member.*No member could be examined/s,
  );

  await guarded.end('SIGKILL');
  await expectReport(/^WARNING: m3 is down.*2 of 3 voting .*1 problem/s, [guarded.clientURL, go.clientURL]);

  await client.auth.userAdd({ name: 'root', password: 'secret' });
  await client.auth.userGrantRole('root', 'root');
  await client.auth.enable();
  assert.match(await doctor([ours.clientURL]), /^WARNING: \S+ responds, but could not be examined/);
  await expectReport(/2 of 3 voting /, [go.clientURL], '--user=root:secret');
});
