// Users, roles and the auth revision: replicated state in etcd's buckets. Which changes fail, and which advance the revision,
// must match Go etcd exactly, or a mixed cluster diverges. A method that throws an EtcdError has changed nothing.
import { asBuffer, compareBytes, emptyBytes, equalBytes, errors, StringMap, utf8Bytes } from '@quorate/base';
import { type Permission, PermissionType, Role, User } from '@quorate/proto';
import { compareUtf8 } from '@quorate/v2store';
import { ASSURED_BYTES, heapRoom } from '../../contracts/memory.ts';
import { BoundedCache } from './bounded-cache.ts';
import { type KeyRange, KeyRanges } from './key-ranges.ts';
import {
  AUTH_CACHE_BYTES,
  CACHED_RANGES_BYTES,
  DECODED_ITEM_BYTES,
  ENCODED_RECORD_BYTES,
  GRANTS_BYTES,
  MAX_AUTH_BYTES,
  MAX_RANGES_BYTES,
  RANGE_BYTES,
  SORTED_RANGE_BYTES,
  UNPACKED_RANGE_BYTES,
} from './limits.ts';
import { RangeTable } from './range-table.ts';
import { type AuthBackend, Records } from './records.ts';

/** The name of both the superuser and the role that permits everything. */
export const ROOT = 'root';

const ENABLED_KEY = utf8Bytes('authEnabled');
const REVISION_KEY = utf8Bytes('authRevision');
const FIRST_REVISION = 1;

export type Access = 'read' | 'write';

/** The combined permissions of a user's roles. */
export interface Grants extends Readonly<Record<Access, KeyRanges>> {
  readonly isRoot: boolean;
}

export class AuthStore {
  readonly #backend: AuthBackend;
  readonly #users: Records<User>;
  readonly #roles: Records<Role>;
  /** Filled on demand, cleared by every change. */
  readonly #grants = new BoundedCache<Grants>();
  /** The revision at which a user's password was set, if that happened after `#loadedRevision`. */
  readonly #passwordRevisions = new StringMap<number>();
  readonly #loadedRevision: number;
  #enabled: boolean;
  #revision: number;
  #hasOnlyAdded = false;

  constructor(backend: AuthBackend) {
    this.#backend = backend;
    this.#users = new Records(backend, 'authUsers', User, roleNameBytes);
    this.#roles = new Records(backend, 'authRoles', Role, permissionBytes);
    this.#enabled = backend.get('auth', ENABLED_KEY)?.[0] === 1;
    const stored = backend.get('auth', REVISION_KEY);
    const revision = stored?.length === 8 ? Number(asBuffer(stored).readBigUInt64BE()) : 0;
    this.#revision = Math.max(revision, FIRST_REVISION);
    this.#loadedRevision = this.#revision;
  }

