// etcdctl doctor: each finding on a cluster that has the fault, and none on a healthy one.
import assert from 'node:assert/strict';
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort, Relay } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import { runCommand } from '../conformance/run-command.ts';
import { falsifyHistory } from '../faults/falsify.ts';
import { FaultyCluster } from '../faults/faulty-cluster.ts';
import { type ClusterOptions, eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { startGrpcProxy } from '../proxy/fixtures.ts';
import { run as runProgram } from '../robustness/commands.ts';

/** The test machine's own disk must not be a finding. */
const FAST = ['--unsafe-no-fsync'];

const run = (name: 'etcdctl' | 'etcdutl', ...args: string[]) =>
  runCommand(process.execPath, [command(name), ...args]);

/** Waits until doctor reports exactly these findings, each given as `check` or `check:member,member`. */
function expectFindings(url: string, expected: string[], ...args: string[]) {
  return eventually(`the findings ${expected}`, 45_000, async () => {
    const { code, stdout, stderr } = await run(
      'etcdctl',
      `--endpoints=${url}`,
      'doctor',
      '-w',
      'json',
      ...args,
    );
    const report = JSON.parse(stdout || JSON.stringify(stderr));
    const found = report.findings.map(({ check, members }: { check: string; members: string[] }) =>
      expected.includes(check) ? check : `${check}:${members}`,
    );
    assert.deepEqual(found.sort(), expected.toSorted(), stdout);
    assert.equal(code, expected.length === 0 ? 0 : 1);
    return stdout;
  });
}

async function start(t: TestContext, options: ClusterOptions) {
  const cluster = await TestCluster.start(options);
  t.after(() => cluster.dispose());
  const client = new EtcdClient({ endpoints: [cluster.members[0]!.clientURL] });
  t.after(() => client.close());
  return { cluster, client, members: cluster.members as [TestMember, TestMember, TestMember] };
}

test('members that are down are named, also through a proxy, with auth, without a login and without a quorum', async (t) => {
  const { client, members } = await start(t, { kinds: ['ours', 'ours', 'ours'], args: FAST });
  const [m1, m2, m3] = members;
  await expectFindings(m1.clientURL, []);
  const proxy = await startGrpcProxy(t, m1.clientURL);
  assert.match(await expectFindings(proxy.url, []), /3 of 3 voting members are up.* is a proxy/);
  assert.match(
    (await run('etcdctl', `--endpoints=${proxy.url}`, 'top', '--once', '--cluster')).stderr,
    /a proxy/,
  );
  await client.auth.userAdd({ name: 'root', password: 'secret' });
  await client.auth.userGrantRole('root', 'root');
  await client.auth.enable();
  m3.signal('SIGSTOP');
  await expectFindings(m1.clientURL, ['member-hung:m3']);
  await expectFindings(proxy.url, ['member-down']);
  await m2.end('SIGKILL');
  await expectFindings(m1.clientURL, ['quorum:m2,m3'], '--user=root:secret');
  const { stderr } = await run('etcdctl', `--endpoints=${m1.clientURL}`, '--user=root:secret', 'get', 'k');
  assert.match(stderr, /there is no leader at .*\n.*etcdctl --endpoints \S+ --user root doctor\n/);
  await m1.end('SIGKILL');
  const { code, stdout } = await run('etcdctl', `--endpoints=${m1.clientURL}`, 'doctor');
  assert.deepEqual(
    [code, /is down: .*connection refused.*No member responds/s.test(stdout)],
    [1, true],
    stdout,
  );
});

test('a member that responds later than the dial timeout is asked again, and is healthy', async (t) => {
  const { members } = await start(t, { kinds: ['ours'], args: FAST });
  const relay = await Relay.start(members[0].clientPort, {
    onConnection(socket) {
      socket.pause();
      setTimeout(() => socket.resume(), 1100);
    },
  });
  t.after(() => relay.stop());
  const { code, stdout } = await run(
    'etcdctl',
    `--endpoints=${relay.endpoint}`,
    '--dial-timeout=1s',
    'doctor',
  );
  assert.equal(code, 0, stdout);
});

test('a member is named if its backups fail, or if it is cut off or differs', async (t) => {
  const faulty = new FaultyCluster(FAST);
  t.after(() => faulty.dispose());
  await faulty.create();
  const [m1, , m3] = faulty.members as [TestMember, TestMember, TestMember];
  const url = m1.clientURL;
  const client = new EtcdClient({ endpoints: [url] });
  t.after(() => client.close());
  const restart = async (...args: string[]): Promise<void> => {
    await m3.end('SIGTERM');
    await faulty.start([m3], 'existing', args);
  };

  for (const value of ['old', 'new']) await client.kv.put('overwritten', value);

  const backups = `${m3.dataDir}-backups`;
  writeFileSync(backups, '');
  await restart(`--backup-dir=${backups}`, '--backup-interval=2s');
  assert.match(await expectFindings(url, ['backup:m3']), /All backups of m3 have failed/);
  rmSync(backups);
  await expectFindings(url, []);
  assert.notDeepEqual(readdirSync(backups), []);
  await eventually('a file in place of the directory', 10_000, async () => {
    renameSync(backups, `${backups}-${performance.now()}`);
    writeFileSync(backups, '');
    return true;
  });
  assert.match(await expectFindings(url, ['backup:m3']), /The last backup of m3 is \d+ s old/);

  // With this timeout it keeps its leader during the partition, and only a read shows that it does not work.
  await restart('--election-timeout=50000');
  await faulty.partition(m3);
  await expectFindings(url, ['member-cut-off:m3']);
  faulty.heal();

  await restart();
  await faulty.partition(m3);
  await expectFindings(url, ['member-cut-off:m3']);
  faulty.heal();
  await expectFindings(url, []);

  await m3.end('SIGTERM');
  await falsifyHistory(m3);
  assert.match(await expectFindings(url, ['member-down:m3']), /add --self-heal to its flags/);
  await faulty.start([m3]);
  await expectFindings(url, ['members-differ:m3']);

  // The advice for a lost disk.
  await m3.end('SIGKILL');
  faulty.cluster.wipe(m3);
  await faulty.start([m3], 'existing', ['--self-heal']);
  await expectFindings(url, []);
});

for (const kind of ['ours', 'go'] as const) {
  const skip = kind === 'go' && missing(GO_ETCD);
  test(`a full store is reported, and the suggested command frees it (${kind})`, { skip }, async (t) => {
    const { client, members } = await start(t, {
      kinds: [kind],
      args: [...FAST, '--quota-backend-bytes=4000000'],
    });
    const url = members[0].clientURL;
    await expectFindings(url, []);
    for (let round = 0; round < 20; round++) {
      await Promise.all(Array.from({ length: 500 }, () => client.kv.put('k', '')));
    }
    await expectFindings(url, ['compaction']);
    await eventually('a full store', 30_000, () =>
      client.kv.put('k', 'x'.repeat(100_000)).then(
        () => undefined,
        () => true,
      ),
    );
    const report = JSON.parse(await expectFindings(url, ['alarm:m1']));
    await runProgram('sh', ['-c', report.findings[0].command]);
    await expectFindings(url, []);
  });
}

test('different versions, clocks and clusters are reported', {
  skip: missing(GO_ETCD),
}, async (t) => {
  const { cluster, members } = await start(t, { kinds: ['ours', 'ours', 'go'], args: FAST });
  const [m1, m2] = members;
  await m2.end('SIGTERM');
  const ahead = 'const now = Date.now; Date.now = () => now() + 60000';
  m2.program = [process.execPath, `--import=data:text/javascript,${ahead}`, command('etcd')];
  cluster.startMember(m2, 'existing');
  await expectFindings(m1.clientURL, ['mixed-versions', 'clock-drift']);
  const other = await start(t, { kinds: ['ours'], args: FAST });
  const both = `${m1.clientURL},${other.members[0].clientURL}`;
  await expectFindings(both, ['different-clusters']);
});

test('a member that was restored by itself is reported, although it has the ID of a running one', async (t) => {
  const { cluster, members } = await start(t, { kinds: ['ours', 'ours', 'ours'], args: FAST });
  const [m1, m2] = members;
  const lone = await cluster.make('ours');
  const file = `${lone.dataDir}.db`;
  assert.equal((await run('etcdctl', `--endpoints=${m1.clientURL}`, 'snapshot', 'save', file)).code, 0);
  // It advertises the peer URL of m2, from which its ID follows, and listens on another.
  const identity = [
    `--initial-cluster=${lone.name}=${m2.peerURL}`,
    `--initial-advertise-peer-urls=${m2.peerURL}`,
  ];
  const restore = ['snapshot', 'restore', file, `--name=${lone.name}`, `--data-dir=${lone.dataDir}`];
  assert.equal((await run('etcdutl', ...restore, ...identity)).code, 0);
  lone.start([...FAST, ...identity]);
  await lone.healthy();
  assert.equal((await lone.status()).id, (await m2.status()).id);
  for (const endpoints of [
    [...members, lone],
    [m1, lone],
    [lone, m2],
    [m2, lone],
  ])
    await expectFindings(endpoints.map(({ clientURL }) => clientURL).join(), ['different-clusters']);
  await expectFindings(`${m2.clientURL},${m2.clientURL.replace('127.0.0.1', 'localhost')}`, []);
});

test('expiring certificates and an open port are reported', async (t) => {
  const cluster = new TestCluster(FAST);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const file = (name: string) => join(dirname(member.dataDir), name);
  await run('etcdutl', 'certs', `--dir=${file('')}`, '--member=m1=m1.test', '--days=3');
  const url = `https://127.0.0.1:${member.clientPort}`;
  cluster.startMember(
    member,
    'new',
    [member],
    [
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url},https://m1.test:2379`],
      ...[`--cert-file=${file('m1.crt')}`, `--key-file=${file('m1.key')}`],
    ],
  );
  const expected = ['certificate:m1', 'open-v3-port:m1', 'open-v2-port:m1'];
  await expectFindings(url, expected, `--cacert=${file('ca.crt')}`);
  assert.doesNotMatch(await expectFindings(url, ['tls']), /login|is down/);
  assert.match(await expectFindings(url.replace('https', 'http'), ['tls']), /expects TLS/);
});

