// What a cluster of one member stores.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { seededRandom } from '@quorate/base';
import { eventually } from '@quorate/base/testing';
import { PermissionType, services } from '@quorate/proto';
import { archived, identityOf } from '../../archive/tools.ts';
import type { TestMember } from '../../harness/member.ts';
import { type Contents, compactedKeys, contentsOf, ROOT, Session, V2_LOGIN } from '../contents.ts';
import { useRecipes } from './recipes.ts';
import type { Recorder } from './recorder.ts';

const { Auth, KV, Lease } = services;
const { password } = ROOT;
const DAY_SECONDS = 86_400;
/** A v2 key expires at a fixed time, which no run of the tests must reach. */
const V2_TTL_SECONDS = 2_000_000_000;

async function putV2({ clientURL }: TestMember, path: string, json?: object): Promise<void> {
  const headers = { ...V2_LOGIN, ...(json && { 'content-type': 'application/json' }) };
  const response = await fetch(`${clientURL}/v2/${path}`, {
    method: 'PUT',
    headers,
    body: JSON.stringify(json),
  });
  assert.ok(response.ok, await response.text());
}

/** Writes some of everything, under names that begin with `stage`. */
async function fill(recorder: Recorder, member: TestMember, stage: string, lease: bigint): Promise<void> {
  using session = await Session.open(member);
  for (let version = 1; version <= 4; version++)
    await session.call(KV.Put, { key: 'history', value: `${stage} ${version}` });
  await session.call(Lease.LeaseGrant, { ID: lease, TTL: DAY_SECONDS + Number(lease) });
  await session.call(Lease.LeaseGrant, { ID: lease + 100n, TTL: DAY_SECONDS });
  const puts = [
    { key: `${stage}/leased`, value: 'held', lease },
    { key: `${stage}/revoked`, value: 'held', lease: lease + 100n },
    { key: `${stage}/deleted`, value: 'gone' },
    { key: `${stage}/empty` },
    { key: `${stage}/large`, value: stage.padEnd(9000, '.') },
    { key: Buffer.from(`${stage}/\0\xff`, 'latin1'), value: Buffer.from([0, 0x80, 0xff]) },
  ];
  await session.call(KV.Txn, { success: puts.map((requestPut) => ({ requestPut })) });
  await session.call(KV.DeleteRange, { key: `${stage}/deleted` });
  await session.call(Lease.LeaseRevoke, { ID: lease + 100n });

  await putV2(member, `keys/${stage}/key?value=${encodeURIComponent('grüße')}`);
  await putV2(member, `keys/${stage}/expiring?value=later&ttl=${V2_TTL_SECONDS}`);
  await putV2(member, `keys/${stage}/folder?dir=true`);
  if (!recorder.isSince('0.2')) return;

  await session.call(Auth.RoleAdd, { name: stage });
  for (const perm of [
    { permType: PermissionType.READ, key: 'history' },
    { permType: PermissionType.READWRITE, key: `${stage}/`, rangeEnd: `${stage}0` },
  ])
    await session.call(Auth.RoleGrantPermission, { name: stage, perm });
  await session.call(Auth.UserAdd, { name: stage, password });
  await session.call(Auth.UserGrantRole, { user: stage, role: stage });

  await putV2(member, `auth/roles/${stage}`, { role: stage, permissions: { kv: { read: [`/${stage}/*`] } } });
  await putV2(member, `auth/users/${stage}`, { user: stage, password, roles: [stage] });
}

async function enableAuth(member: TestMember): Promise<void> {
  using session = await Session.open(member);
  await putV2(member, 'auth/users/root', { user: 'root', password });
  await putV2(member, 'auth/enable');
  await session.call(Auth.UserAdd, { name: 'root', password });
  await session.call(Auth.RoleAdd, { name: 'root' });
  await session.call(Auth.UserGrantRole, { user: 'root', role: 'root' });
  await session.call(Auth.AuthEnable);
}

