// `etcdctl backup` of API 2: the copy starts as a cluster of its own, with the keys of both APIs.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import type { TestMember } from '../harness/cluster.ts';
import { command, startMember, temporaryDirectory } from '../harness/process.ts';

const directory = temporaryDirectory();
const members: TestMember[] = [];
after(async () => {
  await Promise.all(members.map((member) => member.dispose()));
  directory.dispose();
});
const at = (name: string): string => join(directory.path, name);
const run = promisify(execFile);

async function start(dataDir: string, args: readonly string[] = []): Promise<TestMember> {
  const member = await startMember({
    dataDir,
    args,
  });
  members.push(member);
  return member;
}

async function ctl(api: '2' | '3', member: TestMember | undefined, ...args: string[]): Promise<string> {
  const endpoints = member === undefined ? [] : ['--endpoints', `http://127.0.0.1:${member.clientPort}`];
  const env = { ...process.env, ETCDCTL_API: api };
  const { stdout } = await run(process.execPath, [command('etcdctl'), ...endpoints, ...args], { env });
  return stdout.trim();
}

test('the copy of a member that has published itself in the entries of API 3 starts with all keys', async () => {
  // Once the cluster has its version, a member publishes itself anew, and in the new form.
  await (await start(at('source'))).end('SIGTERM');
  const source = await start(at('source'));
  await ctl('3', source, 'put', 'three', 'of API 3');
  await ctl('2', source, 'set', '/two', 'of API 2');
  await source.end('SIGKILL');

  await ctl('2', undefined, 'backup', '--with-v3', '--data-dir', at('source'), '--backup-dir', at('copy'));
  const copy = await start(at('copy'), ['--force-new-cluster']);
  assert.equal(await ctl('3', copy, 'get', 'three', '--print-value-only'), 'of API 3');
  assert.equal(await ctl('2', copy, 'get', '/two'), 'of API 2');
  assert.equal((await ctl('3', copy, 'member', 'list')).split('\n').length, 1);
  await copy.end('SIGTERM');
});

test('a backup beside a running member leaves its files alone', async () => {
  const source = await start(at('running'));
  await ctl('2', source, 'set', '/two', 'of API 2');
  const snap = join(at('running'), 'member', 'snap');
  // The first is what a member is just writing, the second what it is about to find damaged.
  writeFileSync(join(snap, '0000000000000002-0000000000000009.snap.tmp'), 'half');
  writeFileSync(join(snap, '0000000000000002-0000000000000008.snap'), 'damaged');
  const before = readdirSync(snap);
  await ctl('2', undefined, 'backup', '--data-dir', at('running'), '--backup-dir', at('beside'));
  assert.deepEqual(readdirSync(snap), before);
  await source.end('SIGTERM');

  const copy = await start(at('beside'), ['--force-new-cluster']);
  assert.equal(await ctl('2', copy, 'get', '/two'), 'of API 2');
  await copy.end('SIGTERM');
});

test('a backup leaves out a write that the member has not finished', async () => {
  const source = await start(at('torn'));
  await ctl('2', source, 'set', '/two', 'acknowledged');
  await ctl('2', source, 'set', '/two', 'unfinished');
  await source.end('SIGKILL');
  const segment = join(at('torn'), 'member', 'wal', '0000000000000000-0000000000000000.wal');
  truncateSync(segment, readFileSync(segment).indexOf('unfinished'));

  await ctl('2', undefined, 'backup', '--data-dir', at('torn'), '--backup-dir', at('whole'));
  const copy = await start(at('whole'), ['--force-new-cluster']);
  assert.equal(await ctl('2', copy, 'get', '/two'), 'acknowledged');
  await copy.end('SIGTERM');
});
