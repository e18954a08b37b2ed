// What an operator does about `member/record`.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/tools.ts';

const pathOf = ({ dataDir }: TestMember): string => join(dataDir, 'member', 'record');
const utlRecord = ({ dataDir }: TestMember, ...flags: string[]) =>
  runCommand(process.execPath, [command('etcdutl'), 'record', '--data-dir', dataDir, ...flags]);

test('a sole member with a damaged record starts only after a reset, and has its data', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0] as TestMember;
  await member.put('key', 'kept');
  assert.equal(JSON.parse((await utlRecord(member)).stdout).history.history.kind, 'founded');
  assert.match((await utlRecord(member, '--clear', 'home')).stderr, /in use/);
  await member.end('SIGTERM');
  assert.match((await utlRecord(member, '--clear', 'history')).stderr, /--clear takes refusal/);
  assert.match((await utlRecord(member, '--reset')).stderr, /is not damaged/);

  writeFileSync(pathOf(member), readFileSync(pathOf(member), 'utf8').replace('founded', 'adopted'));
  cluster.startMember(member, 'new');
  await member.ended();
  assert.match(member.log, /record is damaged.*etcdutl record --data-dir \S+ --reset/);
  assert.equal((await utlRecord(member, '--reset')).code, 0);
  cluster.startMember(member, 'new');
  await cluster.healthy();
  assert.equal(await member.get('key'), 'kept');
});

test('--self-heal replaces a member with a damaged record, but leaves one in a newer format alone', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: ['--self-heal'] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0] as TestMember;
  await member.put('key', 'kept');
  await member.end('SIGTERM');

  writeFileSync(pathOf(member), 'quorate-record 2\n');
  cluster.startMember(member, 'new');
  await member.ended();
  assert.match(member.log, /record has format 2/);
  assert.equal(readFileSync(pathOf(member), 'utf8'), 'quorate-record 2\n');

  writeFileSync(pathOf(member), '');
  cluster.startMember(member, 'new');
  await member.child.prints('self-heal: joined the cluster as a voting member');
  assert.equal(await member.get('key'), 'kept');
  assert.ok(readdirSync(member.dataDir).some((name) => name.startsWith('member.set-aside-')));
});
