// A Go cluster with auth enabled is replaced member by member and then moved back, while users change.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { utf8Bytes } from '@quorate/base';
import { PutRequest, RequestOp, services, TxnRequest } from '@quorate/proto';
import { eventually, type MemberKind, programOf, TestCluster, TestMember } from '../harness/cluster.ts';
import { GO_ETCD, missing, NEWER_GO_ETCD } from '../harness/tools.ts';
import { CHEAP_BCRYPT, DENIED, passwordOf, Session } from './session.ts';

const { Auth, Cluster, KV, Maintenance } = services;
/** Longer than an LMDB key. */
const LONG_NAME = 'n'.repeat(3000);

/** Retries until the member serves, so `work` must be repeatable. */
function asRoot<T>(member: TestMember, work: (root: Session) => Promise<T>): Promise<T> {
  return eventually(`a request to ${member.name} (${member.kind})`, 60_000, async () => {
    if (!member.running) throw new Error(member.log.slice(-2000));
    const session = Session.connect(member);
    try {
      return await work(await session.login('root'));
    } finally {
      session.close();
    }
  });
}

function stateOf(member: TestMember): Promise<unknown> {
  return asRoot(member, async (root) => {
    const { users } = await root.call(Auth.UserList);
    const { roles } = await root.call(Auth.RoleList);
    const held = await Promise.all(
      users.map(async (name) => (await root.call(Auth.UserGet, { name })).roles),
    );
    const granted = await Promise.all(
      roles.map(async (role) => (await root.call(Auth.RoleGet, { role })).perm),
    );
    // etcd 3.4 has no AuthStatus.
    const metrics = await (await fetch(`${member.clientURL}/metrics`)).text();
    const authRevision = Number(/^etcd_debugging_auth_revision (\d+)/m.exec(metrics)?.[1]);
    assert.ok(authRevision > 1 && users.includes(LONG_NAME));
    return { users, roles, held, granted, authRevision, hash: (await root.call(Maintenance.HashKV)).hash };
  });
}

let tenants = 0;

/** Changes users through a member of each kind, and checks the effect on every member. */
async function changeUsers(members: readonly TestMember[]): Promise<void> {
  for (const member of new Map(members.map((one) => [one.kind, one])).values()) {
    const name = await asRoot(member, async (root) => {
      const [kept, dropped] = [`user${tenants++}`, `user${tenants++}`];
      await root.addTenant(kept);
      await root.addTenant(dropped);
      await root.call(Auth.UserGrantRole, { user: kept, role: dropped });
      await root.call(Auth.UserChangePassword, { name: kept, password: 'changed' });
      await root.call(Auth.RoleDelete, { role: dropped });
      await root.call(Auth.UserDelete, { name: dropped });
      return kept;
    });
    for (const other of members) {
      await asRoot(other, async (root) => {
        for (const wrong of ['', passwordOf(name)])
          await assert.rejects(root.login(name, wrong), /authentication failed/);
        await root.login(name, 'changed');
        const { token } = await asRoot(member, (issuer) => issuer.login(name, 'changed'));
        const user = root.withToken(token);
        await user.put(`${name}/${other.name}`);
        await assert.rejects(user.put('private'), DENIED);
        // etcd 3.4.23 does not check a nested txn. What it acknowledges, every member must apply.
        const success = [RequestOp.create({ requestPut: PutRequest.create({ key: utf8Bytes('private') }) })];
        const nested = user.call(KV.Txn, {
          success: [RequestOp.create({ requestTxn: TxnRequest.create({ success }) })],
        });
        await (other.kind === 'go' ? nested : assert.rejects(nested, DENIED));
        return true;
      });
    }
  }
  const [first, ...others] = await Promise.all(members.map(stateOf));
  for (const state of others) assert.deepEqual(state, first);
}

async function idOf(member: TestMember): Promise<bigint> {
  return asRoot(member, async (root) => (await root.call(Maintenance.Status)).header?.memberId ?? 0n);
}

/** Adds a new member and removes an old one. */
async function replace(cluster: TestCluster, old: TestMember, kind: MemberKind): Promise<void> {
  const others = cluster.live();
  const added = await cluster.make(kind);
  await asRoot(old, (root) => root.call(Cluster.MemberAdd, { peerURLs: [added.peerURL] }));
  cluster.startMember(added, 'existing', [...others, added]);
  const [ID, targetID] = [await idOf(old), await idOf(added)];
  await asRoot(
    old,
    async (root) =>
      (await root.call(Maintenance.Status)).leader !== ID || root.call(Maintenance.MoveLeader, { targetID }),
  );
  await asRoot(added, async (root) => {
    const { members } = await root.call(Cluster.MemberList);
    return members.every((member) => member.ID !== ID) || root.call(Cluster.MemberRemove, { ID });
  });
  await old.end('SIGKILL');
}

/** Restarts a Go member as a Quorate member, which imports its data directory. */
async function swap(cluster: TestCluster, old: TestMember, kind: MemberKind): Promise<void> {
  await old.end('SIGTERM');
  const swapped = new TestMember(old.name, kind, old.clientPort, old.peerPort, old.dataDir);
  cluster.members[cluster.members.indexOf(old)] = swapped;
  cluster.startMember(swapped, 'existing');
  await idOf(swapped);
}

for (const [go, skip, smallLog] of [
  ['go', missing(GO_ETCD), []],
  ['newer-go', missing(NEWER_GO_ETCD), ['--snapshot-catchup-entries', '5']],
] as const) {
  test(`rolling migration from ${go} and back keeps users and the auth revision`, { skip }, async (t) => {
    const version =
      /Version: (\d+\.\d+)/.exec(execFileSync(programOf(go)[0], ['--version']).toString())?.[1] ?? '';
    const cluster = await TestCluster.start({
      kinds: [go, go, go],
      args: [...CHEAP_BCRYPT, '--strict-reconfig-check=false', '--snapshot-count', '50', ...smallLog],
      ourArgs: ['--cluster-version-limit', version, '--snapshot-catchup-entries', '5'],
    });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    await eventually(
      'the cluster version',
      30_000,
      async () =>
        (await (await fetch(`${leader.clientURL}/version`)).text()).includes(`"${version}.0"`) || undefined,
    );
    const session = Session.connect(leader);
    t.after(() => session.close());
    await (await session.enableAuth()).call(Auth.UserAdd, { name: LONG_NAME, password: 'long' });
    await changeUsers(cluster.live());
    for (const kind of ['ours', go] as const) {
      for (const [index, old] of cluster.live().entries()) {
        await (index === 0 || kind === go ? replace : swap)(cluster, old, kind);
        await changeUsers(cluster.live());
      }
    }
  });
}

test('a follower forwards the token of a promotion to a Go leader', {
  skip: missing(NEWER_GO_ETCD),
}, async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['newer-go', 'ours'],
    args: [...CHEAP_BCRYPT, '--strict-reconfig-check=false'],
  });
  t.after(() => cluster.dispose());
  const [leader, follower] = cluster.members as [TestMember, TestMember];
  const { id } = await (await cluster.add('ours', { learner: true })).status();
  await cluster.moveLeader(leader);
  const session = Session.connect(leader);
  t.after(() => session.close());
  await session.enableAuth();
  const { members } = await asRoot(follower, (root) => root.call(Cluster.MemberPromote, { ID: BigInt(id) }));
  assert.deepEqual(
    members.map(({ isLearner }) => isLearner),
    [false, false, false],
  );
});
