// Stages problems on a new cluster, and runs doctor's commands as printed. It must run in private namespaces.
// Usage: run.js PROBLEM...
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import type { Finding } from '@quorate/admin';
import { EtcdClient } from '@quorate/client';
import { eventually, TestCluster, type TestMember } from '../../harness/cluster.ts';
import { run } from '../../robustness/commands.ts';
import { paste, type Report } from '../incidents/stage.ts';
import { PEER_HOSTS, PROBLEMS, type Problem, QUOTA_BYTES, type Site } from './problems.ts';

const SETTLE_MS = 40_000;
const MAX_COMMANDS = 6;
const READS_ONLY = / (doctor|member list|endpoint status|top .*)$/;

async function createSite(): Promise<Site> {
  await run('mount', ['-t', 'tmpfs', 'none', tmpdir()]);
  const cluster = new TestCluster([
    `--quota-backend-bytes=${QUOTA_BYTES}`,
    '--prefix-quota=/capped/=2keys',
    '--feature-gates=SetMemberLocalAddr=true',
  ]);
  for (const host of PEER_HOSTS) (await cluster.make('ours')).peerHost = host;
  const members = cluster.members as [TestMember, TestMember, TestMember];
  mkdirSync(members[1].dataDir);
  await run('mount', ['-t', 'tmpfs', '-o', 'size=512m,mode=700', 'none', members[1].dataDir]);
  for (const member of members) cluster.startMember(member, 'new');
  await cluster.healthy();
  // A chosen leader does not move by itself, which leaves a broken link to doctor.
  await cluster.moveLeader(members[1]);
  await cluster.moveLeader(members[0]);
  return { cluster, members, client: new EtcdClient({ endpoints: [members[0].clientURL] }) };
}

let commands = 0;

/** Follows the advice until no command would change anything, and the remaining findings pass the check. */
async function follow(site: Site, check: (findings: readonly Finding[]) => Promise<void>): Promise<void> {
  for (;;) {
    const texts: string[] = [];
    const steps = await eventually('a command, or the end of the incident', SETTLE_MS, async () => {
      const { stdout } = await paste(`etcdctl --endpoints ${site.members[0].clientURL} doctor -w json`);
      // The peer ports are open, because links can be told apart only between addresses that are not on loopback.
      const findings = (JSON.parse(stdout) as Report).findings.filter(
        ({ check }) => check !== 'open-peer-port',
      );
      texts.push(...findings.flatMap(({ check, advice }) => (check === 'prefix-quota' ? [] : advice)));
      const steps = findings.filter(({ command }) => !READS_ONLY.test(command));
      if (steps.length === 0) await check(findings);
      return steps;
    });
    assert.doesNotMatch(texts.join('\n'), /delete keys/i);
    if (steps.length === 0) return;
    for (const { command } of steps) {
      console.log(command.replace(/etcdctl( --\S+ \S+)* /g, ''));
      assert.ok(++commands <= MAX_COMMANDS, 'the advice does not end');
      const { code, output } = await paste(command);
      assert.equal(code, 0, output);
    }
  }
}

assert.ok(
  process.ppid === 1 && Object.keys(networkInterfaces()).join() === 'lo',
  'not in private namespaces',
);
const names = process.argv.slice(2);
const problems = names.map((name) => PROBLEMS[name] as Problem);
const site = await createSite();
await site.client.kv.put('precious', 'kept');
for (const { stage } of problems) await stage(site);

const able = site.members.filter((_, at) => !problems.some(({ disables }) => disables === at));
// Only m3 reaches both ends of the broken link.
const hasQuorum = able.length >= 2 && (!names.includes('a broken link') || able.includes(site.members[2]));
await follow(site, async (findings) => {
  const report = findings.map(({ problem, advice }) => `${problem} ${advice}`).join('\n');
  for (const { person } of problems) if (person) assert.match(report, person.asked);
  if (hasQuorum) for (const member of able) await member.put('probe', 'v');
});

for (const { person } of problems) await person?.supply(site);
await site.cluster.healthy();
await follow(site, async (findings) => {
  assert.deepEqual(findings, []);
  for (const member of site.members) await member.put('probe', 'v');
});
assert.equal(await site.members[0].get('precious'), 'kept');
// The members and the mounts end with the namespaces.
process.exit(0);