  get enabled(): boolean {
    return this.#enabled;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Whether the latest change is known to have taken no access from anybody. */
  get hasOnlyAdded(): boolean {
    return this.#hasOnlyAdded;
  }

  /**
   * Whether this member has the memory for more users, roles and permissions. The heap must also hold a second copy of the records
   * while a snapshot is installed, the largest user and role decoded, and the sorting of any one user's key ranges.
   * Apply must not use this.
   */
  hasRoom(): boolean {
    const [users, roles] = [this.#users, this.#roles];
    const ranges = Math.min(roles.fields, users.maxFields * roles.maxFields);
    const rangesBytes =
      RANGE_BYTES * ranges + Math.min(roles.encodedBytes, users.maxFields * roles.maxEncodedBytes);
    const totalBytes = users.encodedBytes + roles.encodedBytes + rangesBytes;
    const spareBytes =
      ENCODED_RECORD_BYTES * (users.size + roles.size) +
      users.maxDecodedBytes +
      Math.max(roles.maxDecodedBytes, SORTED_RANGE_BYTES * ranges);
    if (totalBytes + spareBytes < ASSURED_BYTES) return true;
    return totalBytes < MAX_AUTH_BYTES && rangesBytes < MAX_RANGES_BYTES && heapRoom.fits(spareBytes);
  }

  findUser(name: string): User | undefined {
    return this.#users.get(name);
  }

  findRole(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  /** @throws EtcdError userNotFound */
  user(name: string): User {
    const user = this.#users.get(name);
    if (user === undefined) throw errors.userNotFound;
    return user;
  }

  /** @throws EtcdError roleNotFound */
  role(name: string): Role {
    const role = this.#roles.get(name);
    if (role === undefined) throw errors.roleNotFound;
    return role;
  }

  userNames(): string[] {
    return this.#users.names();
  }

  roleNames(): string[] {
    return this.#roles.names();
  }

  /** Undefined if the user does not exist. */
  grants(name: string): Grants | undefined {
    return this.#grants.get(name) ?? this.#compileGrants(name);
  }

  /** Whether the user is known to have kept one password since `revision`. Local knowledge: apply must not use it. */
  hasSamePasswordSince(name: string, revision: number): boolean {
    if (!this.#users.has(name)) return false;
    return revision >= (this.#passwordRevisions.get(name) ?? this.#loadedRevision);
  }

  /** After a snapshot, keeps the previous store's revisions for unchanged passwords. A changed password always has a new salt. */
  inherit(previous: AuthStore): void {
    for (const name of this.userNames()) {
      const before = previous.findUser(name)?.password;
      if (before === undefined || this.#passwordRevisions.has(name)) continue;
      if (before.length > 0 && asBuffer(before).equals(this.user(name).password))
        this.#passwordRevisions.set(name, previous.#passwordRevisions.get(name) ?? previous.#loadedRevision);
    }
  }

  /** Unlike every other change, this one leaves the revision as it is. */
  enable(): void {
    if (this.#enabled) return;
    const root = this.grants(ROOT);
    if (root === undefined) throw errors.rootUserNotExist;
    if (!root.isRoot) throw errors.rootRoleNotExist;
    this.#enabled = true;
    this.#hasOnlyAdded = false;
    this.#backend.put('auth', ENABLED_KEY, Uint8Array.of(1));
  }

  disable(): void {
    if (!this.#enabled) return;
    this.#enabled = false;
    this.#backend.put('auth', ENABLED_KEY, Uint8Array.of(0));
    this.#advance();
  }

  /** `hash` is undefined for a user without a password. It is called only if the user can be added. */
  addUser(name: string, hash: (() => Uint8Array) | undefined): void {
    if (name === '') throw errors.userEmpty;
    if (this.#users.get(name) !== undefined) throw errors.userAlreadyExist;
    const options = { noPassword: hash === undefined };
    this.#saveUser({ name: utf8Bytes(name), password: hash?.() ?? emptyBytes, roles: [], options });
    this.#hasOnlyAdded = true;
    this.#passwordRevisions.set(name, this.#revision);
  }

  deleteUser(name: string): void {
    this.#protectRoot(name);
    this.#users.delete(this.user(name));
    this.#passwordRevisions.delete(name);
    this.#advance();
  }

  /** A user that was created without a password stays without one. */
  changePassword(name: string, hash: () => Uint8Array): void {
    const user = this.user(name);
    this.#saveUser({ ...user, password: user.options?.noPassword === true ? emptyBytes : hash() });
    this.#passwordRevisions.set(name, this.#revision);
  }

  grantRole(name: string, role: string): void {
    const user = this.user(name);
    if (role !== ROOT && !this.#roles.has(role)) throw errors.roleNotFound;
    if (user.roles.includes(role)) return;
    // Go members find a role by binary search in byte order.
    const roles = [...user.roles, role].sort(compareUtf8);
    this.#saveUser({ ...user, roles });
    this.#hasOnlyAdded = true;
  }

  revokeRole(name: string, role: string): void {
    if (role === ROOT) this.#protectRoot(name);
    const user = this.user(name);
    if (!user.roles.includes(role)) throw errors.roleNotGranted;
    this.#saveUser(withoutRole(user, role));
  }

  addRole(name: string): void {
    if (name === '') throw errors.roleEmpty;
    if (this.#roles.get(name) !== undefined) throw errors.roleAlreadyExist;
    this.#roles.put({ name: utf8Bytes(name), keyPermission: [] });
    this.#advance();
    this.#hasOnlyAdded = true;
  }

  deleteRole(name: string): void {
    this.#protectRoot(name);
    this.#roles.delete(this.role(name));
    for (const user of this.#users.containing(name)) {
      if (user.roles.includes(name)) this.#users.put(withoutRole(user, name));
    }
    this.#advance();
  }

  grantPermission(name: string, permission: Permission): void {
    // etcd replaces only the first permission that starts at this key. A later one for the same range stays beside the new one.
    let replaces = false;
    this.#editPermissions(name, permission.key, (held) => {
      replaces = held[0] !== undefined && isSameRange(held[0], permission);
      return replaces ? [permission, ...held.slice(1)] : [...held, permission];
    });
    this.#hasOnlyAdded = !replaces || permission.permType === PermissionType.READWRITE;
  }

  revokePermission(name: string, range: KeyRange): void {
    this.#editPermissions(name, range.key, (held) => {
      const kept = held.filter((permission) => !isSameRange(permission, range));
      if (kept.length === held.length) throw errors.permissionNotGranted;
      return kept;
    });
  }

  /** Replaces the role's permissions that start at `key`. Every release of etcd stores them sorted by key, after the name. */
  #editPermissions(name: string, key: Uint8Array, edit: (held: readonly Permission[]) => Permission[]): void {
    if (!this.#roles.has(name)) throw errors.roleNotFound;
    this.#roles.editRun(
      name,
      ({ keyPermission: [held] }) => (held === undefined ? -1 : compareBytes(held.key, key)),
      (run) => ({ ...run, keyPermission: edit(run.keyPermission) }),
    );
    this.#advance();
  }

  #protectRoot(name: string): void {
    if (this.#enabled && name === ROOT) throw errors.invalidAuthManagement;
  }

  #saveUser(user: User): void {
    this.#users.put(user);
    this.#advance();
  }

  #advance(): void {
    this.#revision++;
    this.#hasOnlyAdded = false;
    this.#grants.clear();
    const stored = Buffer.alloc(8);
    stored.writeBigUInt64BE(BigInt(this.#revision));
    this.#backend.put('auth', REVISION_KEY, stored);
  }

  #compileGrants(name: string): Grants | undefined {
    const user = this.#users.get(name);
    if (user === undefined) return undefined;
    const { fields, encodedBytes } = this.#roles.measure(user.roles);
    const table = new RangeTable(fields, encodedBytes);
    for (const role of user.roles) this.#addRanges(table, role);
    // As strings, a single key is a start and an end, for both reads and writes.
    const unpackedBytes = 4 * encodedBytes + UNPACKED_RANGE_BYTES * fields;
    const packedShare = (encodedBytes + RANGE_BYTES * fields) / CACHED_RANGES_BYTES;
    const unpacks = this.#grants.bytes + unpackedBytes <= AUTH_CACHE_BYTES / 2;
    const rangesOf = (type: PermissionType): KeyRanges => {
      const bounds = table.union([type, PermissionType.READWRITE]);
      return new KeyRanges(unpacks ? bounds.unpack() : bounds);
    };
    const grants = {
      isRoot: user.roles.includes(ROOT),
      read: rangesOf(PermissionType.READ),
      write: rangesOf(PermissionType.WRITE),
    };
    const rangesBytes = unpacks ? unpackedBytes : packedShare * AUTH_CACHE_BYTES;
    return this.#grants.add(name, grants, GRANTS_BYTES + name.length + rangesBytes);
  }

  /** A separate function, so that each decoded role can be garbage-collected before the next is decoded. */
  #addRanges(table: RangeTable, role: string): void {
    for (const permission of this.#roles.get(role)?.keyPermission ?? [])
      table.add(permission, permission.permType);
  }
}

function roleNameBytes({ roles }: User): number {
  return roles.reduce((sum, name) => sum + DECODED_ITEM_BYTES.roleName + name.length, 0);
}

function permissionBytes({ keyPermission }: Role): number {
  const { key, range } = DECODED_ITEM_BYTES;
  return keyPermission.reduce((sum, { rangeEnd }) => sum + (rangeEnd.length === 0 ? key : range), 0);
}

function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((held) => held !== role) };
}

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd);
}
