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
import { command, freePort, startMember, temporaryDirectory } from '../harness/process.ts';

const directory = temporaryDirectory();
const dataDir = join(directory.path, 'data');
const member = await startMember({
  dataDir,
  clientPort: await freePort(),
  peerPort: await freePort(),
  quiet: true,
});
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

test('a v2 flag on a command that runs as v3 names ETCDCTL_API=2', async () => {
  for (const args of [
    ['watch', '--forever', '/a'],
    ['-o', 'extended', 'get', '/a'],
    ['--ca-file=a', 'member', 'list'],
  ])
    assert.match((await etcdctl(args)).stderr, /ETCDCTL_API=2/);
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
