// --enable-pprof on real members.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { EtcdClient, V2Client } from '@quorate/client';
import { runCommand } from '../conformance/run-command.ts';
import { type TestMember, Writer } from '../harness/cluster.ts';
import { type MemberOptions, startMember, temporaryDirectory } from '../harness/process.ts';
import { isExhaustive } from '../harness/settings.ts';
import { needs } from '../harness/tools.ts';

async function start(t: TestContext, options: (path: string) => Partial<MemberOptions> = () => ({})) {
  const { path, dispose } = temporaryDirectory();
  const member = await startMember({
    dataDir: join(path, 'data'),
    args: ['--enable-pprof'],
    ...options(path),
  });
  t.after(() => member.dispose().then(dispose));
  return { member, path };
}

async function statusOf({ clientURL }: TestMember, authorization?: string): Promise<number> {
  const response = await fetch(`${clientURL}/debug/pprof/heap`, {
    headers: authorization ? { authorization } : {},
  });
  await response.arrayBuffer();
  return response.status;
}

// Go first compiles the tool, which takes about a minute.
if (isExhaustive)
  test('go tool pprof reads both profiles, and shows a refusal', needs('go'), async (t) => {
    const { member, path } = await start(t);
    const { stdout: pprof } = await promisify(execFile)('go', ['tool', '-n', 'pprof']);
    const top = (page: string) =>
      runCommand(pprof.trim(), ['-top', `${member.clientURL}/debug/pprof/${page}`], {
        env: { PPROF_TMPDIR: path },
      });
    const writer = new Writer('key');
    writer.start([member]);
    const cpu = await top('profile?seconds=3').finally(() => writer.stop());
    assert.match(cpu.stdout, /Type: cpu.*flush/s, cpu.stderr);
    assert.match((await top('heap')).stdout, /Type: inuse_space/);
    assert.match((await top('profile?seconds=301')).stderr, /at most 300/);
  });

test('with authentication a profile needs root, and failed logins are audited', async (t) => {
  const { member, path } = await start(t, (home) => ({
    args: ['--enable-pprof', '--bcrypt-cost=4', `--audit-log=${join(home, 'audit')}`],
  }));
  const client = new EtcdClient({ endpoints: [member.clientURL] });
  t.after(() => client.close());
  const expect = async (statuses: Record<string, number>): Promise<void> => {
    for (const [user, status] of Object.entries(statuses))
      assert.equal(await statusOf(member, user && `Basic ${btoa(user)}`), status, user);
  };
  await expect({ '': 200 });
  for (const name of ['root', 'app']) {
    await client.auth.userAdd({ name, password: 'three' });
    await fetch(`${member.clientURL}/v2/auth/users/${name}`, {
      method: 'PUT',
      body: JSON.stringify({ user: name, password: 'two' }),
    });
  }
  await client.auth.userGrantRole('root', 'root');
  const v2 = new V2Client({ endpoints: [member.clientURL], username: 'root', password: 'two' });
  await v2.auth.enable();
  await expect({ '': 401, 'root:two': 200, 'app:two': 401, 'root:three': 401 });
  const v2Root = new EtcdClient({ endpoints: [member.clientURL], username: 'root', password: 'two' });
  await v2Root.auth.enable().finally(() => v2Root.close());
  await expect({ '': 401, 'root:two': 200, 'root:three': 200, 'app:three': 401 });
  await v2.auth.disable();
  await expect({ '': 401, 'root:two': 401, 'root:three': 200, 'app:three': 401, 'nobody:x': 401 });
  for (const [name, status] of Object.entries({ root: 200, app: 401 })) {
    const { token } = await member.call('auth/authenticate', { name, password: 'three' });
    assert.equal(await statusOf(member, token as string), status);
  }
  assert.equal(await statusOf(member, 'wrong.1'), 401);
  await member.end('SIGTERM');
  assert.match(readFileSync(join(path, 'audit'), 'utf8'), /^(?=.*nobody).*GET \/debug\/pprof\/heap/m);
});

test('a member starts in a Node.js without the inspector', async (t) => {
  const { member } = await start(t, (path) => {
    const preload = join(path, 'no-inspector.cjs');
    writeFileSync(
      preload,
      `const load = process.getBuiltinModule;
      process.getBuiltinModule = (name) => { if (/inspector/.test(name)) throw new Error('not available'); return load(name); };`,
    );
    return { launcher: [process.execPath, `--require=${preload}`] };
  });
  assert.equal(await statusOf(member), 501);
});
