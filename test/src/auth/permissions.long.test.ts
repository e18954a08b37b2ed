// Permissions through the gRPC API of one member, including the bypasses that etcd's security advisories describe.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { utf8Bytes as bytes, emptyBytes } from '@quorate/base';
import {
  AlarmAction,
  AlarmType,
  Compare,
  DeleteRangeRequest,
  PermissionType,
  PutRequest,
  RangeRequest,
  RequestOp,
  services,
  TxnRequest,
  WatchCreateRequest,
} from '@quorate/proto';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { ANONYMOUS, CHEAP_BCRYPT, DENIED, INVALID_TOKEN, passwordOf, prefix, Session } from './session.ts';

const { Auth, Cluster, Election, KV, Lease, Lock, Maintenance } = services;
const FOREIGN = bytes('private/key');

let cluster: TestCluster;
let member: TestMember;
let anonymous: Session;
let root: Session;
let ann: Session;

before(async () => {
  const args = [...CHEAP_BCRYPT, '--log-level', 'debug', '--warning-unary-request-duration', '1ns'];
  cluster = await TestCluster.start({ kinds: ['ours'], args });
  member = cluster.members[0] as TestMember;
  anonymous = Session.connect(member);
  root = await anonymous.enableAuth();
  ann = await tenant('ann');
  await root.put('private/key');
});
after(async () => {
  anonymous?.close();
  await cluster?.dispose();
});

async function tenant(name: string, type?: PermissionType): Promise<Session> {
  await root.addTenant(name, type);
  return anonymous.login(name);
}

async function leaseWith(key?: string, TTL = 600): Promise<bigint> {
  const { ID } = await root.call(Lease.LeaseGrant, { TTL });
  if (key !== undefined) await root.put(key, ID);
  return ID;
}

const put = (request: Partial<PutRequest>): RequestOp =>
  RequestOp.create({ requestPut: PutRequest.create(request) });
const nested = (request: Partial<TxnRequest>): RequestOp =>
  RequestOp.create({ requestTxn: TxnRequest.create(request) });

test('a user reaches the granted range and nothing else', async () => {
  await ann.put('ann/a');
  assert.equal((await ann.call(KV.Range, prefix('ann/'))).count, 1);
  for (const [session, error] of [
    [ann, DENIED],
    [anonymous, ANONYMOUS],
    [ann.withToken('x.1'), INVALID_TOKEN],
  ] as const) {
    await assert.rejects(session.put('private/key'), error);
    await assert.rejects(session.call(KV.Range, prefix('ann')), error);
    await assert.rejects(session.call(KV.Range, { key: FOREIGN, serializable: true }), error);
    await assert.rejects(session.call(KV.DeleteRange, { key: FOREIGN }), error);
    await assert.rejects(session.stream(KV.RangeStream, { key: FOREIGN }).next(), error);
  }
});

test('CVE-2026-33343: operations of a nested txn are checked', async () => {
  for (const inner of [
    put({ key: FOREIGN }),
    RequestOp.create({ requestRange: RangeRequest.create({ key: FOREIGN }) }),
    RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key: FOREIGN }) }),
    nested({ compare: [Compare.create({ key: FOREIGN })] }),
  ]) {
    await assert.rejects(ann.call(KV.Txn, { success: [nested({ success: [inner] })] }), DENIED);
    await assert.rejects(ann.call(KV.Txn, { failure: [nested({ failure: [inner] })] }), DENIED);
  }
  await ann.call(KV.Txn, { success: [nested({ success: [put({ key: bytes('ann/nested') })] })] });
});

test('CVE-2026-44283: prev_kv and lease are checked inside a txn', async () => {
  const writer = await tenant('writer', PermissionType.WRITE);
  const key = bytes('writer/a');
  await writer.call(KV.Txn, { success: [put({ key })] });
  for (const request of [
    { key, prevKv: true },
    { key, lease: await leaseWith('private/leased') },
  ]) {
    await assert.rejects(writer.call(KV.Put, request), DENIED);
    await assert.rejects(writer.call(KV.Txn, { success: [put(request)] }), DENIED);
  }
  await assert.rejects(writer.call(KV.DeleteRange, { key, prevKv: true }), DENIED);
});

test('GHSA-xg4h: a from-key watch needs access to every later key', async () => {
  const refusal = await ann.watch({ key: bytes('ann/a'), rangeEnd: Uint8Array.of(0) }).next();
  assert.deepEqual(
    [refusal.watchId, refusal.created, refusal.canceled, refusal.cancelReason],
    [-1, true, true, 'rpc error: code = PermissionDenied desc = etcdserver: permission denied'],
  );
  assert.match((await anonymous.watch(prefix('ann/')).next()).cancelReason, ANONYMOUS);
  assert.match((await ann.withToken('x.1').watch(prefix('ann/')).next()).cancelReason, INVALID_TOKEN);
});

