// Members on addresses other than 127.0.0.1.
import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { after, test } from 'node:test';
import { launch } from '../harness/launch.ts';
import { command, freePort, READY_MESSAGE, temporaryDirectory } from '../harness/process.ts';

const { path, dispose } = temporaryDirectory();
after(dispose);

function flagsOf(name: string, client: string, peer: string): string[] {
  return [
    ...[`--name=${name}`, `--data-dir=${path}/${name}`],
    ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
  ];
}

test('a member joins and replicates over Unix sockets', async (t) => {
  const peers = { a: `unix://${path}/a.peer`, b: `unixs:${path}/b.peer` };
  const start = (name: 'a' | 'b', ...flags: string[]): Promise<void> =>
    launch(t, command('etcd'), [
      ...flagsOf(name, `unix://${path}/${name}.client`, peers[name]),
      '--peer-auto-tls',
      ...flags,
    ]).prints(READY_MESSAGE);
  const etcdctl = (name: string, ...args: string[]): Promise<string> =>
    launch(t, command('etcdctl'), [
      `--endpoints=unix://${path}/${name}.client`,
      '--command-timeout=60s',
      ...args,
    ]).exited;
  await start('a');
  assert.equal(await etcdctl('a', 'put', 'k', 'v'), 'OK\n');
  assert.match(await etcdctl('a', 'member', 'add', 'b', `--peer-urls=${peers.b}`), /added to cluster/);
  await start('b', `--initial-cluster=a=${peers.a},b=${peers.b}`, '--initial-cluster-state=existing');
  assert.equal(await etcdctl('b', 'get', 'k', '--consistency=s'), 'k\nv\n');
});

test('a socket path is not added to a cluster that may have old Go members', async (t) => {
  const client = `unix://${path}/old.client`;
  await launch(t, command('etcd'), [
    ...flagsOf('old', client, `unix://${path}/old.peer`),
    '--cluster-version-limit=3.4',
  ]).prints(READY_MESSAGE);
  const add = ['member', 'add', 'b', `--peer-urls=unix://${path}/new.peer`, '--command-timeout=60s'];
  await launch(t, command('etcdctl'), [`--endpoints=${client}`, ...add]).prints(
    'given member URLs are invalid',
  );
});

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((entry) => entry?.address === '::1');

test('0.0.0.0 includes IPv6', { skip: !hasIpv6 && 'no IPv6 loopback' }, async (t) => {
  const port = await freePort();
  const flags = flagsOf('all', `unix://${path}/all.client`, `unix://${path}/all.peer`);
  await launch(t, command('etcd'), [...flags, `--listen-metrics-urls=http://0.0.0.0:${port}`]).prints(
    READY_MESSAGE,
  );
  for (const host of ['127.0.0.1', '[::1]'])
    assert.equal((await fetch(`http://${host}:${port}/metrics`)).status, 200);
});
