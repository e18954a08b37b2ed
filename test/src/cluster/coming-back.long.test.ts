// Old members return to a cluster that has changed, and it regains its size unless they hold newer writes.

import assert from 'node:assert/strict';
import { cpSync, renameSync } from 'node:fs';
import { test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, sleep, TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { JOINED, logs, READY, setUp } from './healing-cluster.ts';

type Three = [TestMember, TestMember, TestMember];

const run = (program: 'etcdctl' | 'etcdutl', ...args: string[]) =>
  runCommand(process.execPath, [command(program), ...args]);

async function recover({ dataDir }: TestMember): Promise<void> {
  const { stdout, stderr } = await run('etcdutl', 'recover', `--data-dir=${dataDir}`, '--yes');
  assert.match(stdout, /Recovered /, stderr);
}

test('a member that has only expired a lease rejoins a recovery, and doctor reports one that a client has revoked a lease on', async (t) => {
  const { cluster, start } = await setUp(t, ['ours', 'ours', 'ours'], { mutualTls: true });
  const [a, b, c] = cluster.members as Three;
  for (const member of cluster.members) start(member);
  await cluster.healthy();
  await a.call('lease/grant', { ID: 8, TTL: 3600 });
  await a.call('lease/grant', { ID: 7, TTL: 5 });
  await a.call('kv/put', { key: btoa('key'), lease: 7 });
  await a.end('SIGTERM');
  await eventually('the expiry', 60_000, async () => (await c.get('key')) === undefined || undefined);
  await c.end('SIGTERM');
  // A copy of c keeps the state before the revocation, which needs c for its quorum.
  cpSync(c.dataDir, `${c.dataDir}-before`, { recursive: true });
  start(c);
  await cluster.healthy([b, c]);
  await b.call('lease/revoke', { ID: 8 });
  for (const member of [b, c]) await member.end('SIGTERM');
  cluster.wipe(c);
  renameSync(`${c.dataDir}-before`, c.dataDir);

  await recover(a);
  start(a);
  await logs(a, READY);
  for (const member of [b, c]) start(member);
  await logs(c, JOINED);
  await logs(b, 'It keeps its data');
  await logs(a, `recovered without ${b.peerURL}`);
  assert.match(a.log, /rejected a peer.*only copy of newer writes/);
  const { stdout } = await run('etcdctl', `--endpoints=${a.clientURL}`, 'doctor');
  assert.ok(stdout.includes(`CRITICAL: The former member at ${b.peerURL} may have applied writes`), stdout);
});

test('a recovered member reports a survivor that it knows only from rejecting it', async (t) => {
  const { cluster, start } = await setUp(t, ['ours', 'ours']);
  const [a, b] = cluster.members as Three;
  for (const member of [a, b]) start(member);
  await cluster.healthy();
  await a.put('older', 'value');
  await a.end('SIGTERM');
  cpSync(a.dataDir, `${a.dataDir}-before`, { recursive: true });
  start(a);
  await cluster.healthy();
  const c = await cluster.add('ours');
  await c.put('newer', 'value');
  for (const member of [c, b, a]) await member.end('SIGTERM');
  cluster.wipe(a);
  renameSync(`${a.dataDir}-before`, a.dataDir);

  await recover(a);
  cluster.startMember(a, 'new', [a, b]);
  await cluster.healthy([a]);
  cluster.startMember(c, 'existing');
  await logs(a, `recovered without ${c.peerURL}`);
});

test("a member without a leader does not give way to a recovered test copy at another member's URL", async (t) => {
  const { cluster, start } = await setUp(t, ['ours', 'ours', 'ours']);
  const [a, b, c] = cluster.members as Three;
  for (const member of [a, b, c]) start(member);
  await cluster.healthy();
  for (const member of [c, b]) await member.end('SIGTERM');
  cluster.wipe(c);
  cpSync(b.dataDir, c.dataDir, { recursive: true });
  start(b);
  await cluster.healthy([a, b]);
  await a.put('newer', 'value');
  start(c, '--force-new-cluster');
  await cluster.healthy([c]);

  b.signal('SIGSTOP');
  await eventually('the loss of the leader', 30_000, async () => !(await a.isHealthy()) || undefined);
  // Nothing is logged when the member has looked at its peers, so leave time for a look that waits for b.
  await sleep(10_000);
  b.signal('SIGCONT');
  assert.doesNotMatch(a.log, /needs a new identity/);
  await cluster.healthy([a, b]);
  assert.equal(await a.get('newer'), 'value');
});

test('a running member rejoins after two recoveries, although the first survivor is gone', async (t) => {
  const { cluster, start, wipe } = await setUp(t, ['ours', 'ours', 'ours']);
  const [a, b, c] = cluster.members as Three;
  for (const member of [a, b, c]) start(member);
  await cluster.healthy();
  c.signal('SIGSTOP');
  await wipe(b);
  await a.end('SIGTERM');
  await recover(a);
  for (const member of [a, b]) start(member);
  await logs(b, JOINED);
  await wipe(a);
  await b.end('SIGTERM');
  await recover(b);
  start(b);
  await logs(b, READY);
  c.signal('SIGCONT');
  await logs(c, JOINED);
});

test('a member that is added again on its old data takes the place that the quorum needs', async (t) => {
  const { cluster, start } = await setUp(t, ['ours', 'ours']);
  const [a, b] = cluster.members as Three;
  for (const member of [a, b]) start(member);
  await cluster.healthy();
  await cluster.remove(b);
  await eventually('the addition', 30_000, () => a.call('cluster/member/add', { peerURLs: [b.peerURL] }));
  start(b, '--initial-cluster-state=existing');
  await logs(b, READY);
  await b.put('key', 'value');
  assert.match(b.log, /set the old data aside/);
});

test('members that have all moved come back by following their advice', async (t) => {
  const { cluster, start } = await setUp(t, ['ours', 'ours']);
  const [a, b] = cluster.members as Three;
  for (const member of [a, b]) start(member);
  await cluster.healthy();
  await a.put('key', 'value');
  for (const member of [b, a]) await member.end('SIGTERM');
  const moved = await Promise.all(
    [a, b].map(({ name, dataDir }) => TestMember.create(name, 'ours', dataDir)),
  );
  cluster.members.splice(0, 2, ...moved);
  const [first, second] = moved as Three;
  for (const member of moved) cluster.startMember(member, 'new');
  await logs(first, 'If all members have moved');
  for (const member of moved) await member.end('SIGTERM');

  await recover(first);
  cluster.startMember(first, 'new');
  await cluster.healthy([first]);
  await first.call('cluster/member/update', { ID: (await first.status()).id, peerURLs: [first.peerURL] });
  cluster.startMember(second, 'new');
  await logs(second, JOINED);
  assert.equal(await second.get('key'), 'value');
});
