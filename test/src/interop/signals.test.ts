import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsUnix, until } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { command, freePort, startMember, temporaryDirectory } from '../harness/process.ts';
import { noTerminal, onTerminal } from '../harness/terminal.ts';

test(
  'a member goes on after signals that mean nothing to etcd, and opens no debugger',
  needsUnix('signals'),
  async () => {
    const directory = temporaryDirectory();
    const member = await startMember({
      dataDir: directory.path,
    });
    try {
      for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) {
        process.kill(member.pid, signal);
        await until(() => member.log.includes(signal), 10_000);
        assert.ok(await member.isHealthy(), signal);
      }
      assert.doesNotMatch(member.log, /Debugger listening/);
    } finally {
      assert.equal(await member.child.end('SIGTERM'), 'SIGTERM');
      directory.dispose();
    }
  },
);

test('a member that was started under nohup survives a hangup', needsUnix('signals'), async () => {
  const directory = temporaryDirectory();
  const member = await startMember({
    dataDir: directory.path,
    launcher: ['nohup'],
  });
  try {
    process.kill(member.pid, 'SIGHUP');
    assert.ok(await member.isHealthy());
  } finally {
    const end = await member.child.end('SIGTERM');
    directory.dispose();
    assert.equal(end, 'SIGTERM');
  }
});

test('a member on a terminal exits on a hangup', { skip: noTerminal }, async (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const url = `http://127.0.0.1:${await freePort()}`;
  const env = {
    ETCD_LISTEN_CLIENT_URLS: url,
    ETCD_ADVERTISE_CLIENT_URLS: url,
    ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${await freePort()}`,
  };
  const script = '"$0" & until [ -d default.etcd ]; do sleep 0.1; done; kill -HUP $!; wait $!';
  const args = onTerminal(['sh', '-c', script, command('etcd')]);
  assert.equal((await runCommand('script', args, { env, cwd: directory.path })).code, 129);
});
