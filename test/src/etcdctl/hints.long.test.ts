// What etcdctl says when it is run the way another release or another kind of endpoint would need.
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createServer } from '@quorate/wire';
import { issue } from '../../../packages/tls/dist/testing/pki.js';
import { type CommandResult, runCommand } from '../conformance/run-command.ts';
import { launch } from '../harness/launch.ts';
import { command, startMember, temporaryDirectory } from '../harness/process.ts';
import { noTerminal, onTerminal } from '../harness/terminal.ts';

const directory = temporaryDirectory();
const dataDir = join(directory.path, 'data');
const member = await startMember({
  dataDir,
  quiet: true,
});
const endpoint = `--endpoints=http://127.0.0.1:${member.clientPort}`;
after(async () => {
  if (member.running) await member.end('SIGTERM');
  directory.dispose();
});

// Loading the system's roots instead would use up much of a command's timeout on a busy machine.
const caFile = join(directory.path, 'ca.pem');
writeFileSync(caFile, (await issue({ isCa: true })).cert);

function etcdctl(args: readonly string[], api = ''): Promise<CommandResult> {
  return runCommand(command('etcdctl'), args, { env: { ETCDCTL_API: api } });
}

test('every command names the cause when https is used on an endpoint without TLS', async () => {
  const endpoints = `--endpoints=https://127.0.0.1:${member.clientPort}`;
  const commands = [
    'endpoint health',
    'endpoint status',
    'endpoint hashkv',
    'defrag',
    'ls',
    'cluster-health',
  ];
  const runs = [
    ...commands.map((words) => words.split(' ')),
    ['snapshot', 'save', join(directory.path, 's.db')],
  ];
  await Promise.all(
    runs.map(async (args) => {
      const caFlag = ['ls', 'cluster-health'].includes(args[0] ?? '') ? '--ca-file' : '--cacert';
      const { code, stderr } = await etcdctl([endpoints, caFlag, caFile, ...args]);
      assert.notEqual(code, 0);
      assert.match(stderr, /does not serve TLS, use http:/, `${args.join(' ')}: ${stderr}`);
    }),
  );
});

test('commands that wait for a connection say why there is none', async (t) => {
  const flags = [`--endpoints=https://127.0.0.1:${member.clientPort}`, `--cacert=${caFile}`];
  const waiting = [
    ['watch', 'a'],
    ['lease', 'keep-alive', '1'],
  ].map((args) => launch(t, command('etcdctl'), [...flags, ...args]));
  await Promise.all(waiting.map((one) => one.prints('warning: no connection: ')));
});

test('a v2 command names the cause when http is used on a TLS endpoint, and so does the listener', async (t) => {
  const { cert, key } = await issue();
  const rejections = new EventEmitter();
  const server = createServer({ onConnectionError: ({ message }) => rejections.emit('cause', message) });
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0, tls: { cert, key } });
  const rejected = once(rejections, 'cause', { signal: AbortSignal.timeout(30_000) });
  // The start of a TLS record.
  connect(port, '127.0.0.1')
    .end(Buffer.of(0x16, 3, 1))
    .resume();
  assert.match(String(await rejected), /^EOF .*during the handshake/);
  assert.match(
    (await etcdctl([`--endpoints=http://127.0.0.1:${port}`, 'ls'])).stderr,
    /serves TLS, use https:/,
  );
});

test('syntax that only v2 has runs as v2, and a failure names ETCDCTL_API=2', async () => {
  const run = (line: string, api = ''): Promise<CommandResult> =>
    etcdctl([endpoint, ...line.split(' ')], api);
  await run('user add u:pw', '2');
  assert.equal((await run('user remove u')).stdout, 'User u removed\n');
  const { code, stderr } = await run('user remove u');
  assert.equal(code, 1);
  assert.match(stderr, /ETCDCTL_API=2/);
});

test('an unknown subcommand fails in every command', async () => {
  for (const line of [
    'etcdctl user remove u',
    'etcdctl lease -- list',
    'etcdutl snapshot x',
    'etcd gateway x',
  ]) {
    const [name, ...args] = line.split(' ');
    const { code, stderr } = await runCommand(command(name as 'etcd'), args, { env: { ETCDCTL_API: '3' } });
    assert.equal(code, 1, line);
    assert.match(stderr, new RegExp(`unknown command "\\w+" for "${name} ${args[0]}"`));
  }
});

test('on a terminal, get and watch say that their key exists in v2', { skip: noTerminal }, async (t) => {
  await etcdctl([endpoint, 'set', '/old', 'x']);
  const typed = (...args: string[]): string[] => onTerminal([command('etcdctl'), endpoint, ...args]);
  const note = '"/old" exists in the v2 API';
  const env = { ETCDCTL_API: '' };
  await launch(t, 'script', typed('get', '/old'), env).prints(note);
  await launch(t, 'script', typed('watch', '/old'), env).prints(note);
  assert.equal(await launch(t, 'script', typed('get', '/new'), env).exited, '');
  assert.equal(await launch(t, 'script', typed('get', '/old'), { ETCDCTL_API: '3' }).exited, '');
  assert.equal((await etcdctl([endpoint, 'get', '/old'])).stderr, '');
});

test('endpoint status prints each field once', async () => {
  const { stdout } = await etcdctl([endpoint, 'endpoint', 'status', '-w', 'fields']);
  assert.equal(stdout.match(/"RaftTerm"/g)?.length, 1);
});

test('a v2 flag beside a v3 flag names ETCDCTL_API=2', async () => {
  assert.match((await etcdctl(['watch', '--forever', '--prefix', '/a'])).stderr, /ETCDCTL_API=2/);
  assert.doesNotMatch((await etcdctl(['get', '--frobnicate', 'a'])).stderr, /ETCDCTL_API=2/);
  assert.doesNotMatch((await etcdctl(['watch', '--forever', '/a'], '3')).stderr, /ETCDCTL_API=2/);
});

test('completion for an unsupported shell fails without printing a script', async () => {
  const { code, stdout, stderr } = await etcdctl(['completion', 'fish']);
  assert.deepEqual([code === 0, stdout], [false, '']);
  assert.match(stderr, /bash or zsh/);
});

test("etcd 3.3's offline migrate names its replacement", async () => {
  const { code, stderr } = await etcdctl(['migrate', '--data-dir', dataDir]);
  assert.notEqual(code, 0);
  assert.match(stderr, /etcdctl migrate v2-to-v3/);
});

test('defrag --data-dir defragments a stopped member, and only a stopped one', async () => {
  assert.match(
    (await etcdctl(['defrag', '--data-dir', dataDir])).stderr,
    /^Error: .*in use by another process/,
  );
  await member.end('SIGTERM');
  const { code, stderr } = await etcdctl(['defrag', '--data-dir', dataDir]);
  assert.equal(code, 0, stderr);
  assert.match(stderr, /finished defragmenting directory/);
});