test('v2 keys that --enable-v2 leaves open beside v3 authentication are reported', async (t) => {
  const { client, members } = await start(t, { kinds: ['ours'], args: [...FAST, '--enable-v2=true'] });
  await client.auth.userAdd({ name: 'root', password: 'secret' });
  await client.auth.userGrantRole('root', 'root');
  await client.auth.enable();
  await expectFindings(members[0].clientURL, ['open-v2-port:m1'], '--user=root:secret');
});

test('endpoints: members are examined directly behind a load balancer, and a peer URL is named as one', async (t) => {
  const { members } = await start(t, { kinds: ['ours', 'ours', 'ours'], args: FAST });
  let turn = 0;
  const balancer = await Relay.start(() => (members[turn++ % members.length] as TestMember).clientPort);
  t.after(() => balancer.stop());
  const report = JSON.parse(await expectFindings(balancer.endpoint, []));
  assert.deepEqual(
    report.members.map(({ url }: { url: string }) => url),
    members.map(({ clientURL }) => clientURL),
  );
  const [{ clientURL, peerURL }] = members;
  assert.match(
    await expectFindings(`${clientURL},${peerURL}`, []),
    /the endpoint \S+ at which no member responds/,
  );
  assert.match(
    await expectFindings(`${clientURL},http://127.0.0.1:${await freePort()}`, []),
    /whether a process waits at such an endpoint.*--listen-metrics-urls/,
  );
  assert.match(await expectFindings(peerURL, ['member-unreachable']), /is the peer URL of a running member/);
});

