// etcdctl doctor --bundle: what the file holds, and what it never holds.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { EtcdClient } from '@quorate/client';
import { unzipSync } from 'fflate';
import { runCommand } from '../conformance/run-command.ts';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, freePort, temporaryDirectory } from '../harness/process.ts';
import { NEWER_GO_ETCD, needs } from '../harness/tools.ts';

const MARKER = 'zq7marker';
const MEMBER_FILES = [
  'cpu.pb.gz',
  'heap.pb.gz',
  'metrics-1.txt',
  'metrics-2.txt',
  'settings.json',
  'status.json',
];

const doctor = (...args: string[]) =>
  runCommand(process.execPath, [command('etcdctl'), 'doctor', ...args], { timeoutMs: 120_000 });

/** Fails if a file holds the marker. */
async function bundle(...args: string[]) {
  const { path, dispose } = temporaryDirectory();
  try {
    const result = await doctor(`--bundle=${join(path, 'b.zip')}`, ...args);
    assert.match(result.stderr, /^Wrote /m);
    const files = new Map<string, string>();
    for (const [name, bytes] of Object.entries(unzipSync(readFileSync(join(path, 'b.zip'))))) {
      const text = String(name.endsWith('.gz') ? gunzipSync(bytes) : Buffer.from(bytes));
      for (const form of [MARKER, btoa(MARKER), btoa(`root:${MARKER}`), Buffer.from(MARKER).toString('hex')])
        assert.ok(!(name + text).includes(form), `${name} holds ${form}`);
      files.set(name, text);
    }
    const filesOf = (folder: string) => MEMBER_FILES.filter((name) => files.has(`members/${folder}/${name}`));
    return {
      ...result,
      filesOf,
      read: (name: string): string => files.get(name) ?? assert.fail(`no ${name}`),
    };
  } finally {
    dispose();
  }
}

test(
  'the bundle of a mixed cluster holds no secret, also with authentication and without a quorum',
  needs(NEWER_GO_ETCD),
  async (t) => {
    const cluster = await TestCluster.start({
      kinds: ['ours', 'newer-go'],
      args: [
        '--enable-pprof',
        // A voter refuses a profile that a busy machine would stretch to most of this time.
        '--election-timeout=3000',
        '--bcrypt-cost=4',
        `--initial-cluster-token=${MARKER}`,
        `--discovery-password=${MARKER}`,
        `--cors=http://u:${MARKER}@127.0.0.1:1`,
      ],
      ourArgs: [`--prefix-quota=/${MARKER}/=1keys`],
    });
    t.after(() => cluster.dispose());
    const [m1, m2] = cluster.members as [TestMember, TestMember];
    await m1.put(`/${MARKER}/key`, MARKER);
    const endpoints = `--endpoints=${m1.clientURL}/${MARKER},http://u:${MARKER}@127.0.0.1:${await freePort()}`;

    const open = await bundle(endpoints, '-w', 'json');
    assert.ok(open.stdout.includes(`The prefix /${MARKER}/`));
    const checksOf = (text: string): string[] =>
      JSON.parse(text).findings.map(({ check }: { check: string }) => check);
    assert.deepEqual(checksOf(open.read('report.json')), checksOf(open.stdout));
    assert.match(open.read('report.txt'), /The prefix hidden-\d+ uses 100/);
    assert.match(open.read('versions.json'), /Quorate.*Go etcd/s);
    for (const folder of ['1-m1', '2-m2']) {
      assert.deepEqual(open.filesOf(folder), MEMBER_FILES, open.stderr);
      assert.equal(JSON.parse(open.read(`members/${folder}/status.json`)).revision, 2);
      assert.match(open.read(`members/${folder}/settings.json`), /--bcrypt-cost=4/);
      assert.match(open.read(`members/${folder}/metrics-2.txt`), /^etcd_server_has_leader 1$/m);
    }
    assert.equal(JSON.parse(open.read('members/1-m1/settings.json')).effective.maxTxnOps, 128);

    const client = new EtcdClient({ endpoints: [m1.clientURL] });
    t.after(() => client.close());
    await client.auth.userAdd({ name: 'root', password: MARKER });
    await client.auth.userGrantRole('root', 'root');
    await client.auth.enable();
    const refused = await bundle(endpoints, `--auth-jwt-token=${MARKER}`);
    assert.match(refused.read('missing.txt'), /^m1: heap.pb.gz: it needs the root role$/m);

    await m2.end('SIGKILL');
    const alone = await bundle(endpoints, `--user=root:${MARKER}`);
    assert.equal(alone.code, 1);
    assert.deepEqual(alone.filesOf('1-m1'), MEMBER_FILES, alone.stderr);
    assert.equal(alone.read('missing.txt'), 'm2: all files: connection refused\n');
  },
);

test('a bundle lists what is missing, and changes the exit code only if it cannot be written', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--unsafe-no-fsync'] });
  t.after(() => cluster.dispose());
  const [member] = cluster.members as [TestMember];
  const endpoints = `--endpoints=${member.clientURL}`;
  const healthy = await bundle(endpoints);
  assert.equal(healthy.code, 0, healthy.stdout);
  assert.equal(healthy.read('report.txt'), healthy.stdout);
  assert.match(healthy.read('missing.txt'), /^m1: cpu.pb.gz: .*--enable-pprof$/m);
  const { code, stderr } = await doctor(endpoints, `--bundle=${member.dataDir}`);
  assert.match(`${code} ${stderr}`, /^1 Error: cannot write the bundle: EISDIR/);
  await member.end('SIGKILL');
  assert.match((await bundle(`${endpoints}/${MARKER}`)).read('missing.txt'), /all files: connection refused/);
});

test('a bundle is written in years that a ZIP file cannot express', async (t) => {
  const { path, dispose } = temporaryDirectory();
  t.after(dispose);
  for (const year of [1970, 2200]) {
    const clock = `const now = Date.now, offset = ${Date.UTC(year, 0)} - now(); Date.now = () => now() + offset;`;
    const file = join(path, `${year}.zip`);
    const { stderr } = await runCommand(process.execPath, [
      ...[`--import=data:text/javascript,${clock}`, command('etcdctl'), 'doctor'],
      ...[`--endpoints=127.0.0.1:${await freePort()}`, `--bundle=${file}`],
    ]);
    assert.match(stderr.slice(-500), /^Wrote /m);
    assert.ok('report.txt' in unzipSync(readFileSync(file)));
  }
});
