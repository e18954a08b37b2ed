// Login works wherever and whenever a member serves requests, and its token ends with the password.
import assert from 'node:assert/strict';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { services } from '@quorate/proto';
import { eventually, programOf, TestCluster, type TestMember } from '../harness/cluster.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { CHEAP_BCRYPT, INVALID_TOKEN, prefix, Session } from './session.ts';

const { Auth, KV, Maintenance } = services;
const localRead = { ...prefix('k'), serializable: true };
const directory = temporaryDirectory();
after(() => directory.dispose());

function connect(t: TestContext, member: TestMember): Session {
  const session = Session.connect(member);
  t.after(() => session.close());
  return session;
}

test('login works on a learner, through an election and without a quorum', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: CHEAP_BCRYPT });
  t.after(() => cluster.dispose());
  const learner = await cluster.add('ours', { learner: true });
  const voters = cluster.members.slice(0, 3);
  const leader = await cluster.leader(voters);
  const [survivor, other] = voters.filter((member) => member !== leader) as [TestMember, TestMember];
  const root = await connect(t, leader).enableAuth();
  await root.put('k');

  const atLearner = await eventually('the learner', 60_000, () => connect(t, learner).login('root'));
  assert.equal((await atLearner.call(KV.Range, localRead)).count, 1);

  const anonymous = connect(t, survivor);
  leader.signal('SIGSTOP');
  await anonymous.login('root');

  await Promise.all([leader.end('SIGKILL'), other.end('SIGKILL')]);
  const alone = await anonymous.login('root');
  assert.equal((await alone.call(KV.Range, localRead)).count, 1);
  await alone.withMetadata({ consistency: 's' }).stream(Maintenance.Snapshot, {}).next();
  await assert.rejects(anonymous.login('root', 'wrong'), /authentication failed/);
});

for (const kind of ['simple', 'jwt']) {
  test(`a watch ends with its password, also if its login had no quorum: ${kind}`, async (t) => {
    const key = join(directory.path, 'watch-key');
    writeFileSync(key, 'a shared secret');
    const tokens = kind === 'jwt' ? `jwt,sign-method=HS256,priv-key=${key},ttl=1h` : kind;
    const args = [...CHEAP_BCRYPT, `--auth-token=${tokens}`];
    const cluster = await TestCluster.start({ kinds: ['ours', 'ours'], args });
    t.after(() => cluster.dispose());
    const [member, other] = cluster.members as [TestMember, TestMember];
    const root = await connect(t, member).enableAuth();
    const confirmed = root.watch(prefix('k'));
    await confirmed.next();

    other.signal('SIGSTOP');
    const unconfirmed = (await root.login('root')).watch(prefix('k'));
    assert.equal((await unconfirmed.next()).canceled, false);
    other.signal('SIGCONT');
    // A write, because a read can succeed under a leader that is about to step down.
    await eventually('a quorum', 60_000, () => root.put('unwatched').then(() => true));
    await root.call(Auth.RoleAdd, { name: 'unrelated' });
    await (await root.login('root')).put('k');
    for (const watch of [confirmed, unconfirmed]) assert.equal((await watch.next()).events.length, 1);

    await root.call(Auth.UserChangePassword, { name: 'root', password: 'new' });
    await (await root.login('root', 'new')).put('k');
    for (const watch of [confirmed, unconfirmed]) await assert.rejects(watch.next(), /password has changed/);
  });
}

test('a JWT from before a restore ends with its password, at every later auth revision', async (t) => {
  const key = join(directory.path, 'key');
  writeFileSync(key, 'a shared secret');
  const args = [...CHEAP_BCRYPT, `--auth-token=jwt,sign-method=HS256,priv-key=${key},ttl=1h`];
  const cluster = await TestCluster.start({ kinds: ['ours'], args });
  t.after(() => cluster.dispose());
  const member = cluster.members[0] as TestMember;
  const backup = join(directory.path, 'backup');
  const restart = async (whileStopped: () => void): Promise<Session> => {
    await member.end('SIGTERM');
    whileStopped();
    cluster.startMember(member, 'new');
    await eventually('the restart', 60_000, async () => (await member.isHealthy()) || undefined);
    return connect(t, member);
  };
  const { token } = await connect(t, member).enableAuth();
  let root = (await restart(() => cpSync(member.dataDir, backup, { recursive: true }))).withToken(token);
  for (const name of 'abc') await root.call(Auth.RoleAdd, { name });
  const future = (await root.login('root')).token;

  const restored = await restart(() => {
    rmSync(member.dataDir, { recursive: true });
    cpSync(backup, member.dataDir, { recursive: true });
  });
  await assert.rejects(restored.withToken(future).put('k'), INVALID_TOKEN);
  await (await restored.login('root')).call(Auth.UserChangePassword, { name: 'root', password: 'new' });
  root = await restored.login('root', 'new');
  for (const name of 'abcd') {
    await assert.rejects(restored.withToken(future).call(Auth.UserList), INVALID_TOKEN);
    await root.call(Auth.RoleAdd, { name });
  }
});

test('without the bcrypt addon, requests with a password fail and the member serves', async (t) => {
  const preload = join(directory.path, 'no-bcrypt.cjs');
  writeFileSync(
    preload,
    `const { dlopen } = process;
    process.dlopen = (...args) => { if (args[1].includes('bcrypt')) throw new Error('missing'); dlopen(...args); };`,
  );
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const [node, ...script] = programOf('ours');
  member.program = [node, '--require', preload, ...script];
  cluster.startMember(member, 'new', [member]);
  await cluster.healthy();
  const session = connect(t, member);
  await assert.rejects(session.call(Auth.UserAdd, { name: 'ann', password: 'p' }), /cannot load the addon/);
  const v2 = await fetch(`${member.clientURL}/v2/auth/users/ann`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: '{"user":"ann","password":"p"}',
  });
  assert.match(await v2.text(), /cannot load the addon/);
  await session.call(Auth.UserAdd, { name: 'root', options: { noPassword: true } });
  await session.put('k');
  await session.call(Auth.UserGrantRole, { user: 'root', role: 'root' });
  await session.call(Auth.AuthEnable);
  await assert.rejects(session.login('root'), /cannot load the addon/);
  assert.ok(await member.isHealthy());
});