test('endpoints: a member that waits alone gives its reason at its peer and metrics URLs', async (t) => {
  const cluster = new TestCluster(FAST);
  t.after(() => cluster.dispose());
  const [member, absent] = [await cluster.make('ours'), await cluster.make('ours')];
  const metricsUrl = `http://127.0.0.1:${await freePort()}`;
  cluster.startMember(
    member,
    'new',
    [member, absent],
    ['--self-heal', `--listen-metrics-urls=${metricsUrl}`],
  );
  for (const url of [member.peerURL, metricsUrl])
    assert.match(await expectFindings(url, ['member-waiting']), /whether a cluster exists/);
  assert.match(
    await expectFindings(member.clientURL, ['member-down']),
    /its log, or pass a URL of its --listen-metrics-urls/,
  );
});

test('endpoints: a client certificate of another CA is not taken for the connection limit', async (t) => {
  const cluster = new TestCluster(FAST);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const file = (...names: string[]) => join(dirname(member.dataDir), ...names);
  for (const ca of ['own', 'other'])
    await run('etcdutl', 'certs', `--dir=${file(ca)}`, '--member=m=127.0.0.1');
  const url = `https://127.0.0.1:${member.clientPort}`;
  cluster.startMember(
    member,
    'new',
    [member],
    [
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
      ...[`--cert-file=${file('own', 'm.crt')}`, `--key-file=${file('own', 'm.key')}`],
      ...[`--trusted-ca-file=${file('own', 'ca.crt')}`, '--client-cert-auth'],
    ],
  );
  const flags = (ca: string) => [
    `--cacert=${file('own', 'ca.crt')}`,
    ...[`--cert=${file(ca, 'm.crt')}`, `--key=${file(ca, 'm.key')}`],
  ];
  await expectFindings(url, [], ...flags('own'));
  await expectFindings(url, ['tls'], ...flags('other'));
});
