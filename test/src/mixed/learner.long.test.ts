// Whatever happens to a learner of a Go cluster, the Go leader's WAL gains only the learner's announcements and the test's own requests.
import assert from 'node:assert/strict';
import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { EntryType } from '@quorate/raft';
import { decodeEntry } from '@quorate/server/internal';
import { storeFilePath, Wal } from '@quorate/storage';
import { runCommand } from '../conformance/run-command.ts';
import { falsify, storeOf } from '../faults/falsify.ts';
import { eventually, programOf, TestCluster, type TestMember } from '../harness/cluster.ts';
import { isExhaustive, isSelected } from '../harness/settings.ts';
import { command, GO_ETCD, GO_RELEASES, goRelease, NEWER_GO_ETCD, needs } from '../harness/tools.ts';
import { goCtl } from '../snapshot/tools.ts';
import { untilVersion } from '../switch-back/tools.ts';

const WAIT_MS = 60_000;
const DECLINED = 'a Quorate learner gives no hash';
/** With these, a voter would compact the history and raise NOSPACE. */
const SMALL_QUOTA = ['--quota-backend-bytes=500000', '--auto-compaction-mode=space', '--auto-defrag'];

/** All corruption checks that a release has. */
function checksOf(release: string): string[] {
  const periodic = ['--experimental-initial-corrupt-check', '--experimental-corrupt-check-time=300ms'];
  if (release < '3.5') return periodic;
  if (release < '3.6')
    return [
      ...periodic,
      '--experimental-compact-hash-check-enabled',
      '--experimental-compact-hash-check-time=300ms',
    ];
  return [
    '--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true',
    '--corrupt-check-time=300ms',
    '--compact-hash-check-time=300ms',
  ];
}

/** The kinds of entry in a member's WAL. Empty entries and members' attributes are left out. */
function loggedBy({ dataDir }: TestMember): string[] {
  const { entries } = Wal.read(
    nodeDisk,
    join(dataDir, 'member/wal'),
    { index: 0, term: 0 },
    { ignoresTornTail: true },
  );
  return entries.flatMap(({ type, data, index }) => {
    if (type !== EntryType.EntryNormal) return 'membership';
    if (data.length === 0) return [];
    const { v2, v3 = {} } = decodeEntry(data, index);
    if (v2 !== undefined) return v2.path.endsWith('/attributes') ? [] : `v2 ${v2.method} ${v2.path}`;
    const kinds = Object.entries(v3).flatMap(([field, value]) => (typeof value === 'object' ? field : []));
    return kinds.filter((kind) => kind !== 'header' && kind !== 'clusterMemberAttrSet');
  });
}

/** Changes one byte of each copy of a text in the store of a running member. */
function damage(member: TestMember, text: string): void {
  const file = openSync(storeFilePath(storeOf(member)), 'r+');
  for (const { index } of readFileSync(file, 'latin1').matchAll(new RegExp(text, 'g')))
    writeSync(file, '?', index);
  closeSync(file);
}

async function startGo(t: TestContext, release: string, program: string) {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const go = await cluster.make(program === GO_ETCD ? 'go' : 'newer-go');
  go.program = [program];
  cluster.startMember(go, 'new', [go], checksOf(release));
  await cluster.healthy();
  await untilVersion(go, release.slice(0, 3));
  return { cluster, go, learner: await cluster.make('ours') };
}

async function startTrial(t: TestContext, release: string, program: string) {
  const { cluster, go, learner } = await startGo(t, release, program);
  // The learner exceeds its quota while it replays these, before it finds itself in the member list.
  for (let count = 0; count < 10; count++) await go.put('large', 'needle'.repeat(15_000));
  const { member } = await go.call('cluster/member/add', { peerURLs: [learner.peerURL], isLearner: true });
  // A sole voter of etcd 3.4 may respond before it writes its WAL.
  await until(() => loggedBy(go).at(-1) === 'membership', WAIT_MS);
  const expected = loggedBy(go);
  const assertUnaffected = async (): Promise<void> => {
    await go.put('key', 'value');
    expected.push('put');
    await until(() => loggedBy(go).length >= expected.length, WAIT_MS);
    assert.deepEqual(loggedBy(go), expected);
  };
  return {
    cluster,
    go,
    learner,
    assertUnaffected,
    start(flags = SMALL_QUOTA): void {
      learner.log = '';
      cluster.startMember(learner, 'existing', cluster.members, flags);
    },
    async compact(): Promise<void> {
      await go.call('kv/compaction', { revision: (await go.status()).revision - 1, physical: true });
      expected.push('compaction');
    },
    /** Waits for the leader's next periodic check. */
    async assertCheckPasses(): Promise<void> {
      go.log = '';
      await logs(go, /finished peer corruption check/);
      await assertUnaffected();
    },
    promote: () =>
      eventually('the promotion', WAIT_MS, () =>
        go.call('cluster/member/promote', { ID: (member as { ID: string }).ID }),
      ),
  };
}

