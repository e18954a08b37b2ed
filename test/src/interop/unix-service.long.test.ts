// What init systems and containers expect of the commands.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { constants, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { noIsolation } from '../harness/isolation.ts';
import { launch } from '../harness/launch.ts';
import { command, freePort, startMember, temporaryDirectory } from '../harness/process.ts';

const noPython = spawnSync('python3', ['--version']).status !== 0 && 'python3 is not installed';
const UNSHARE = [...(process.getuid?.() === 0 ? [] : ['--map-root-user']), '--kill-child', '--pid'];

/** Binds the socket named by its argument, then prints one datagram and the pid of its sender. */
const SERVICE_MANAGER = `
import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1].replace('@', '\\0'))
print('bound', flush=True)
text, control, _, _ = s.recvmsg(64, 64)
print(text.decode(), struct.unpack('3i', control[0][2])[0])
`;

describe('on Linux', { skip: process.platform !== 'linux' }, async () => {
  const directory = temporaryDirectory();
  const member = await startMember({
    dataDir: join(directory.path, 'data'),
    launcher: ['env', `NOTIFY_SOCKET=${directory.path}/missing`],
  });
  after(async () => {
    await member.end('SIGTERM');
    directory.dispose();
  });
  const endpoints = `--endpoints=http://127.0.0.1:${member.clientPort}`;
  const gateway = async (): Promise<string[]> => [
    ...['gateway', 'start', endpoints],
    `--listen-addr=127.0.0.1:${await freePort()}`,
  ];

  test('a member leaves its standard output blocking, for the programs that share it', () => {
    const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/${member.pid}/fdinfo/1`, 'utf8'))?.[1];
    assert.equal(Number(`0o${flags}`) | constants.O_NONBLOCK, Number(`0o${flags}`) + constants.O_NONBLOCK);
  });

  test('a member is named etcd, and its flags stay visible', () => {
    assert.equal(readFileSync(`/proc/${member.pid}/comm`, 'utf8'), 'etcd\n');
    assert.match(
      readFileSync(`/proc/${member.pid}/cmdline`, 'utf8'),
      /^etcd --name m .*--initial-cluster m=/,
    );
  });

  test('READY=1 comes from the main process', { skip: noPython }, async (t) => {
    for (const socket of [join(directory.path, 'notify'), `@${directory.path}`]) {
      const manager = launch(t, 'python3', ['-c', SERVICE_MANAGER, socket]);
      await manager.prints('bound');
      const service = launch(t, command('etcd'), await gateway(), { NOTIFY_SOCKET: socket });
      await manager.prints(`READY=1 ${service.pid}\n`);
    }
    assert.match(member.log, /failed to notify systemd.*ENOENT/);
  });

  test('the reason for an exit is logged once as fatal, also before the log is open', async () => {
    for (const [line, reason] of [
      ['--heartbeat-interval=900', /election-timeout/],
      [`--log-outputs=${directory.path}/no/log`, /cannot open log output/],
      ['grpc-proxy start --bogus', /unknown flag/],
      ['gateway strat', /unknown command/],
      ['gateway start --retry-delay=-1s', /must not be negative/],
      [`grpc-proxy start ${endpoints} --resolver-ttl=1`, /requires --resolver-prefix/],
    ] as const) {
      const { code, stderr } = await runCommand(command('etcd'), line.split(' '), { cwd: directory.path });
      const fatal = stderr.split('\n').filter((text) => text.includes('"level":"fatal"'));
      assert.deepEqual([code, fatal.length], [1, 1], stderr);
      assert.match(fatal.join(), reason);
    }
  });

  test('as pid 1, a command exits on SIGTERM, even while it blocks', { skip: noIsolation }, async (t) => {
    await runCommand(command('etcdctl'), [endpoints, 'put', 'k', 'v']);
    for (const [name, args, code] of [
      ['etcdctl', [endpoints, 'watch', '--rev=1', 'k'], 15],
      ['etcdctl', [endpoints, 'watch', '--rev=1', 'k', '--', 'sh', '-c', 'echo; sleep 600'], 15],
      ['etcdctl', [endpoints, 'cluster-health', '--forever'], 15],
      ['etcdctl', [endpoints, 'lock', 'l'], 0],
      ['etcd', await gateway(), 0],
    ] as const) {
      const parent = launch(t, 'unshare', [...UNSHARE, '--mount-proc', command(name), ...args]);
      await parent.waitFor('output', () => (name === 'etcd' ? parent.stderr : parent.stdout) !== '');
      const pid = Number(readFileSync(`/proc/${parent.pid}/task/${parent.pid}/children`, 'utf8'));
      assert.equal(readFileSync(`/proc/${pid}/comm`, 'utf8'), `${name}\n`);
      process.kill(pid, 'SIGTERM');
      assert.equal(await parent.ended, code, args.join(' '));
    }
  });

  test('commands work without a home or a temporary directory', { skip: noIsolation }, async (t) => {
    const env = { TMPDIR: '/nonexistent', HOME: '/nonexistent' };
    const options = { env, cwd: directory.path };
    assert.equal(
      (await runCommand(command('etcdctl'), [endpoints, 'snapshot', 'save', 's'], options)).code,
      0,
    );
    const hashed = await runCommand(command('etcdutl'), ['hashkv', 's'], options);
    assert.equal(hashed.code, 0, hashed.stderr);

    const address = `127.0.0.1:${await freePort()}`;
    const script = 'mount -t tmpfs -o ro none /dev/shm && exec "$@"';
    const dataDir = join(directory.path, 'long'.repeat(30));
    const service = [
      command('etcd'),
      'discovery-service',
      `--listen-addr=${address}`,
      `--data-dir=${dataDir}`,
    ];
    const args = [...UNSHARE, '--mount-proc', 'sh', '-c', script, '-', ...service];
    await launch(t, 'unshare', args, env).prints('started discovery service');
    assert.equal((await fetch(`http://${address}/new?size=1`)).status, 200);
  });
});
