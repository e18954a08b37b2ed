// Pairs of real members: beside other releases, across membership changes, and with stores that cannot be a witness.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { until } from '@quorate/base/testing';
import { CREDENTIALS, MINIO, startS3 } from '../archive/s3-server.ts';
import { archived, identityOf, scratch } from '../archive/tools.ts';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, type MemberKind, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { MockS3 } from '../harness/mock-s3.ts';
import { recordOf } from '../harness/record.ts';
import { LAST_RELEASE, NEWER_GO_ETCD, needs, released } from '../harness/tools.ts';
import { recordIn, untilProtected, witnessReportOf } from '../harness/witness.ts';

const WAIT_MS = 60_000;
/** Longer than a member waits before it takes the record. */
const TAKEOVER_MS = 3000;
const OLD_ETCD = released('bin/etcd');
const OLD_PROGRAM: TestMember['program'] = [process.execPath, OLD_ETCD];

// The mock accepts these too.
Object.assign(process.env, CREDENTIALS);

type Pair = readonly [TestMember, TestMember];

interface Start {
  readonly kind?: MemberKind;
  readonly program?: TestMember['program'];
  readonly flags?: readonly string[];
}

const witnessAt = (url: string): Start => ({ flags: [`--witness-url=${url}`] });
const directoryUrl = (t: TestContext): string => pathToFileURL(scratch(t)).href;

async function startPair(
  t: TestContext,
  first: Start,
  second: Start = first,
): Promise<{ cluster: TestCluster; pair: Pair }> {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const pair = [await cluster.make('ours'), await cluster.make(second.kind ?? 'ours')] as const;
  start(cluster, pair[0], first);
  start(cluster, pair[1], second);
  await serving(pair);
  return { cluster, pair };
}

function start(cluster: TestCluster, member: TestMember, { program, flags }: Start): void {
  member.program = program;
  cluster.startMember(member, 'new', cluster.members, flags);
}

/** Waits until each of the members has acknowledged a write. */
async function serving(members: readonly TestMember[]): Promise<void> {
  for (const member of members)
    await member.child.waitFor(`${member.name} to serve`, () =>
      member.put('serving', member.name).then(
        () => true,
        () => false,
      ),
    );
}

function startWriter(t: TestContext, members: readonly TestMember[]): Writer {
  const writer = new Writer('load/');
  writer.start(members);
  t.after(() => writer.stop());
  return writer;
}

function moreWrites({ acknowledged }: Writer): Promise<void> {
  const goal = acknowledged.size + 20;
  return until(() => acknowledged.size >= goal, WAIT_MS);
}

async function assertStored(writer: Writer, members: readonly TestMember[]): Promise<void> {
  await writer.stop();
  for (const member of members) await writer.assertStoredOn(member);
}

/** Kills each member in turn, under the writer's load. */
async function failOverBothWays(cluster: TestCluster, pair: Pair, how: Start, writer: Writer): Promise<void> {
  for (const member of pair) {
    await untilProtected(pair);
    await member.end('SIGKILL');
    await moreWrites(writer);
    start(cluster, member, how);
    await serving(pair);
  }
  await untilProtected(pair);
}

/** The last release refuses an upgraded directory, so a member on that release takes this one's place. */
async function rollBack(
  cluster: TestCluster,
  pair: Pair,
  member: TestMember,
  { flags }: Start,
): Promise<void> {
  await cluster.replace(member);
  member.program = OLD_PROGRAM;
  cluster.startMember(member, 'existing', pair, flags);
  await serving(pair);
}

function hasRegistration({ dataDir }: TestMember): boolean {
  const wal = join(dataDir, 'member/wal');
  const segments = readdirSync(wal).filter((name) => name.endsWith('.wal'));
  return segments.some((name) => readFileSync(join(wal, name)).includes('quorate-witness'));
}

async function tracesOf(member: TestMember): Promise<Record<'file' | 'entry' | 'report', boolean>> {
  return {
    file: recordOf(member).witness !== undefined,
    entry: hasRegistration(member),
    report: (await witnessReportOf(member)) !== undefined,
  };
}

async function assertPlainRaft([first, second]: Pair): Promise<void> {
  await serving([first, second]);
  await second.end('SIGKILL');
  await assert.rejects(first.put('alone', 'yes', TAKEOVER_MS));
  assert.ok(first.running);
  assert.equal(hasRegistration(first), false);
}

