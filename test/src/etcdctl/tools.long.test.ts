// import, dump-logs, migrate and the newer flags of etcdctl, against one member.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { systemClock } from '@quorate/base';
import { V2Client } from '@quorate/client';
import { nodeDisk } from '@quorate/host';
import { Entry, InternalRaftRequest } from '@quorate/proto';
import { Wal } from '@quorate/storage';
import { type CommandResult, runCommand } from '../conformance/run-command.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, freePort, temporaryDirectory } from '../harness/process.ts';
import { noTerminal, onTerminal } from '../harness/terminal.ts';

const directory = temporaryDirectory();
const cluster = await TestCluster.start({
  kinds: ['ours'],
  args: ['--snapshot-count=10', '--bcrypt-cost=4'],
});
after(() => cluster.dispose().then(directory.dispose));
const member = cluster.members[0] as TestMember;
const { keys } = new V2Client({ endpoints: [member.clientURL] });
const ctlArgs = [command('etcdctl'), `--endpoints=${member.clientURL}`];

function ctl(line: string, input = ''): Promise<CommandResult> {
  return runCommand(process.execPath, [...ctlArgs, ...line.split(' ')], { input });
}

function utl(...args: string[]): Promise<CommandResult> {
  return runCommand(process.execPath, [command('etcdutl'), ...args]);
}

function importFile(contents: string | Buffer): Promise<CommandResult> {
  const path = join(directory.path, 'snapshot');
  writeFileSync(path, contents);
  return ctl(`import --snap ${path}`);
}

const node = (Value: unknown, ExpireTime = '0001-01-01T00:00:00Z'): object => ({
  Value,
  ExpireTime,
  Children: null,
});
const dir = (Children: object): object => ({ ...node(''), Children });

test('import loads both forms of an etcd 0.4 snapshot, and nothing from a damaged one', async () => {
  const old = dir({
    'a ?%ü': node('x&y=z'),
    _hidden: node(''),
    empty: dir({}),
    expired: node('v', '2014-01-01T00:00:00.123456789-08:00'),
  });
  const state = JSON.stringify({ Root: dir({ old, _etcd: dir({ machines: node('m') }) }) });
  const body = JSON.stringify({ lastIndex: 9, state: Buffer.from(state).toString('base64') });
  const file = `${crc32(body).toString(16).padStart(8, '0')}\n${body}`;
  for (const damaged of [file.replace(':9', ':8'), '', state.replace('"v"', '7')]) {
    assert.match((await importFile(damaged)).stderr, /^cannot read snapshot file/);
  }
  await assert.rejects(keys.get('/old'), /Key not found/);
  for (const form of [file, state])
    assert.match((await importFile(form)).stdout, /finished importing 3 keys/);
  assert.equal((await keys.get('/old/a ?%ü')).node.value, 'x&y=z');
  assert.equal((await keys.get('/old/_hidden')).node.ttl, undefined);
  assert.equal((await keys.get('/old/empty')).node.dir, true);
  assert.ok(((await keys.get('/old/expired')).node.ttl ?? 0) > 100);
  await assert.rejects(keys.get('/_etcd'), /Key not found/);
});

test("import loads a member's .snap file", async () => {
  await keys.set('/saved/key', 'in the snapshot');
  const snapDir = join(member.dataDir, 'member', 'snap');
  const snapshot = await eventually('a snapshot', 30_000, async () => {
    await keys.set('/filler', '');
    const files = readdirSync(snapDir).filter((name) => name.endsWith('.snap'));
    return files
      .map((name) => readFileSync(join(snapDir, name)))
      .find((bytes) => bytes.includes('in the snapshot'));
  });
  await keys.delete('/saved', { recursive: true });
  assert.equal((await importFile(snapshot)).code, 0);
  assert.equal((await keys.get('/saved/key')).node.value, 'in the snapshot');
  await assert.rejects(keys.get('/0'), /Key not found/);
});

test('the v2 note and the range warning appear only on a terminal', { skip: noTerminal }, async () => {
  const typed = async (line: string): Promise<string> =>
    (await runCommand('script', onTerminal([process.execPath, ...ctlArgs, ...line.split(' ')]))).stdout;
  assert.match(await typed('set k v'), /^Note: .*ETCDCTL_API=2.*\r\nv\r\n$/);
  assert.match(await typed('del x y'), /^Warning: .*--range/);
  assert.equal(await typed('del --range x y'), '0\r\n');
  for (const line of ['set k v', 'del x y']) assert.equal((await ctl(line)).stderr, '');
});

