// Plays every incident on one cluster, beside a healthy one on the default port. It must run in private namespaces.
// Usage: run.js ours|pair|go [PATTERN]
import assert from 'node:assert/strict';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Finding, Metrics } from '@quorate/admin';
import { eventually, TestMember } from '../../harness/cluster.ts';
import { MockS3 } from '../../harness/mock-s3.ts';
import { run } from '../../robustness/commands.ts';
import { PASSWORD, SHELLS, type Shape, Stage } from './stage.ts';
import { INCIDENTS, INTACT, type Incident, type Summary } from './table.ts';

async function requestsServedBy(member: TestMember): Promise<number> {
  const metrics = new Metrics(await (await fetch(`${member.clientURL}/metrics`)).text());
  return metrics.sum('grpc_server_started_total') + metrics.sum('etcd_http_received_total');
}

const patternOf = ({ witness }: Stage, { three, pair }: Summary): RegExp =>
  witness === undefined ? three : pair;

/** The client tries the victim first. */
async function expectWrite(stage: Stage): Promise<void> {
  const client = stage.client(...stage.members.toReversed());
  await eventually('a write during the incident', 30_000, () =>
    client.kv.put('k', 'v', {}, { timeoutMs: 10_000 }),
  ).finally(() => client.close());
}

/** By default, the cluster may have gained a voter. */
async function expectHealthy(
  stage: Stage,
  expected = /can survive (1 member failure|the failure of either member)/,
): Promise<void> {
  await stage.examine(({ findings, summary }) => {
    assert.deepEqual(findings, []);
    assert.match(summary, expected);
  });
}

async function play(stage: Stage, incident: Incident, bystander: TestMember): Promise<string> {
  // A pair needs a moment to register again after a change of its members.
  if (stage.witness !== undefined) await expectHealthy(stage, INTACT.pair);
  await stage.leadFromFirst();
  const { repair, cleanUp } = await incident.stage(stage);
  const { findings } = await stage.examine(({ findings, summary }) => {
    const expected = (stage.witness && incident.pairFindings) || [incident.finding];
    assert.equal(findings.length, expected.length);
    for (const [at, { check, members, problem }] of findings.entries())
      assert.match(`${check}:${members}: ${problem}`, expected[at] as RegExp);
    assert.match(summary, patternOf(stage, incident.summary));
  });
  if (stage.kind === 'ours' && !incident.stopsWrites) await expectWrite(stage);
  assert.ok(!JSON.stringify(findings).includes(PASSWORD));
  const { command } = findings[0] as Finding;
  assert.match(command, incident.command);
  // Checking again is the step after the repair. Any other command comes first, and may be the repair itself.
  const isRecheck = command.endsWith(' doctor');
  if (isRecheck) await repair?.();
  const served = await requestsServedBy(bystander);
  await eventually('the printed command', isRecheck ? 60_000 : 0, async () => {
    const { code, stdout, output } = await stage.paste(command);
    assert.equal(code, 0, output);
    assert.match(
      stdout,
      isRecheck
        ? RegExp(`${patternOf(stage, INTACT).source}.*No problems found`, 's')
        : (incident.prints ?? /./),
      output,
    );
    return true;
  });
  assert.equal(await requestsServedBy(bystander), served, `${command} reached the other cluster`);
  if (!isRecheck) {
    await repair?.();
    await expectHealthy(stage);
  }
  await cleanUp?.();
  return command;
}

assert.ok(
  process.ppid === 1 && Object.keys(networkInterfaces()).join() === 'lo',
  'not in private namespaces',
);
const [kind, pattern = ''] = process.argv.slice(2) as [Shape, string?];
// The test machine's own disk must not be a finding.
await run('mount', ['-t', 'tmpfs', 'none', tmpdir()]);
const bystander = new TestMember('default', 'ours', 2379, 2380, join(tmpdir(), 'bystander'));
bystander.start([]);
const stage = kind === 'pair' ? new Stage('ours', await MockS3.start()) : new Stage(kind);
await stage.create();
await eventually('the other cluster', 60_000, () => bystander.status());
await expectHealthy(stage);

for (const [at, incident] of INCIDENTS.entries()) {
  if ((kind === 'go' && !incident.alsoOnGo) || !incident.name.match(pattern)) continue;
  const startedMs = performance.now();
  stage.shell = SHELLS[at % SHELLS.length] as Stage['shell'];
  const command = await play(stage, incident, bystander).catch((cause: unknown) => {
    throw new Error(incident.name, { cause });
  });
  console.log(`${incident.name} (${Math.round((performance.now() - startedMs) / 1000)} s): ${command}`);
}
// The members and the mounts end with the namespaces.
process.exit(0);