// These tests mostly wait for timers.
describe('a pair', { concurrency: 3 }, () => {
  test(
    `gives up its witness after a time alone, and ${LAST_RELEASE} runs it and restores its archive`,
    needs(OLD_ETCD),
    async (t) => {
      const archive = directoryUrl(t);
      const plain = { flags: [`--archive-url=${archive}`] };
      const witnessed = { flags: [...plain.flags, `--witness-url=${directoryUrl(t)}`] };
      const { cluster, pair } = await startPair(t, plain);
      const [holder, other] = pair;
      // A follower's status can lag behind the last write until a read has passed through it.
      await holder.get('serving');
      // The registration follows the archive's base, so that the restore replays it.
      await archived(archive, holder);
      for (const member of pair) {
        await member.end('SIGTERM');
        start(cluster, member, witnessed);
        await serving(pair);
      }
      await untilProtected(pair);
      for (const member of pair)
        assert.deepEqual(await tracesOf(member), { file: true, entry: true, report: true });

      const writer = startWriter(t, pair);
      await other.end('SIGKILL');
      await moreWrites(writer);
      // The record still names the holder when the flag is removed.
      await holder.end('SIGTERM');
      for (const member of pair) start(cluster, member, plain);
      await serving(pair);
      await writer.stop();
      await archived(archive, holder);

      const restored = new TestCluster([]);
      t.after(() => restored.dispose());
      const copy = await restored.make('ours');
      const restore = [released('bin/etcdutl'), 'archive', 'restore', archive, ...identityOf(copy)];
      const { code, stderr } = await runCommand(process.execPath, restore);
      assert.equal(code, 0, stderr);
      start(restored, copy, { program: OLD_PROGRAM });

      for (const member of pair) {
        await rollBack(cluster, pair, member, plain);
      }
      await serving([copy]);
      await assertStored(writer, [...pair, copy]);
      await cluster.equalHashes();
    },
  );

  test(
    `is upgraded from ${LAST_RELEASE} one member at a time, fails over, and goes back, under load`,
    needs(OLD_ETCD),
    async (t) => {
      const witnessed = witnessAt(directoryUrl(t));
      const old = { ...witnessed, program: OLD_PROGRAM };
      const { cluster, pair } = await startPair(t, old);
      const writer = startWriter(t, pair);
      // Each release goes on alone while its peer is upgraded.
      await failOverBothWays(cluster, pair, witnessed, writer);
      for (const member of pair) await rollBack(cluster, pair, member, witnessed);
      await failOverBothWays(cluster, pair, old, writer);
      await assertStored(writer, pair);
      await cluster.equalHashes();
    },
  );

  test('grows to three voters and shrinks to two under load, and is protected again', async (t) => {
    const witnessed = witnessAt(directoryUrl(t));
    const { cluster, pair } = await startPair(t, witnessed);
    const [first, second] = pair;
    await untilProtected(pair);
    const writer = startWriter(t, cluster.members);
    const third = await cluster.make('ours');
    await eventually('the third member to be added', WAIT_MS, () =>
      first.call('cluster/member/add', { peerURLs: [third.peerURL] }),
    );
    cluster.startMember(third, 'existing', cluster.members, witnessed.flags);
    await serving([third]);
    await first.child.prints('the witness is not used');
    await cluster.remove(first);
    await failOverBothWays(cluster, [second, third], witnessed, writer);
    await assertStored(writer, [second, third]);
    await cluster.equalHashes();
  });

  test('fails over on MinIO', needs(MINIO), async (t) => {
    const s3 = await startS3('MinIO', { isVersioned: false });
    t.after(() => s3.stop());
    const witnessed = witnessAt(s3.url('pair', 'direct'));
    const { cluster, pair } = await startPair(t, witnessed);
    const writer = startWriter(t, pair);
    await failOverBothWays(cluster, pair, witnessed, writer);
    await assertStored(writer, pair);
  });

  test('without the flag has no file, entry or report of a witness', async (t) => {
    // A member with the flag also writes its file before each snapshot.
    const { pair } = await startPair(t, { flags: ['--snapshot-count=10'] });
    await moreWrites(startWriter(t, pair));
    for (const member of pair) {
      await member.child.prints('saved snapshot');
      assert.deepEqual(await tracesOf(member), { file: false, entry: false, report: false });
      assert.doesNotMatch(member.log, /witness: /);
    }
  });

  for (const [name, other, options] of [
    ['runs Go etcd', { kind: 'newer-go' }, needs(NEWER_GO_ETCD)],
    ['lacks the flag', {}, {}],
  ] as const) {
    test(`stays plain Raft and says why if one member ${name}`, options, async (t) => {
      const s3 = await MockS3.start(t);
      const { cluster, pair } = await startPair(t, witnessAt(s3.url('pair')), other);
      // Only a leader would register.
      await cluster.moveLeader(pair[0]);
      const peer = BigInt((await pair[1].status()).id).toString(16);
      await pair[0].child.prints(`would not survive a failure: member ${peer} runs without --witness-url`);
      await assertPlainRaft(pair);
      assert.equal(recordIn(s3.objects), undefined);
    });
  }

  async function assertRefused(t: TestContext, error: RegExp, first: string, second = first): Promise<void> {
    const { pair } = await startPair(t, witnessAt(first), witnessAt(second));
    for (const { child } of pair) await child.waitFor(String(error), () => error.test(child.output));
    await assertPlainRaft(pair);
  }

  test('keeps serving and logs an error if the server ignores conditions', async (t) => {
    const s3 = await MockS3.start(t);
    s3.ignoresConditions = true;
    await assertRefused(t, /use a server that supports conditional writes/, s3.url('pair'));
    assert.equal(recordIn(s3.objects), undefined);
  });

  test('keeps serving and logs an error if the directory is not shared', async (t) => {
    await assertRefused(t, /the two members do not see the same objects/, directoryUrl(t), directoryUrl(t));
  });

  test('keeps serving and logs an error if the credentials are wrong', async (t) => {
    const s3 = await MockS3.start(t);
    s3.environment.AWS_ACCESS_KEY_ID = 'another';
    await assertRefused(t, /the witness cannot be used: .*check the S3 credentials/, s3.url('pair'));
  });
});
