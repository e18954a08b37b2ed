// The state that the swept requests act on, and the plausible request of each type. A field that is not named here
// is absent until it is varied, so a new RPC or field needs no entry.
import assert from 'node:assert/strict';
import { GrpcCode } from '@quorate/base';
import { AlarmResponse, type AnyMethodInfo, AuthenticateResponse, services } from '@quorate/proto';
import type { GrpcTransport, Status } from './transports.ts';
import type { Fields, Plausible } from './variants.ts';

const { Auth, KV, Lease, Maintenance, Election, Lock } = services;

export const CALLERS = ['anonymous', 'restricted', 'root'] as const;
export type Caller = (typeof CALLERS)[number];

const LEASE = 7n;
const PASSWORD = 'password';
const RANGE = { key: 'k', range_end: 'l' };
const EVERYTHING = { key: '\0', range_end: '\0' };
/** No member has it, so the membership stays as it is. */
const MEMBER = 5n;
const LEADER = { name: 'k', key: 'k/1', rev: 1n, lease: LEASE };
const COMPARE_TARGETS: Fields = { version: 0n, create_revision: 1n, mod_revision: 2n, value: 3n, lease: 4n };

/** @param peerUrl that of a member, so that no other member can be added with it */
export function plausibleRequests(peerUrl: string): Plausible {
  const byField: Fields = {
    key: 'k',
    value: 'v',
    name: 'k',
    user: 'k',
    role: 'k',
    password: PASSWORD,
    lease: LEASE,
    ID: LEASE,
    TTL: 3600n,
    targetID: MEMBER,
    peerURLs: [peerUrl],
    perm: RANGE,
    leader: LEADER,
  };
  const byType: Readonly<Record<string, Fields>> = {
    RangeRequest: RANGE,
    Compare: { key: 'k', result: 3n, version: -2n },
    RequestOp: { request_range: RANGE },
    TxnRequest: { success: [{ request_put: { key: 'k' } }] },
    CompactionRequest: { revision: 1n },
    LeaseGrantRequest: { TTL: 3600n },
    AlarmRequest: { action: 1n, memberID: MEMBER, alarm: 1n },
    DowngradeRequest: { version: '3.1' },
    Permission: RANGE,
    LeaderKey: LEADER,
    AuthRoleRevokePermissionRequest: { role: 'k', ...RANGE },
  };
  return (type, varied) => {
    const name = type.typeName.replace(/.*\./, '');
    const fields = byType[name] ?? Object.fromEntries(type.fields.map(({ name }) => [name, byField[name]]));
    // A comparison reads only the value that its target names, and a failure branch runs only if one fails.
    if (name === 'Compare') return { ...fields, target: COMPARE_TARGETS[varied?.name ?? ''] };
    return varied?.name === 'failure' ? { compare: [{ key: 'k', version: -2n }] } : fields;
  };
}

/** One cluster, prepared and repaired as root. The restricted user may read and write the keys that start with `k`. */
export class Fixture {
  readonly tokens: Partial<Record<Caller, string>> = {};
  readonly #grpc: GrpcTransport;

  constructor(grpc: GrpcTransport) {
    this.#grpc = grpc;
  }

  async create(): Promise<void> {
    for (const name of ['root', 'restricted']) await this.#addUser(name);
    await this.#must(Auth.RoleGrantPermission, { name: 'restricted', perm: { permType: 2n, ...RANGE } });
    await this.#enableAuth();
  }

  /** Makes what the method's plausible request refers to. Whatever exists already causes an error, which is ignored. */
  async reset(method: AnyMethodInfo): Promise<void> {
    await this.#try(Lease.LeaseGrant, { ID: LEASE, TTL: 3600n });
    await this.#must(KV.DeleteRange, EVERYTHING);
    await this.#must(KV.Put, { key: 'k', lease: LEASE });
    if (method.path === Election.Leader.path) await this.#must(KV.Put, { key: 'k/1' });
    if (!method.path.startsWith('/etcdserverpb.Auth/')) return;
    await this.#addUser('k');
    await this.#try(Auth.RoleGrantPermission, { name: 'k', perm: RANGE });
  }

  /** An observer gets no response until there is a leader. @returns false if there cannot be one */
  async before(method: AnyMethodInfo, fields: Fields): Promise<boolean> {
    if (method.path !== Election.Observe.path) return true;
    return (await this.#try(KV.Put, { key: `${fields['name'] ?? ''}/1` })).code === GrpcCode.OK;
  }

  /** Undoes what would block or refuse the next requests. */
  async after(method: AnyMethodInfo): Promise<void> {
    if (method.path === Auth.AuthDisable.path) await this.#enableAuth();
    if (method.path === Lock.Lock.path || method.path === Election.Campaign.path)
      await this.#must(KV.DeleteRange, EVERYTHING);
    if (method.path !== Maintenance.Alarm.path) return;
    for (const { memberID, alarm } of AlarmResponse.decode(await this.#must(Maintenance.Alarm, {})).alarms)
      await this.#must(Maintenance.Alarm, { action: 2n, memberID, alarm: BigInt(alarm) });
  }

  async #addUser(name: string): Promise<void> {
    await this.#try(Auth.UserAdd, { name, password: PASSWORD });
    await this.#try(Auth.RoleAdd, { name });
    await this.#must(Auth.UserGrantRole, { user: name, role: name });
  }

  async #enableAuth(): Promise<void> {
    delete this.tokens.root;
    await this.#must(Auth.AuthEnable, {});
    for (const name of ['restricted', 'root'] as const) {
      const response = await this.#must(Auth.Authenticate, { name, password: PASSWORD });
      this.tokens[name] = AuthenticateResponse.decode(response).token;
    }
  }

  #try(method: AnyMethodInfo, fields: Fields): Promise<Status> {
    return this.#grpc.send(method, fields, this.tokens.root);
  }

  async #must(method: AnyMethodInfo, fields: Fields): Promise<Uint8Array> {
    const { code, message, response } = await this.#try(method, fields);
    assert.equal(code, GrpcCode.OK, `${method.path}: ${message}`);
    return response as Uint8Array;
  }
}
