// etcdctl as scripts use it, against a member of ours.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CommandResult, runCommand } from '../conformance/run-command.ts';
import { Child } from '../harness/child.ts';
import type { TestMember } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { command, freePort, projectRoot, startMember, temporaryDirectory } from '../harness/process.ts';
import { noTerminal, onTerminal } from '../harness/terminal.ts';

const directory = temporaryDirectory();
let member: TestMember;
before(async () => {
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  member = await startMember({ dataDir: directory.path, clientPort, peerPort });
});
after(async () => {
  await member.dispose();
  directory.dispose();
});

function etcdctl(endpoints: string, args: readonly string[], input?: string): Promise<CommandResult> {
  const all = [command('etcdctl'), `--endpoints=${endpoints}`, ...args];
  return runCommand(process.execPath, all, {
    env: { ETCDCTL_API: '3' },
    ...(input !== undefined && { input }),
  });
}

const url = (): string => `http://127.0.0.1:${member.clientPort}`;

test('a lock is given back also when its command cannot be started', async () => {
  const failed = await etcdctl(url(), ['lock', 'l', '/nonexistent']);
  assert.equal(failed.code, 1);
  assert.match(failed.stderr, /ENOENT/);
  assert.equal((await etcdctl(url(), ['get', 'l/', '--prefix'])).stdout, '');
});

test('a command of lock that a signal ended is told as such', async () => {
  const killed = await etcdctl(url(), ['lock', 'l', '--', 'sh', '-c', 'kill -TERM $$']);
  assert.deepEqual([killed.code, killed.stderr], [1, 'Error: signal: SIGTERM\n']);
});

function lock(t: TestContext, name: string, ...args: string[]): Child {
  const all = [command('etcdctl'), `--endpoints=${url()}`, 'lock', name, ...args];
  return launch(t, process.execPath, all, { ETCDCTL_API: '3' });
}

const loseLock = {
  deleted: (key: string) => etcdctl(url(), ['del', key]),
  revoked: (key: string) => etcdctl(url(), ['lease', 'revoke', key.split('/')[1] ?? '']),
  expired: async (key: string, holder: Child) => {
    holder.signal('SIGSTOP');
    await holder.waitFor('the expiry', async () => (await etcdctl(url(), ['get', key])).stdout === '');
    holder.signal('SIGCONT');
  },
};

for (const [how, lose] of Object.entries(loseLock)) {
  test(`lock ends its command with all its children, and fails, when the lock is ${how}`, async (t) => {
    const trap = how === 'deleted' ? '' : 'echo terminated; exit 0';
    const job = `trap '${trap}' TERM; echo $ETCD_LOCK_KEY; sleep 20 & wait; echo ran on`;
    const ttl = `--ttl=${how === 'expired' ? 3 : 60}`;
    const holder = lock(t, how, ttl, '--', 'sh', '-c', 'sh -c "$0"; echo ran on', job);
    await holder.prints('\n');
    const key = holder.stdout.trim();
    await lose(key, holder);
    // Resolves only when no process has the output open any more.
    await holder.exited;
    assert.deepEqual([await holder.ended, holder.stdout], [1, `${key}\n${trap && 'terminated\n'}`]);
    assert.match(holder.stderr, /^Error: lost the lock/m);
  });
}

test('lock fails if its command succeeds just as the lock is lost', async () => {
  const remove = `kill -STOP $PPID; "$@" del $ETCD_LOCK_KEY; (sleep 0.2; kill -CONT $PPID) &`;
  const own = [process.execPath, command('etcdctl'), `--endpoints=${url()}`];
  const { code, stderr } = await etcdctl(url(), ['lock', 'late', '--', 'sh', '-c', remove, '-', ...own]);
  assert.equal(code, 1);
  assert.match(stderr, /^Error: lost the lock/m);
});

test('lock says so when it ends its command because it may no longer watch the key', async (t) => {
  const own = temporaryDirectory();
  const guarded = await startMember({ dataDir: own.path });
  t.after(() => guarded.dispose().then(own.dispose));
  for (const words of ['user add root:old', 'auth enable'])
    await etcdctl(guarded.clientURL, words.split(' '));
  const asRoot = [
    process.execPath,
    command('etcdctl'),
    `--endpoints=${guarded.clientURL}`,
    '--user=root:old',
  ];
  const job = 'echo new | "$@" user passwd root --interactive=false; sleep 20';
  const words = ['--user=root:old', 'lock', 'l', '--', 'sh', '-c', job, '-', ...asRoot];
  const { code, stderr } = await etcdctl(guarded.clientURL, words);
  assert.equal(code, 1);
  assert.match(stderr, /^Error: lost the lock.*cannot be watched.*password/m);
});

