// Auth across the members of a cluster.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { services } from '@quorate/proto';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { CHEAP_BCRYPT, DENIED, prefix, Session } from './session.ts';

const { Auth, KV, Maintenance } = services;

let cluster: TestCluster;
let follower: TestMember;
let root: Session;
let atFollower: Session;

before(async () => {
  const args = [...CHEAP_BCRYPT, '--election-timeout', '3000'];
  cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
  const leader = await cluster.leader();
  follower = cluster.members.find((member) => member !== leader) as TestMember;
  atFollower = Session.connect(follower);
  root = await Session.connect(leader).enableAuth();
});
after(async () => {
  await cluster?.dispose();
  root?.close();
  atFollower?.close();
});

/** Makes `change` while the follower is paused, and has `request` waiting for it when it resumes. */
async function whileLagging<T>(change: () => Promise<unknown>, request: () => Promise<T>): Promise<T> {
  follower.signal('SIGSTOP');
  try {
    await change();
    return request();
  } finally {
    setTimeout(() => follower.signal('SIGCONT'), 10);
  }
}

test('a lagging follower honours a new token, a grant and a revocation', async () => {
  await root.addTenant('ann');
  let ann = atFollower;
  const login = async (): Promise<void> => {
    ann = atFollower.withToken((await root.login('ann')).token);
  };
  assert.equal(await whileLagging(login, () => ann.has('ann/a')), false);
  const grant = (): Promise<unknown> => root.call(Auth.UserGrantRole, { user: 'ann', role: 'root' });
  const revoke = (): Promise<unknown> => root.call(Auth.UserRevokeRole, { name: 'ann', role: 'root' });
  for (const request of [
    () => ann.has('private'),
    () => ann.put('private'),
    () => ann.call(Auth.UserList),
    () => ann.call(KV.Compact, { revision: 1 }),
  ]) {
    await whileLagging<unknown>(grant, request);
    await assert.rejects(whileLagging<unknown>(revoke, request), DENIED);
  }
  const watch = await whileLagging(grant, async () => ann.watch(prefix('private')));
  assert.equal((await watch.next()).canceled, false);
  await revoke();
  assert.match((await watch.next()).cancelReason, DENIED);
  await whileLagging(
    () => root.addTenant('unrelated'),
    () => ann.put('ann/a'),
  );
});

test('200 concurrent logins cause no election', async () => {
  // The hash of "crowd" at cost 9: 200 checks take longer than the election timeout. Distinct users defeat the cache.
  const hashedPassword = btoa('$2b$09$OWfxMca39vEbFfScpgCzT.RfWFhsLkwfsJnpp8ZdVNpRFAYqdxQOe');
  const names = Array.from({ length: 200 }, (_, index) => `user${index}`);
  await Promise.all(names.map((name) => root.call(Auth.UserAdd, { name, hashedPassword })));
  const { raftTerm } = await root.call(Maintenance.Status);
  const sessions = await Promise.all(names.map((name) => root.login(name, 'crowd')));
  assert.equal(new Set(sessions.map(({ token }) => token)).size, 200);
  await root.put('after');
  assert.equal((await root.call(Maintenance.Status)).raftTerm, raftTerm);
});

test('users and permissions survive a crash of all members', async () => {
  await root.addTenant('bob');
  const { authRevision } = await root.call(Auth.AuthStatus);
  await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
  for (const member of cluster.members) cluster.startMember(member, 'new');
  const bob = await eventually('a login', 60_000, () => {
    atFollower.close();
    atFollower = Session.connect(follower);
    return atFollower.login('bob');
  });
  assert.equal((await bob.call(Auth.AuthStatus)).authRevision, authRevision);
  await bob.put('bob/a');
  await assert.rejects(bob.put('private'), DENIED);
});
