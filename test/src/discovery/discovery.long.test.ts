// Clusters that find themselves: through our own v2 and v3 APIs, through Go etcd with Debian's discovery service in
// front of it, and through DNS; Go members among ours.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { Child } from '../harness/child.ts';
import { eventually, programOf, TestMember } from '../harness/cluster.ts';
import { freePort, startMember, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { cluster, enableAuth, get, put, setV2 } from './calls.ts';

const discoveryService = '/usr/bin/discovery.etcd.io';
const dataDirs = temporaryDirectory();
after(dataDirs.dispose);
const newDataDir = (): string => mkdtempSync(`${dataDirs.path}/`);

async function withRegistry(kind: 'ours' | 'go', run: (member: TestMember) => Promise<void>): Promise<void> {
  const member = await startMember({ kind, dataDir: newDataDir() });
  await run(member).finally(() => member.dispose());
}

interface DiscoveredMemberOptions {
  readonly name: string;
  readonly kind?: 'ours' | 'go';
  readonly args: readonly string[];
  readonly peerPort?: number;
  readonly program?: TestMember['program'];
}

/** Starts a member without --initial-cluster. Whether it becomes healthy depends on the others. */
async function startDiscovered(options: DiscoveredMemberOptions): Promise<TestMember> {
  const { name, kind = 'ours', peerPort = await freePort() } = options;
  const member = new TestMember(name, kind, await freePort(), peerPort, newDataDir());
  member.program = options.program;
  member.start(options.args);
  return member;
}

async function withMembers(
  options: readonly DiscoveredMemberOptions[],
  run: (members: readonly TestMember[]) => Promise<void>,
): Promise<void> {
  const members = await Promise.all(options.map(startDiscovered));
  await run(members).finally(() => Promise.all(members.map((member) => member.dispose())));
}

/** All are one cluster: the same id and members everywhere, and what one writes the others read. */
async function checkCluster(members: readonly TestMember[]): Promise<void> {
  await Promise.all(members.map((member) => member.healthy()));
  const names = members.map(({ name }) => name).sort();
  const ids = new Set<string>();
  for (const { clientPort } of members) {
    // The last one publishes its name a moment after it is ready.
    let found = await cluster(clientPort);
    await eventually('all names', 20_000, async () => {
      found = await cluster(clientPort);
      assert.deepEqual(found.names, names);
      return true;
    });
    ids.add(found.id);
  }
  assert.equal(ids.size, 1);
  for (const { name, clientPort } of members) {
    await put(clientPort, `from-${name}`, name);
    for (const other of members) assert.equal(await get(other.clientPort, `from-${name}`), name);
  }
}

const three = (args: readonly string[], kinds: readonly ('ours' | 'go')[] = []): DiscoveredMemberOptions[] =>
  ['a', 'b', 'c'].map((name, at) => ({ name, args, kind: kinds[at] ?? 'ours' }));

test('three members bootstrap through our own v2 API, serve, and restart without it', async () => {
  await withRegistry('ours', async (registry) => {
    await setV2(registry.clientPort, '/_etcd/registry/t1/_config/size', '3');
    const url = `http://127.0.0.1:${registry.clientPort}/v2/keys/_etcd/registry/t1`;
    await withMembers(three(['--discovery', url]), async (members) => {
      await checkCluster(members);

      const fourth = await startDiscovered({ name: 'd', args: ['--discovery', url] });
      assert.equal(await fourth.child.ended, 1);
      assert.match(fourth.log, /failed to join discovery cluster \(discovery: cluster is full\)/);

      await registry.end('SIGKILL');
      const [first] = members as [TestMember];
      await first.end('SIGKILL');
      first.start(['--discovery', url]);
      await checkCluster(members);
      assert.match(first.log, /discovery is ignored since cluster already initialized/);
    });
  });
});

test('a member that restarts after its v2 registration founds with those that wait for it, but not once all are wiped', async () => {
  await withRegistry('ours', async ({ clientPort }) => {
    await setV2(clientPort, '/again/_config/size', '3');
    const args = ['--discovery', `http://127.0.0.1:${clientPort}/v2/keys/again`];
    const logs = (member: TestMember, text: string) =>
      eventually(text, 30_000, async () => member.log.includes(text) || undefined);
    await withMembers(three(args).slice(0, 1), async ([first]) => {
      await logs(first!, 'found self from discovery server');
      await first!.end('SIGKILL');
      await withMembers(three(args).slice(1), async (others) => {
        await logs(others[0]!, 'all members have registered');
        first!.start(args);
        const members = [first!, ...others];
        await checkCluster(members);

        await Promise.all(members.map((member) => member.end('SIGKILL')));
        for (const member of members) {
          rmSync(member.dataDir, { recursive: true });
          member.log = '';
          member.start(args);
        }
        for (const member of members) await logs(member, 'found duplicate id');
      });
    });
  });
});

test('three members bootstrap through the v3 API, ours', async () => {
  await withRegistry('ours', async ({ clientPort }) => {
    await put(clientPort, '/_etcd/registry/t3/_config/size', '3');
    await withMembers(
      three(['--discovery-token', 't3', '--discovery-endpoints', `http://127.0.0.1:${clientPort}`]),
      checkCluster,
    );
  });
});

test('wiped members that register again do not found an empty cluster while the one with the data is down', async () => {
  await withRegistry('ours', async ({ clientPort }) => {
    await put(clientPort, '/_etcd/registry/t5/_config/size', '3');
    const args = ['--discovery-token', 't5', '--discovery-endpoints', `http://127.0.0.1:${clientPort}`];
    await withMembers(three(args), async (members) => {
      await checkCluster(members);
      const [kept, ...wiped] = members as [TestMember, ...TestMember[]];
      await Promise.all(members.map((member) => member.end('SIGKILL')));
      for (const member of wiped) {
        rmSync(member.dataDir, { recursive: true });
        member.log = '';
        member.start(args);
      }
      for (const member of wiped) {
        const decided = new RegExp(`ready to serve|${kept.peerURL} does not respond`);
        const [said] = await eventually(
          'a verdict',
          60_000,
          async () => decided.exec(member.log) ?? undefined,
        );
        assert.match(said, /does not respond/);
      }
    });
  });
});

test('three members bootstrap through the v3 API, Go etcd’s', {
  skip: missing(GO_ETCD),
}, async () => {
  await withRegistry('go', async ({ clientPort }) => {
    await put(clientPort, '/_etcd/registry/t3/_config/size', '3');
    await withMembers(
      three(['--discovery-token', 't3', '--discovery-endpoints', `127.0.0.1:1,127.0.0.1:${clientPort}`]),
      checkCluster,
    );
  });
});

test('a v3 service with users wants a name and the right password', {
  skip: missing(GO_ETCD),
}, async () => {
  await withRegistry('go', async ({ clientPort }) => {
    await put(clientPort, '/_etcd/registry/t4/_config/size', '1');
    await enableAuth(clientPort, 'secret');
    const args = ['--discovery-token', 't4', '--discovery-endpoints', `127.0.0.1:${clientPort}`];
    await withMembers([{ name: 'a', args: [...args, '--discovery-user', 'root:secret'] }], checkCluster);
    for (const [more, reason] of [
      [['--discovery-user', 'root', '--discovery-password', 'wrong'], /authentication failed/],
      [[], /user name is empty/],
    ] as const) {
      const refused = await startDiscovered({ name: 'b', args: [...args, ...more] });
      assert.equal(await refused.child.ended, 1);
      assert.match(refused.log, reason);
    }
  });
});

test('a Go member and two of ours find each other through our v2 API', {
  skip: missing(GO_ETCD),
}, async () => {
  await withRegistry('ours', async ({ clientPort }) => {
    await setV2(clientPort, '/mixed/_config/size', '3');
    const url = `http://127.0.0.1:${clientPort}/v2/keys/mixed`;
    await withMembers(three(['--discovery', url], ['ours', 'go', 'ours']), checkCluster);
  });
});

test('Debian’s etcd-discovery, on Go etcd and on ours, brings Go and our members together', {
  skip: missing(GO_ETCD, discoveryService),
}, async () => {
  const behind = async (etcdPort: number, kinds: readonly ('ours' | 'go')[]): Promise<void> => {
    const port = await freePort();
    const address = `http://127.0.0.1:${port}`;
    const service = new Child([
      discoveryService,
      '--etcd',
      `http://127.0.0.1:${etcdPort}`,
      '--host',
      address,
      '--addr',
      `127.0.0.1:${port}`,
    ]);
    try {
      const url = await newToken(address, 3);
      await withMembers(three(['--discovery', url], kinds), async (members) => {
        await checkCluster(members);
        const late = await startDiscovered({
          name: 'd',
          args: ['--discovery', url, '--discovery-fallback', 'proxy'],
        });
        try {
          await eventually('a write through the proxy', 60_000, () =>
            setV2(late.clientPort, '/late', '1').then(() => true),
          );
          const read = await fetch(`http://127.0.0.1:${members[0]?.clientPort}/v2/members`);
          assert.equal(((await read.json()) as { members: unknown[] }).members.length, 3);
        } finally {
          await late.dispose();
        }
      });
      const unknown = `${address}/${randomBytes(16).toString('hex')}`;
      const lost = await startDiscovered({ name: 'x', args: ['--discovery', unknown] });
      assert.equal(await lost.child.ended, 1);
      assert.match(lost.log, /discovery: size key not found/);
    } finally {
      await service.kill();
    }
  };
  await withRegistry('go', ({ clientPort }) => behind(clientPort, ['ours', 'ours', 'go']));
  await withRegistry('ours', ({ clientPort }) => behind(clientPort, ['go', 'ours', 'ours']));
});

/** Asks the discovery service for a cluster, as soon as it is there. */
function newToken(address: string, size: number): Promise<string> {
  return eventually('a discovery token', 10_000, async () => {
    const response = await fetch(`${address}/new?size=${size}`);
    const text = await response.text();
    assert.ok(response.ok, text);
    return text.trim();
  });
}

// ------------------------------------------------------------------------------------------------------------ DNS

/** A name server's address, this run's own: its port is 53, since resolv.conf can say no other. */
const nameServer = `127.32.${(process.pid >> 8) & 0xff}.${process.pid % 254 || 1}`;

/** Why DNS cannot be tested here; false when it can. The members get a resolv.conf of their own. */
function skipDns(): string | false {
  if (spawnSync('dnsmasq', ['--version']).status !== 0) return 'dnsmasq is not installed';
  const mounted = spawnSync('unshare', ['--mount', 'mount', '--bind', '/dev/null', '/etc/resolv.conf']);
  return mounted.status === 0 ? false : 'no mount namespaces here, for a resolv.conf of the test’s own';
}

/** Waits for the name server. */
async function answering(service: string): Promise<void> {
  const resolver = new Resolver();
  resolver.setServers([nameServer]);
  await eventually('dnsmasq to start', 10_000, () => resolver.resolveSrv(service));
}

test('three members find each other by SRV records', { skip: skipDns() }, async () => {
  const directory = temporaryDirectory();
  const resolvConf = `${directory.path}/resolv.conf`;
  writeFileSync(resolvConf, `nameserver ${nameServer}\n`);
  const ports = [await freePort(), await freePort(), await freePort()];
  const dns = new Child([
    'dnsmasq',
    ...[
      '--keep-in-foreground',
      '--conf-file=/dev/null',
      '--no-resolv',
      '--no-hosts',
      '--pid-file',
      '--user=',
    ],
    ...[`--listen-address=${nameServer}`, '--bind-interfaces', '--local=/test/'],
    ...ports.map((port) => `--srv-host=_etcd-server-blue._tcp.cluster.test,localhost,${port}`),
  ]);
  const program: TestMember['program'] = [
    'unshare',
    '--mount',
    'sh',
    '-c',
    `mount --bind ${resolvConf} /etc/resolv.conf && exec "$@"`,
    'sh',
    ...programOf('ours'),
  ];
  const args = ['--discovery-srv', 'cluster.test', '--discovery-srv-name', 'blue'];
  try {
    await answering('_etcd-server-blue._tcp.cluster.test');
    const options = ['a', 'b', 'c'].map((name, at) => ({
      name,
      args,
      program,
      peerPort: ports[at] as number,
    }));
    await withMembers(options, checkCluster);
    await withMembers(
      options.map((one) => ({ ...one, args: [...args, '--self-heal'] })),
      checkCluster,
    );
    const stranger = await startDiscovered({ name: 'x', args, program });
    assert.equal(await stranger.child.ended, 1);
    assert.match(stranger.log, /cannot find local etcd member \\?"x\\?" in SRV records/);
  } finally {
    await dns.kill();
    directory.dispose();
  }
});
