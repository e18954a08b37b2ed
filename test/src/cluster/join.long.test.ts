// etcd --join: success, rollback, and repeating it after a crash at each stage.
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { services } from '@quorate/proto';
import { CHEAP_BCRYPT, passwordOf, Session } from '../auth/session.ts';
import { CertificateAuthority } from '../harness/certificates.ts';
import { eventually, type MemberKind, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';

const JOINED = 'joined the cluster as a voting member';
const ROOT = `--join-user=root:${passwordOf('root')}`;

async function setUp(
  t: TestContext,
  kinds: MemberKind[],
  args: string[] = [],
): Promise<[TestMember, TestMember, TestCluster]> {
  const cluster = await TestCluster.start({ kinds, args: [...CHEAP_BCRYPT, ...args] });
  t.after(() => cluster.dispose());
  return [cluster.members[0]!, await cluster.make('ours'), cluster];
}

/** Starts a member, killing its previous process, and waits for a log message. */
async function run(member: TestMember, args: readonly string[], expected: string): Promise<void> {
  await member.end('SIGKILL');
  member.log = '';
  member.start(args);
  await eventually(expected, 60_000, async () => {
    assert.ok(member.log.includes(expected), member.log.slice(-2500));
    return true;
  });
}

async function roles(member: TestMember): Promise<string[]> {
  return (await member.members()).map(({ name, isLearner }) => (isLearner ? 'learner' : name)).sort();
}

describe('etcd --join', { concurrency: 2 }, () => {
  test('mistakes leave a single member with its quorum, and the corrected command succeeds', async (t) => {
    const [first, joiner] = await setUp(t, ['ours']);
    const flag = `--join=${first.clientURL}`;
    await run(
      joiner,
      [flag, '--initial-cluster=m2=http://127.0.0.1:1'],
      'cannot be combined with --initial-cluster',
    );
    await run(
      joiner,
      [flag, `--initial-advertise-peer-urls=${first.peerURL}`],
      'already has this --initial-advertise-peer-urls',
    );
    await run(joiner, [`--join=${first.peerURL}`], 'is a peer URL, but a client URL is needed');
    await run(joiner, [`--join=${joiner.clientURL}`], 'check that a member serves clients there');
    await run(joiner, [flag, `--listen-client-urls=${first.clientURL}`], 'address already in use');
    assert.deepEqual(await roles(first), ['m1']);
    assert.ok(!first.log.includes(joiner.peerURL), 'no learner was added');
    const mistyped = `http://127.0.0.1:${await freePort()}`;
    await run(
      joiner,
      [flag, `--initial-advertise-peer-urls=${mistyped}`, '--join-timeout=5s'],
      'The learner was removed again',
    );
    assert.ok(joiner.log.includes(`have not connected to ${mistyped}`));
    assert.deepEqual(await roles(first), ['m1']);
    await first.put('key', 'value');
    await run(joiner, [flag], JOINED);
    assert.deepEqual(await roles(joiner), ['m1', 'm2']);
    assert.equal(await joiner.get('key'), 'value');
  });

  test('a crash after the addition, the catch-up or the promotion is resumed', async (t) => {
    const [first, joiner] = await setUp(t, ['ours']);
    const flag = `--join=${first.clientURL}`;
    const { member } = await first.call('cluster/member/add', {
      peerURLs: [joiner.peerURL],
      isLearner: true,
    });
    // Listening on another port holds the join just before the promotion.
    await run(
      joiner,
      [flag, `--listen-peer-urls=http://127.0.0.1:${await freePort()}`],
      'have not connected',
    );
    const record = readdirSync(joiner.dataDir).find((name) => name.startsWith('joining-'))!;
    await run(joiner, [flag], JOINED);
    assert.deepEqual(readdirSync(joiner.dataDir), ['member']);
    writeFileSync(join(joiner.dataDir, record), '');
    await run(joiner, [flag], JOINED);
    await run(joiner, [flag], 'ready to serve');
    assert.match(joiner.log, /ignoring --join/);
    assert.equal((await joiner.status()).id, (member as { ID: string }).ID);
  });

  test('with mutual TLS, authentication and a snapshot to catch up from', async (t) => {
    const [cluster, directory] = [new TestCluster(CHEAP_BCRYPT), temporaryDirectory()];
    t.after(() => cluster.dispose().then(directory.dispose));
    const authority = new CertificateAuthority(directory.path, 'ca');
    const { cert, key } = authority.issue('member', {
      commonName: 'member',
      alternativeNames: ['IP:127.0.0.1'],
    });
    const tls = ['--', '--peer-'].flatMap((side) =>
      [`cert-file=${cert}`, `key-file=${key}`, `trusted-ca-file=${authority.cert}`, 'client-cert-auth'].map(
        (flag) => side + flag,
      ),
    );
    const [first, joiner] = [await cluster.make('ours'), await cluster.make('ours')];
    for (const member of cluster.members) member.peerScheme = 'https';
    const secure = `https://127.0.0.1:${await freePort()}`;
    await run(
      first,
      [
        ...tls,
        `--listen-client-urls=${first.clientURL},${secure}`,
        '--snapshot-count=10',
        '--snapshot-catchup-entries=1',
      ],
      'ready to serve',
    );
    const session = Session.connect(first);
    t.after(() => session.close());
    const root = await session.enableAuth();
    for (let index = 0; index < 50; index++) await root.put(`key${index}`);
    const args = [...tls, `--join=${secure}`, `--join-cert=${cert}`, `--join-key=${key}`];
    await run(joiner, [...tls, `--join=${secure}`], 'set --join-cert and --join-key');
    await run(joiner, args, 'set --join-user');
    await run(joiner, [...args, ROOT], JOINED);
    assert.ok(!joiner.log.includes(passwordOf('root')));
    const { members } = await root.call(services.Cluster.MemberList, { linearizable: true });
    assert.deepEqual(
      members.map(({ isLearner }) => isLearner),
      [false, false],
    );
  });

  test('through a follower of Go etcd with authentication', {
    skip: missing(GO_ETCD),
  }, async (t) => {
    const [, joiner, cluster] = await setUp(t, ['go', 'go']);
    const leader = await cluster.leader();
    const follower = cluster.live().find((member) => member !== leader)!;
    const session = Session.connect(follower);
    await session.enableAuth().finally(() => session.close());
    await run(joiner, [`--join=${follower.clientURL}`, ROOT], JOINED);
    await eventually(
      'three voters',
      20_000,
      async () => String(await roles(leader)) === 'm1,m2,m3' || undefined,
    );
  });
});