test('lock leaves its command running at the first signal, and does not leave it behind at the second', async (t) => {
  const job = 'kill $PPID; sleep 1; echo alive; kill $PPID; sleep 20; echo ran on';
  const holder = lock(t, 'signals', '--', 'sh', '-c', job);
  await holder.exited;
  assert.deepEqual([await holder.ended, holder.stdout], [1, 'alive\n']);
  assert.equal((await etcdctl(url(), ['get', 'signals/', '--prefix'])).stdout, '');
});

test('lock without a command, and elect, fail when their key is deleted', async (t) => {
  for (const args of [
    ['lock', 'plain'],
    ['elect', 'plain', 'a'],
  ]) {
    const all = [command('etcdctl'), `--endpoints=${url()}`, ...args];
    const holder = launch(t, process.execPath, all, { ETCDCTL_API: '3' });
    await holder.prints('plain/');
    await etcdctl(url(), ['del', 'plain/', '--prefix']);
    await holder.prints('session expired');
    assert.equal(await holder.ended, 1);
  }
});

test('under nohup, hangups end neither etcdctl nor the command that it runs', {
  skip: noTerminal,
}, async () => {
  const hangUp = ['lock', 'hangup', '--', 'sh', '-c', 'kill -HUP $PPID; kill -HUP $$; echo alive'];
  const args = [command('etcdctl'), `--endpoints=${url()}`, ...hangUp];
  const env = { ETCDCTL_API: '3' };
  const nohup = ['sh', '-c', 'said=$(nohup "$@" </dev/null 2>&1) && printf %s "$said"', '-', ...args];
  const kept = await runCommand('script', onTerminal(nohup), { env });
  assert.deepEqual([kept.code, kept.stdout], [0, 'alive']);
  const ended = await runCommand('script', onTerminal(args), { env });
  assert.deepEqual([ended.code, ended.stdout], [129, '']);
});

test('a list of endpoints may end in a comma, but not be empty', async () => {
  await etcdctl(url(), ['put', 'a', '1']);
  assert.equal((await etcdctl(`${url()},`, ['get', 'a'])).stdout, 'a\n1\n');
  assert.equal((await etcdctl(`${url()},`, ['endpoint', 'status'])).code, 0);
  for (const args of [['get', 'a'], ['endpoint', 'status'], ['endpoint', 'health'], ['defrag']]) {
    const refused = await etcdctl('', args);
    assert.deepEqual([refused.code, refused.stderr], [2, 'Error: etcdclient: no available endpoints\n']);
  }
});

test('help is given also behind flags, and for what there is no command for', async () => {
  const put = await etcdctl(url(), ['help', 'put']);
  assert.match(put.stdout, /^NAME:\n\tput - /);
  const unknown = await etcdctl(url(), ['help', 'a', 'b']);
  assert.deepEqual([unknown.code, unknown.stderr], [0, 'Unknown help topic [`a` `b`]\n']);
  assert.match(unknown.stdout, /^NAME:\n\tetcdctl - /);
});

test('a watch that is refused ends with the bare reason', async () => {
  const { code, stderr } = await etcdctl(url(), ['watch', 'b', 'a']);
  assert.equal(code, 5);
  assert.match(stderr, /^watch was canceled \(mvcc: watcher range is empty\)\n/);
});

test('passwords can be piped in, a line each', async () => {
  const prompts = 'Password of u: \nType password of u again for confirmation: \n';
  const equal = await etcdctl(url(), ['user', 'add', 'u'], 'pw\npw\n');
  assert.ok(equal.stdout.startsWith(prompts), equal.stdout);
  assert.doesNotMatch(equal.stderr, /password/);
  const different = await etcdctl(url(), ['user', 'add', 'u'], 'pw\nwp\n');
  assert.equal(different.stderr, 'Error: given passwords are different\n');
});

