// etcdctl doctor and top on two real members with a witness, in each state of the pair.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { initialCluster } from '../harness/member.ts';
import { MockS3 } from '../harness/mock-s3.ts';
import { command, freePort } from '../harness/process.ts';

const PROTECTED = /^The pair can survive the failure of either member.*No problems found/s;

async function etcdctl(endpoints: readonly string[], ...words: string[]): Promise<string> {
  const args = [command('etcdctl'), ...words, `--endpoints=${endpoints}`];
  return (await runCommand(process.execPath, args)).stdout;
}

function expectReport(expected: RegExp, ...endpoints: string[]): Promise<string> {
  return eventually(`the report ${expected}`, 60_000, async () => {
    const text = await etcdctl(endpoints, 'doctor');
    assert.match(text, expected);
    return text;
  });
}

async function makePair(t: TestContext): Promise<readonly [TestMember, TestMember]> {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  return [await cluster.make('ours'), await cluster.make('ours')];
}

test('doctor and top follow a pair through the failure of each member', async (t) => {
  const pair = await makePair(t);
  const [m1, m2] = pair;
  const flags = [...initialCluster(pair, 'new'), '--unsafe-no-fsync'];
  const witness = `--witness-url=file://${testDirectory(t)}`;
  const metricsUrl = `http://127.0.0.1:${await freePort()}`;
  const startM2 = (): void => m2.start([...flags, witness, `--listen-metrics-urls=${metricsUrl}`]);
  m1.start([...flags, witness]);
  m2.start(flags);
  await expectReport(/^WARNING: m1 has --witness-url, but m2 runs without it.*1 problem/s, m1.clientURL);

  await m2.end('SIGTERM');
  startM2();
  await expectReport(PROTECTED, m1.clientURL);
  assert.match(await etcdctl([m1.clientURL], 'top', '--once', '--cluster'), /^m2: witness: either member/m);

  await m2.end('SIGKILL');
  const alone = await expectReport(
    /^WARNING: m2 is down.*m1 has served alone since 2.*1 problem/s,
    m1.clientURL,
  );
  assert.doesNotMatch(alone, /recover|lost quorum/);
  assert.match(await etcdctl([m1.clientURL], 'top', '--once'), /witness: this member has served alone since/);

  // The client port of m2 stays closed, so doctor sees it at its metrics port or at its peer port.
  await m1.end('SIGKILL');
  startM2();
  const advice = /has held the witness's record since 2.*Start (member )?\w+ first.*gives up the writes/s;
  assert.match(await expectReport(advice, metricsUrl), /^CRITICAL: The pair cannot serve without/);
  await expectReport(advice, m2.peerURL);

  m1.start([...flags, witness]);
  await expectReport(PROTECTED, m2.clientURL);
});

test('doctor quotes why the witness cannot be used', async (t) => {
  const pair = await makePair(t);
  const s3 = await MockS3.start(t);
  const env = s3.environment;
  s3.error = { status: 403, code: 'InvalidAccessKeyId' };
  for (const member of pair)
    member.start([...initialCluster(pair, 'new'), '--unsafe-no-fsync', `--witness-url=${s3.url('pair')}`], {
      env,
    });
  const url = pair[0].clientURL;
  await expectReport(/^WARNING: m1 reports: .*403: InvalidAccessKeyId.*cannot survive.*1 problem/s, url);

  s3.ignoresConditions = true;
  s3.error = undefined;
  await expectReport(/^WARNING: m1 reports: .*use a server that supports conditional writes/, url);

  s3.ignoresConditions = false;
  await expectReport(PROTECTED, url);
});