test('CVE-2026-33413: MemberList, Alarm, Lease and Compact need a user', async () => {
  for (const call of [
    (session: Session) => session.call(Cluster.MemberList),
    (session: Session) => session.call(Maintenance.Alarm),
    (session: Session) => session.call(Maintenance.Status),
    (session: Session) => session.call(Lease.LeaseGrant, { TTL: 600 }),
    (session: Session) => session.call(Lease.LeaseTimeToLive, { ID: 1n }),
  ]) {
    await assert.rejects(call(anonymous), ANONYMOUS);
    await call(ann);
  }
  for (const call of [
    (session: Session) => session.call(KV.Compact, { revision: 2 }),
    (session: Session) =>
      session.call(Maintenance.Alarm, { action: AlarmAction.DEACTIVATE, alarm: AlarmType.NOSPACE }),
    (session: Session) => session.call(Maintenance.HashKV),
    (session: Session) => session.call(Auth.UserList),
    (session: Session) => session.call(Auth.UserGet, { name: 'root' }),
    (session: Session) => session.call(Auth.RoleAdd, { name: 'new' }),
    (session: Session) => session.call(Auth.RoleGet, { role: 'new' }),
    (session: Session) => session.stream(Maintenance.Snapshot, {}).next(),
  ]) {
    await assert.rejects(call(anonymous), ANONYMOUS);
    await assert.rejects(call(ann), DENIED);
    await call(root);
  }
  assert.deepEqual((await ann.call(Auth.UserGet, { name: 'ann' })).roles, ['ann']);
  assert.equal((await ann.call(Auth.RoleGet, { role: 'ann' })).perm.length, 1);
});

test('a lease is protected by its keys, and expires', async () => {
  const ID = await leaseWith('private/leased');
  await assert.rejects(ann.call(Lease.LeaseRevoke, { ID }), DENIED);
  await assert.rejects(ann.call(Lease.LeaseTimeToLive, { ID, keys: true }), DENIED);
  await assert.rejects(ann.call(Lease.LeaseLeases), DENIED);
  const keepAlive = ann.stream(Lease.LeaseKeepAlive, { ID: await leaseWith('ann/leased') });
  assert.equal((await keepAlive.next()).TTL, 600);
  keepAlive.send({ ID });
  await assert.rejects(keepAlive.next(), DENIED);
  await leaseWith('private/short', 2);
  await eventually('the lease to expire', 30_000, async () =>
    (await root.has('private/short')) ? undefined : true,
  );
});

test('revoking a permission cancels the watches that needed it, and only those', async () => {
  const bob = await tenant('bob');
  await root.call(Auth.UserGrantRole, { user: 'bob', role: 'ann' });
  const stream = bob.watch({ ...prefix('ann/'), watchId: 1 });
  stream.send({ createRequest: WatchCreateRequest.create({ ...prefix('bob/'), watchId: 2 }) });
  assert.deepEqual([(await stream.next()).canceled, (await stream.next()).canceled], [false, false]);
  await root.call(Auth.UserRevokeRole, { name: 'bob', role: 'ann' });
  await root.put('ann/after');
  await root.put('bob/after');
  const [cancel, event] = [await stream.next(), await stream.next()];
  assert.deepEqual([cancel.watchId, cancel.canceled, event.watchId, event.events.length], [1, true, 2, 1]);
  assert.match(cancel.cancelReason, DENIED);
  await root.call(Auth.UserChangePassword, { name: 'bob', password: passwordOf('bob2') });
  await assert.rejects(bob.has('bob/after'), INVALID_TOKEN);
  await assert.rejects(anonymous.login('bob'), /invalid user ID or password/);
});

test('locks and elections need access to their prefix', async () => {
  const name = bytes('private');
  const { leader } = await root.call(Election.Campaign, {
    name: bytes('private/e'),
    lease: await leaseWith(),
  });
  await assert.rejects(ann.call(Lock.Lock, { name, lease: await leaseWith() }), DENIED);
  await assert.rejects(ann.call(Lock.Unlock, { key: FOREIGN }), DENIED);
  await assert.rejects(ann.call(Election.Campaign, { name, lease: await leaseWith() }), DENIED);
  await assert.rejects(ann.call(Election.Leader, { name }), DENIED);
  await assert.rejects(ann.call(Election.Proclaim, { leader }), DENIED);
  await assert.rejects(ann.call(Election.Resign, { leader }), DENIED);
  await assert.rejects(ann.stream(Election.Observe, { name }).next(), DENIED);
  await ann.call(Lock.Unlock, { key: (await ann.call(Lock.Lock, { name: bytes('ann/lock') })).key });
});