test('on a terminal, a password is edited without echo, and may be typed ahead', {
  skip: noTerminal,
}, async () => {
  async function type(keys: string): Promise<string> {
    const args = [process.execPath, command('etcdctl'), `--endpoints=${url()}`, 'user', 'add', 'typed'];
    const child = spawn('script', onTerminal(args), {
      env: { ...process.env, TERM: 'dumb' },
      timeout: 60_000,
    });
    let shown = '';
    child.stdout.on('data', (text) => (shown += text)).once('data', () => child.stdin.write(keys));
    await once(child, 'close');
    return shown.replaceAll('\r', '');
  }
  assert.match(await type('pw\x03'), /^Password of typed: \nError: .*interrupted\n$/);
  assert.match(await type('\x04'), /^Password of typed: \nError: .*interrupted\n$/);
  // A line editor takes Escape and Enter for Alt-Enter.
  assert.match(await type('pw\x1b\rother\r'), /confirmation: \nError: given passwords are different\n$/);
  // Ctrl-U, Ctrl-W, Backspace and an arrow key.
  assert.equal(
    await type('no\x15not\x17p\tä€\x7f\rp\t\x1b[Cä\r'),
    'Password of typed: \nType password of typed again for confirmation: \nUser typed created\n',
  );
});

test('files that are no certificates are refused', async () => {
  const none = join(projectRoot, 'package.json');
  for (const flags of [[`--cacert=${none}`], [`--cert=${none}`, `--key=${none}`]]) {
    const refused = await etcdctl('https://127.0.0.1:1', ['get', 'a', ...flags]);
    assert.equal(refused.code, 128);
    assert.match(refused.stderr, /^Error: cannot load the TLS certificates: .*\n$/);
  }
});

test('output that cannot be written is an error without a trace', async () => {
  const full = await runCommand('sh', [
    '-c',
    '"$0" "$@" > /dev/full',
    ...[process.execPath, command('etcdctl'), '--endpoints', url(), 'member', 'list'],
  ]);
  assert.equal(full.code, 6);
  assert.match(full.stderr, /^Error: cannot write output: ENOSPC.*\n$/);
});

test('a value that cannot be read is an error without a trace', async () => {
  const put = [process.execPath, command('etcdctl'), '--endpoints', url(), 'put', 'a'];
  const { code, stderr } = await runCommand('sh', ['-c', '"$@" < /', 'sh', ...put]);
  assert.equal(code, 128);
  assert.match(stderr, /^Error: cannot read standard input: EISDIR.*\n$/);
});

test('API 2: the root is listed in all formats', async () => {
  const args = [command('etcdctl'), '--endpoints', `${url()},`, '--output', 'json', 'ls', '/'];
  const { code, stdout } = await runCommand(process.execPath, args, { env: { ETCDCTL_API: '2' } });
  assert.equal(code, 0);
  assert.match(stdout, /^\{"action":"get","node":\{"key":"","dir":true,/);
});

test('API 2: where no endpoint answers in time, the command tells how far it came', async () => {
  const silent = createServer().listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const endpoint = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  try {
    // The total timeout ends the look at the member list; a slow endpoint may yet serve the request itself.
    for (const [flag, code] of [
      ['--total-timeout', 2],
      ['--timeout', 4],
    ] as const) {
      const args = [command('etcdctl'), '--endpoints', endpoint, flag, '300ms', 'get', '/a'];
      const result = await runCommand(process.execPath, args, { env: { ETCDCTL_API: '2' } });
      assert.equal(result.code, code, flag);
    }
  } finally {
    silent.close();
  }
});

test('a mirror waits for a destination that is started again', async () => {
  const dataDir = join(directory.path, 'destination');
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  const destination = `127.0.0.1:${clientPort}`;
  let copy = await startMember({ dataDir, clientPort, peerPort });
  const arrives = async (key: string): Promise<void> => {
    await etcdctl(url(), ['put', key, 'v']);
    while ((await etcdctl(destination, ['get', key])).stdout === '') assert.ok(mirror.running, mirror.output);
  };
  const mirror = new Child([
    process.execPath,
    command('etcdctl'),
    '--endpoints',
    url(),
    'make-mirror',
    destination,
  ]);
  try {
    await arrives('before');
    await copy.end('SIGTERM');
    await etcdctl(url(), ['put', 'meanwhile', 'v']);
    // Longer than a connection may take.
    await sleep(3000);
    copy = await startMember({ dataDir, clientPort, peerPort });
    await arrives('after');
    assert.equal((await etcdctl(destination, ['get', 'meanwhile'])).stdout, 'meanwhile\nv\n');
  } finally {
    await mirror.kill();
    await copy.dispose();
  }
});
