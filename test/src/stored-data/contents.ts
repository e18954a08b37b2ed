// Everything that a client can read from a member, as JSON. The same code reads the release that wrote the data, and this build.
import assert from 'node:assert/strict';
import { type MessageInit, type MethodInfo, services } from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import type { TestMember } from '../harness/member.ts';
import { isSince } from './fixtures.ts';

const { Auth, KV, Lease, Maintenance } = services;

export const ROOT = { username: 'root', password: 'secret' };
export const V2_LOGIN = { authorization: `Basic ${btoa(`${ROOT.username}:${ROOT.password}`)}` };
const ALL_KEYS = { key: '\0', rangeEnd: '\0' };

/** A gRPC connection that is logged in as root if authentication is enabled. */
export class Session implements Disposable {
  readonly #channel: GrpcChannel;
  token: string | undefined;

  private constructor({ clientHost: host, clientPort: port }: TestMember) {
    this.#channel = connectGrpc({ host, port });
  }

  static async open(member: TestMember): Promise<Session> {
    const session = new Session(member);
    await session
      .logIn()
      .catch((error) => assert.match(String(error), /authentication is not enabled|auth is not available/));
    return session;
  }

  async logIn(): Promise<void> {
    const { username: name, password } = ROOT;
    this.token = (await this.call(Auth.Authenticate, { name, password })).token;
  }

  send(path: string, request: Uint8Array): Promise<Uint8Array> {
    const metadata = this.token === undefined ? undefined : { token: this.token };
    return this.#channel.unary(path, request, { metadata, timeoutMs: 30_000 });
  }

  async call<Request, Response>(
    { path, request, response }: MethodInfo<Request, Response>,
    init: MessageInit<NoInfer<Request>> = {},
  ): Promise<Response> {
    return response.decode(await this.send(path, request.encode(request.from(init))));
  }

  async status(): Promise<{ revision: number; raftIndex: number }> {
    const { header, raftIndex } = await this.call(Maintenance.Status);
    return { revision: header?.revision ?? 0, raftIndex };
  }

  [Symbol.dispose](): void {
    this.#channel.close({ force: true });
  }
}

export interface Contents {
  readonly v3: { readonly revision: number; readonly hash: number; readonly leases: unknown };
  readonly v2: unknown;
  readonly auth?: unknown;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

/** All keys at the compacted revision, and then the keys that each revision wrote and the number that it left. */
async function keysOf(session: Session) {
  const { hash, compactRevision, header } = await session.call(Maintenance.HashKV);
  const revision = header?.revision ?? assert.fail('no header');
  const first = Math.max(compactRevision, 1);
  const history = [];
  for (let at = first; at <= revision; at++) {
    const { kvs } = await session.call(KV.Range, { ...ALL_KEYS, revision: at });
    const written = kvs
      .filter(({ modRevision }) => at === first || modRevision === at)
      .map((kv) => [
        text(kv.key),
        text(kv.value),
        kv.createRevision,
        kv.modRevision,
        kv.version,
        `${kv.lease}`,
      ]);
    history.push({ revision: at, count: kvs.length, written });
  }
  return { revision, compactRevision, hash, history };
}

async function leasesOf(session: Session) {
  const leases: Record<string, unknown> = {};
  for (const { ID } of (await session.call(Lease.LeaseLeases)).leases) {
    const { grantedTTL, keys } = await session.call(Lease.LeaseTimeToLive, { ID, keys: true });
    leases[`${ID}`] = { grantedTTL, keys: keys.map(text).sort() };
  }
  return leases;
}

/** Each user's password is that of root. */
async function authOf(member: TestMember, session: Session) {
  const isEnabled = session.token !== undefined;
  const users: Record<string, unknown> = {};
  for (const name of (await session.call(Auth.UserList)).users) {
    users[name] = (await session.call(Auth.UserGet, { name })).roles;
    if (isEnabled) await session.call(Auth.Authenticate, { name, password: ROOT.password });
  }
  const roles: Record<string, unknown> = {};
  for (const role of (await session.call(Auth.RoleList)).roles) {
    const { perm } = await session.call(Auth.RoleGet, { role });
    roles[role] = perm.map(({ permType, key, rangeEnd }) => [permType, text(key), text(rangeEnd)]);
  }
  return {
    isEnabled,
    users,
    roles,
    v2: [await getV2(member, 'auth/users'), await getV2(member, 'auth/roles')],
  };
}

async function getV2({ clientURL }: TestMember, path: string): Promise<unknown> {
  const response = await fetch(`${clientURL}/v2/${path}`, { headers: V2_LOGIN });
  assert.equal(response.status, 200, path);
  // A key's `ttl` counts down, and its `expiration` stays.
  return JSON.parse(await response.text(), (name, value) => (name === 'ttl' ? undefined : value));
}

/** @param release the one that wrote the data. 0.1 has no users or roles. */
export async function contentsOf(member: TestMember, release: string): Promise<Contents> {
  using session = await Session.open(member);
  return {
    v3: { ...(await keysOf(session)), leases: await leasesOf(session) },
    v2: await getV2(member, 'keys/?recursive=true&sorted=true'),
    ...(isSince(release, '0.2') && { auth: await authOf(member, session) }),
  };
}

/** How many obsolete revisions the member has deleted since its start. */
export async function compactedKeys({ clientURL }: TestMember): Promise<number> {
  const page = await (await fetch(`${clientURL}/metrics`)).text();
  return Number(/^etcd_debugging_mvcc_db_compaction_keys_total (\d+)/m.exec(page)?.[1]);
}