test('a waiting lock and an observer end when their permission is revoked', async () => {
  const eve = await tenant('eve');
  const name = bytes('eve');
  await root.call(Election.Campaign, { name, lease: await leaseWith() });
  const observer = eve.stream(Election.Observe, { name });
  await observer.next();
  const waiting = assert.rejects(eve.call(Lock.Lock, { name, lease: await leaseWith() }), DENIED);
  const queued = (count: number): Promise<boolean> =>
    eventually(
      `${count} keys`,
      30_000,
      async () => (await root.call(KV.Range, prefix('eve/'))).count === count || undefined,
    );
  await queued(2);
  await root.call(Auth.RoleDelete, { role: 'eve' });
  await assert.rejects(observer.next(), DENIED);
  await waiting;
  await queued(1);
});

test('bad names, passwords and permissions are refused and change nothing', async () => {
  const { authRevision } = await anonymous.call(Auth.AuthStatus);
  await assert.rejects(root.call(Auth.UserAdd, { name: 'n'.repeat(32_769) }), /longer than 32768 bytes/);
  await assert.rejects(root.call(Auth.RoleAdd, { name: 'n'.repeat(32_769) }), /longer than 32768 bytes/);
  await assert.rejects(root.call(Auth.UserAdd, { name: 'n', password: 'p'.repeat(73) }), /exceeds 72 bytes/);
  await assert.rejects(root.call(Auth.UserAdd, { name: 'n', password: '\ufffd' }), /UTF-8/);
  await assert.rejects(root.call(Auth.UserAdd, { name: 'n', hashedPassword: 'AAAA' }), /bcrypt hash/);
  await assert.rejects(root.call(Auth.UserChangePassword, { name: 'ann' }), /password is empty/);
  await assert.rejects(root.call(Auth.RoleGrantPermission, { name: 'ann' }), /permission not given/);
  const perm = { permType: PermissionType.READ, key: emptyBytes, rangeEnd: emptyBytes };
  await assert.rejects(root.call(Auth.RoleGrantPermission, { name: 'ann', perm }), /invalid auth management/);
  await assert.rejects(root.call(Auth.UserDelete, { name: 'root' }), /invalid auth management/);
  await assert.rejects(anonymous.login('ann', passwordOf('wrong')), /invalid user ID or password/);
  await assert.rejects(anonymous.login('nobody'), /invalid user ID or password/);
  assert.equal((await anonymous.call(Auth.AuthStatus)).authRevision, authRevision);
});

test('the gateway takes the token from the Authorization header', async () => {
  const statusWith = async (headers: Record<string, string>): Promise<number> => {
    const body = JSON.stringify({ key: btoa('ann/a') });
    return (await fetch(`${member.clientURL}/v3/kv/range`, { method: 'POST', headers, body })).status;
  };
  assert.equal(await statusWith({ authorization: `Bearer ${ann.token}` }), 200);
  assert.equal(await statusWith({ authorization: 'x.1' }), 401);
  assert.equal(await statusWith({}), 400);
  assert.equal((await fetch(`${member.clientURL}/health`)).status, 200);
});

test('enabling auth cancels anonymous watches, and tokens from before it was disabled are invalid', async () => {
  await root.call(Auth.AuthDisable);
  const stream = anonymous.watch(prefix('private/'));
  assert.equal((await stream.next()).canceled, false);
  await anonymous.call(Auth.AuthEnable);
  assert.match((await stream.next()).cancelReason, ANONYMOUS);
  await assert.rejects(ann.has('ann/a'), INVALID_TOKEN);
});

test('no password, hash or token is logged, and no password is in the WAL', () => {
  assert.match(member.log, /enabled authentication/);
  for (const secret of [passwordOf(''), '$2b$', btoa('$2b$04'), String(root.token), String(ann.token)]) {
    assert.equal(member.log.includes(secret), false, secret);
  }
  const directory = join(member.dataDir, 'member/wal');
  const segments = readdirSync(directory).filter((name) => name.endsWith('.wal'));
  const wal = Buffer.concat(segments.map((name) => readFileSync(join(directory, name))));
  assert.deepEqual([wal.includes('private/key'), wal.includes(passwordOf(''))], [true, false]);
});