export async function recordMember(recorder: Recorder): Promise<void> {
  const member = await recorder.member('member');
  const archive = recorder.isSince('0.3') ? pathToFileURL(join(recorder.work, 'archive')).href : undefined;
  await recorder.start(member, '--snapshot-count=12');
  await fill(recorder, member, 'early', 7n);
  await member.end('SIGTERM');

  // The archive's base has the early writes, and its log has the rest.
  await recorder.start(member, '--snapshot-count=12', ...(archive ? [`--archive-url=${archive}`] : []));
  if (archive) await archived(archive, member);
  await fill(recorder, member, 'middle', 8n);
  if (recorder.isSince('0.3')) await useRecipes(recorder, member);
  await member.call('kv/compaction', { revision: 4, physical: true });
  const hasAuth = recorder.isSince('0.2');
  if (hasAuth) await enableAuth(member);
  const stopped = await contentsOf(member, recorder.release);
  recorder.expect('stopped', stopped);
  const login = hasAuth ? [`--user=root:${password}`, `--v2-user=root:${password}`] : [];
  await recorder.run(
    'etcdctl',
    `--endpoints=${member.clientURL}`,
    'snapshot',
    'save',
    'snapshot.db',
    ...login,
  );
  if (archive) {
    using session = await Session.open(member);
    await archived(archive, session);
  }
  await member.end('SIGTERM');
  recorder.keep(member.dataDir, 'stopped');
  recorder.keep('snapshot.db', 'snapshot.db');
  if (archive) recorder.keep('archive', 'archive');

  // The late writes reach only the WAL.
  await recorder.start(member, '--backend-batch-interval=1h');
  await fill(recorder, member, 'late', 9n);
  await member.end('SIGKILL');
  await keepAndRead(recorder, member, 'killed');

  // With the member's identity, as a restore in its place would have.
  await recorder.run(
    'etcdutl',
    'snapshot',
    'restore',
    'snapshot.db',
    ...identityOf(member),
    '--data-dir=restored',
  );
  const restored = await keepAndRead(recorder, await recorder.member('restored'), 'restored');
  // A snapshot of 0.1 has no v2 keys.
  assert.deepEqual(recorder.isSince('0.2') ? restored : { ...restored, v2: stopped.v2 }, stopped);
}

/** Keeps a data directory as it is, and then records what its own release serves from it. */
async function keepAndRead(recorder: Recorder, member: TestMember, name: string): Promise<Contents> {
  recorder.keep(member.dataDir, name);
  await recorder.start(member);
  const contents = await contentsOf(member, recorder.release);
  recorder.expect(name, contents);
  await member.end('SIGKILL');
  return contents;
}

/** A kill during a compaction. Releases up to 0.7 delete obsolete revisions key by key, and later ones in revision order. */
export async function recordCompaction(recorder: Recorder): Promise<void> {
  const keyCount = 40;
  const member = await recorder.member('compacting');
  await recorder.start(member, '--compaction-batch-limit=1');
  using session = await Session.open(member);
  const random = seededRandom(1);
  for (let round = 0; round < 50; round++) {
    const success = Array.from({ length: keyCount }, (_, at) =>
      random.nextBelow(3) === 0
        ? { requestDeleteRange: { key: `${at}` } }
        : { requestPut: { key: `${at}`, value: `${round}` } },
    );
    await session.call(KV.Txn, { success });
  }
  await session.call(KV.Compact, { revision: (await member.status()).revision - 2 });
  await eventually(
    'some deletions',
    30_000,
    async () => (await compactedKeys(member)) > 2 * keyCount || undefined,
  );
  // The hash also commits the deletions.
  recorder.expect('compacting', await contentsOf(member, recorder.release));
  await member.end('SIGKILL');
  assert.doesNotMatch(member.log, /finished scheduled compaction/);
  recorder.keep(member.dataDir, 'compacting');
}

/** 0.4 logged a delete with an explicit empty `range_end` as it came, for which Go etcd deletes all following keys. */
export async function recordEmptyRangeEnd(recorder: Recorder): Promise<void> {
  const member = await recorder.member('empty-range-end');
  await recorder.start(member, '--cluster-version-limit=3.4');
  for (const key of 'abc') await member.put(key, key);
  using session = await Session.open(member);
  await session.send(KV.DeleteRange.path, Buffer.from('0a01611200', 'hex'));
  await member.end('SIGKILL');
  recorder.keep(member.dataDir, 'empty-range-end');
}