const logs = (member: TestMember, text: RegExp): Promise<unknown> =>
  eventually(
    `${member.name} to log ${text}`,
    WAIT_MS,
    async () => text.test(member.log) || assert.fail(member.log.slice(-3000)),
  );

const reports = ({ clientURL }: TestMember, sample: RegExp): Promise<unknown> =>
  eventually(
    `the metric ${sample}`,
    WAIT_MS,
    async () => sample.test(await (await fetch(`${clientURL}/metrics`)).text()) || undefined,
  );

async function doctor({ clientURL }: TestMember): Promise<string> {
  return (await runCommand(process.execPath, [command('etcdctl'), `--endpoints=${clientURL}`, 'doctor']))
    .stdout;
}

const programs = [
  ['3.4', GO_ETCD],
  ...GO_RELEASES.map((one) => [one, goRelease(one)]),
  ['3.7', NEWER_GO_ETCD],
] as [string, string][];

for (const [release, program] of isExhaustive
  ? programs.filter(([name]) => isSelected(name))
  : programs.slice(-1)) {
  test(
    `a learner that is full, killed, frozen, different, damaged or wiped changes nothing in Go etcd ${release}`,
    needs(program),
    async (t) => {
      const { cluster, go, learner, start, compact, assertUnaffected, assertCheckPasses } = await startTrial(
        t,
        release,
        program,
      );
      start();
      await learner.healthy();
      await assertCheckPasses();
      await logs(learner, /raise --quota-backend-bytes before you promote/);
      await compact();
      await reports(learner, /result="agreed"\} 1/);
      const report = await doctor(go);
      assert.match(report, /Learner m2: 1 of 1 comparison with Go etcd agreed since .*, up to revision 12\./);
      assert.match(report, /Before a switch: Set --quota-backend-bytes=2147483648 /);
      assert.match(report, /Before a switch: Set --corrupt-check-time=300ms /);
      assert.match(report, /Not checked: the settings .* variables/);
      // The ten writes from before it joined do not count.
      await reports(learner, /^quorate_go_comparisons_new_revisions 1$/m);
      assert.equal(report.includes(`--cluster-version-limit=${release.slice(0, 3)}`), release !== '3.7');
      assert.doesNotMatch(report, /hold the same data|\$ .*(compact|promote)/);

      learner.signal('SIGSTOP');
      await assertUnaffected();
      await assertCheckPasses();
      await learner.end('SIGKILL');
      await assertCheckPasses();

      await falsify(learner, 'stray', 'wrong');
      // Without compaction, a voter would raise NOSPACE at once. Go etcd 3.5 would follow a voter's version limit.
      start([
        '--quota-backend-bytes=1000',
        ...(release.startsWith('3.5') ? ['--cluster-version-limit=3.4'] : []),
      ]);
      await learner.healthy();
      await assertCheckPasses();
      await compact();
      if (release >= '3.5') await logs(go, /skipped revision in compaction hash check/);
      await logs(learner, /keys differ from a Go etcd member/);
      assert.ok(go.log.includes(DECLINED));
      assert.match(
        await doctor(go),
        /CRITICAL: The keys of m1 .* differ.*0 of 1 comparison .* Do not promote/s,
      );
      await go.end('SIGKILL');
      go.log = '';
      cluster.startMember(go, 'new', [go], checksOf(release));
      await logs(go, /initial corruption checking passed/);
      await cluster.healthy();
      await assertCheckPasses();

      // It must fit into one piece of the value.
      damage(learner, 'needle'.repeat(500));
      await assert.rejects(learner.get('large', { serializable: true }));
      await logs(learner, /the store is CORRUPT.*resyncing the key-value store/s);
      await assertCheckPasses();
      await learner.end('SIGKILL');

      cluster.wipe(learner);
      start();
      await logs(learner, /wiped or rolled back.*member remove/);
      await assertCheckPasses();
    },
  );

  test(
    `a learner of Go etcd ${release} acts on its settings and gives its hash once it is promoted`,
    needs(program),
    async (t) => {
      const { go, learner, start, promote, assertCheckPasses } = await startTrial(t, release, program);
      const file = join(dirname(learner.dataDir), 'password');
      writeFileSync(file, 'a long secret');
      start([...SMALL_QUOTA, `--root-password-file=${file}`]);
      await logs(learner, /does not enable authentication|enabled authentication/);
      await assertCheckPasses();
      await promote();
      await until(() => ['compaction', 'authEnable'].every((kind) => loggedBy(go).includes(kind)), WAIT_MS);
      await reports(learner, /^quorate_auth_enabled\{api="v3"\} 1/m);
      await logs(learner, /recorded the release of the Go etcd members/);
      await logs(go, /finished peer corruption check","number-of-peers-checked":1/);
    },
  );

  if (!isExhaustive) continue;

  test(
    `a learner that starts from the snapshot of a restored Go etcd ${release} only announces itself`,
    needs(program, GO_ETCD),
    async (t) => {
      const { cluster, go, learner } = await startGo(t, release, program);
      const file = join(dirname(go.dataDir), 'snapshot.db');
      await go.put('key', 'value');
      await goCtl(`--endpoints=${go.clientURL}`, 'snapshot', 'save', file);
      await go.end('SIGKILL');
      cluster.wipe(go);
      const peers = [`--initial-cluster=m1=${go.peerURL}`, `--initial-advertise-peer-urls=${go.peerURL}`];
      await goCtl('snapshot', 'restore', file, '--name=m1', `--data-dir=${go.dataDir}`, ...peers);
      cluster.startMember(go, 'new', [go], checksOf(release));
      await untilVersion(go, release.slice(0, 3));
      await go.call('cluster/member/add', { peerURLs: [learner.peerURL], isLearner: true });
      cluster.startMember(learner, 'existing', cluster.members, [
        '--quota-backend-bytes=1000',
        '--auto-compaction-mode=space',
      ]);
      await reports(learner, /result="agreed"\} 1/);
      assert.match(go.log, /sent database snapshot/);
      assert.equal(loggedBy(go).at(-1), 'membership');
    },
  );

  test(
    `a learner whose disk is full changes nothing in Go etcd ${release}`,
    needs(program, 'unshare'),
    async (t) => {
      const { go, learner, start, assertUnaffected, assertCheckPasses } = await startTrial(
        t,
        release,
        program,
      );
      mkdirSync(learner.dataDir);
      const mount = 'mount -t tmpfs -o size=300m,mode=700 none "$0" && exec "$@"';
      learner.program = [
        'unshare',
        '--map-root-user',
        '--mount',
        'sh',
        '-c',
        mount,
        learner.dataDir,
        ...programOf('ours'),
      ];
      start();
      await learner.healthy();
      const volume = `/proc/${learner.pid}/root${learner.dataDir}`;
      const { blocks, bsize } = statfsSync(volume);
      assert.equal(blocks * bsize, 300 * 2 ** 20);
      assert.match(
        (await runCommand('dd', ['if=/dev/zero', `of=${volume}/filler`, 'bs=1M'])).stderr,
        /No space left/,
      );
      await assertUnaffected();
      await reports(learner, /^quorate_member_sick\{reason="disk-full"\} 1/m);
      await assertCheckPasses();
      assert.match(await doctor(go), /The disk of m2 is full/);
      rmSync(`${volume}/filler`);
      await learner.healthy();
      await assertCheckPasses();
    },
  );
}

test(
  'a member that promotes itself in a Go cluster still enables authentication',
  needs(NEWER_GO_ETCD),
  async (t) => {
    const { go, learner } = await startGo(t, '3.7', NEWER_GO_ETCD);
    const file = join(dirname(learner.dataDir), 'password');
    writeFileSync(file, 'a long secret');
    learner.start([`--join=${go.clientURL}`, `--root-password-file=${file}`]);
    await logs(learner, /enabled authentication with the password/);
  },
);