test('get --stream prints what get prints, and the size limits apply', async () => {
  await Promise.all(Array.from({ length: 40 }, (_, i) => member.put(`s/${i}`, 'v'.repeat(100))));
  for (const line of ['get --prefix s/', 'get --prefix s/ --limit 35 -w json'])
    assert.deepEqual(await ctl(`${line} --stream`), await ctl(line));
  assert.match((await ctl('get s/1 --max-recv-bytes 50')).stderr, /received message larger than max/);
  assert.match(
    (await ctl('put large --max-request-bytes 50', 'v'.repeat(60))).stderr,
    /send message larger than max/,
  );
  assert.equal(await member.get('large'), undefined);
  assert.match((await ctl('options')).stdout, /--max-recv-bytes/);
});

test('--output-version selects the output of etcdctl 3.7', async () => {
  assert.match((await ctl('txn -w json', '\nput a b\n\n\n')).stdout, /"Response":\{"ResponsePut":/);
  assert.match(
    (await ctl('txn -w json --output-version 3.7', '\nput a b\n\n\n')).stdout,
    /"Response":\{"response_put":/,
  );
  const added = await ctl(
    `member add l --learner --peer-urls http://127.0.0.1:${await freePort()} --output-version 3.7`,
  );
  assert.match(added.stdout, / added as learner to cluster /);
});

test('dump-logs decodes a live WAL without showing credentials', async () => {
  await member.call('auth/user/add', { name: 'u', password: 'hunter2' });
  const { stdout } = await utl('dump-logs', '-start-index', '1', member.dataDir);
  assert.match(stdout, / 1\tconf\tmethod=ConfChangeAddNode id=[0-9a-f]+\n/);
  assert.match(stdout, /auth_user_add:<name:"u" (\w+:"<value removed>" )+>/);
  await eventually('a snapshot', 30_000, async () => {
    await member.put('filler', '');
    return readdirSync(join(member.dataDir, 'member', 'snap')).find((name) => name.endsWith('.snap'));
  });
  const filtered = await utl('dump-logs', '--entry-type=IRRLeaseGrant', member.dataDir);
  assert.match(filtered.stdout, /^Snapshot:\nterm=\d+ index=\d+.*count is : 0\n$/s);
  assert.match((await utl('dump-logs', '--entry-type=Put', member.dataDir)).stderr, /unknown --entry-type/);
});

test('dump-logs skips overwritten entries, and prints what precedes damage', async () => {
  const walDir = join(directory.path, 'wal');
  const put = (term: number, index: number, key: string): Entry =>
    Entry.create({
      term,
      index,
      data: InternalRaftRequest.encode(InternalRaftRequest.from({ put: { key } })),
    });
  const wal = Wal.create(nodeDisk, walDir, Buffer.from([8, 1]), { clock: systemClock });
  wal.save({ term: 1, vote: 0n, commit: 1 }, [put(1, 1, 'first'), put(1, 2, 'lost'), put(1, 3, 'lost')]);
  wal.save({ term: 2, vote: 0n, commit: 3 }, [put(2, 2, 'second'), put(2, 3, 'third')]);
  wal.close();
  const dump = (...args: string[]): Promise<CommandResult> =>
    utl('dump-logs', `--wal-dir=${walDir}`, ...args);
  const keysIn = ({ stdout }: CommandResult): string | undefined =>
    stdout.match(/first|second|third|lost/g)?.join();
  assert.equal(keysIn(await dump('--start-index=2', '--end-index=3')), 'second');
  assert.equal(keysIn(await dump('--raw')), 'first,lost,lost,second,third');
  assert.match((await dump('--stream-decoder=cat')).stdout, /anyway\t22070a056669727374\n/);
  assert.match((await dump('--stream-decoder=/nonexistent')).stderr, /--stream-decoder failed: .*ENOENT/);

  const segment = join(walDir, '0000000000000000-0000000000000000.wal');
  const bytes = readFileSync(segment);
  bytes.write('X', bytes.indexOf('third'));
  writeFileSync(segment, bytes);
  const damaged = await dump();
  assert.deepEqual([keysIn(damaged), damaged.code], ['first,second', 1]);
});

test('migrate waits for the lock, and sets the version of exports', async () => {
  const migrate = (...args: string[]): Promise<CommandResult> =>
    utl('migrate', `--data-dir=${member.dataDir}`, '--target-version', ...args);
  await member.put('kept', 'v');
  const waiting = migrate('3.6', '--timeout=0');
  assert.match((await migrate('3.6', '--timeout=200ms')).stderr, /lock/);
  for (const version of ['3', '3.4', '3.10']) assert.equal((await migrate(version)).code, 128);
  await member.end('SIGTERM');
  assert.match((await waiting).stderr, /updated storage version/);
  const file = join(directory.path, 'export.db');
  await utl('export', `--data-dir=${member.dataDir}`, file);
  assert.match((await utl('snapshot', 'status', file)).stdout, /3\.6\.0/);
  cluster.startMember(member, 'existing');
  await cluster.healthy();
  assert.equal(await member.get('kept'), 'v');
});
