// Changes to v2 users and roles. They are ordinary v2 writes under /2, so Go members apply them too. An update is a
// compare-and-swap, so that a concurrent grant cannot undo a revocation. Error texts are etcd's.
import { StringSet } from '@quorate/base';
import type { V2Request } from '@quorate/proto';
import { compareUtf8 } from '@quorate/v2store';
import type { Passwords } from '../passwords.ts';
import {
  type Change,
  ENABLED_PATH,
  effectiveRoles,
  GUEST,
  type List,
  type Permissions,
  patternsOf,
  ROLES_PATH,
  ROOT,
  type Role,
  USERS_PATH,
  type User,
} from './records.ts';
import type { Records, V2AuthState } from './state.ts';

/** How often an update is tried while other requests change the same record. */
const MAX_UPDATE_ATTEMPTS = 32;

export class V2AuthError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

function fail(status: number, message: string): never {
  throw new V2AuthError(status, `auth: ${message}`);
}

export function notFound(kind: 'User' | 'Role', name: string): never {
  fail(404, `${kind} ${name} does not exist.`);
}

/** Resolves once the write is applied locally, to false if its precondition failed. */
export type Write = (request: Partial<V2Request>) => Promise<boolean>;

/** Every method rejects with a V2AuthError, or with an EtcdError from the log or from bcrypt. */
export class V2AuthAdmin {
  readonly #state: V2AuthState;
  readonly #passwords: Pick<Passwords, 'hash'>;
  readonly #write: Write;

  constructor(state: V2AuthState, passwords: Pick<Passwords, 'hash'>, write: Write) {
    this.#state = state;
    this.#passwords = passwords;
    this.#write = write;
  }

  async enable(): Promise<void> {
    if (this.#state.enabled) fail(409, 'already enabled');
    if (this.#state.user(ROOT) === undefined) fail(409, 'No root user available, please create one');
    if (this.#state.role(GUEST) === undefined) {
      await this.#create(`${ROLES_PATH}/${GUEST}`, {
        role: GUEST,
        permissions: { kv: { read: [], write: [] } },
      });
    }
    await this.#write({ method: 'PUT', path: ENABLED_PATH, val: 'true' });
  }

  async disable(): Promise<void> {
    if (!this.#state.enabled) fail(409, 'already disabled');
    await this.#write({ method: 'PUT', path: ENABLED_PATH, val: 'false' });
  }

  async addUser(given: User): Promise<User> {
    const { user } = given;
    if (given.password === '') fail(400, `Cannot create user ${user} with an empty password`);
    const record = {
      user,
      password: await this.#passwords.hash(given.password),
      roles: effectiveRoles(given),
    };
    return (await this.#create(`${USERS_PATH}/${user}`, record))
      ? record
      : fail(409, `User ${user} already exists.`);
  }

  async updateUser({ user, password, grant, revoke }: User & Change<List>): Promise<User> {
    const newHash = password === '' ? undefined : await this.#passwords.hash(password);
    return this.#update('User', this.#state.users, user, (old) => {
      const roles = granted(old.roles, grant, (role) => `role ${role} for user ${user}`);
      for (const role of revoke ?? []) {
        if (!roles.delete(role)) fail(409, `Revoking ungranted role ${role} for user ${user}`);
      }
      return { user, password: newHash ?? old.password, roles: [...roles].sort(compareUtf8) };
    });
  }

  async deleteUser(name: string): Promise<void> {
    if (name === ROOT && this.#state.enabled) fail(403, 'Cannot delete root user while auth is enabled.');
    if (!(await this.#write({ method: 'DELETE', path: `${USERS_PATH}/${name}` })))
      fail(404, `User ${name} does not exist`);
  }

  async addRole({ role, permissions }: Role): Promise<Role> {
    refuseRootRole(role);
    refuseEmptyPattern(permissions);
    const record = { role, permissions };
    return (await this.#create(`${ROLES_PATH}/${role}`, record))
      ? record
      : fail(409, `Role ${role} already exists.`);
  }

  async updateRole({ role, grant, revoke }: Role & Change<Permissions>): Promise<Role> {
    refuseRootRole(role);
    refuseEmptyPattern(grant);
    // Scripts for etcd revoke the access that its guests start with, and ours never had.
    const isGuestRevocation = role === GUEST && patternsOf(grant).length === 0;
    const change = (old: Role): Role => {
      const changed = (access: 'read' | 'write'): List => {
        const patterns = granted(
          old.permissions.kv[access],
          grant.kv[access],
          (pattern) => `${access} permission ${pattern}`,
        );
        for (const pattern of revoke.kv[access] ?? []) patterns.delete(pattern);
        return [...patterns].sort(compareUtf8);
      };
      return { role, permissions: { kv: { read: changed('read'), write: changed('write') } } };
    };
    return this.#update('Role', this.#state.roles, role, change, { mayStay: isGuestRevocation });
  }

  async deleteRole(name: string): Promise<void> {
    refuseRootRole(name);
    if (!(await this.#write({ method: 'DELETE', path: `${ROLES_PATH}/${name}` })))
      fail(404, `Role ${name} doesn't exist.`);
  }

  #create(path: string, record: User | Role): Promise<boolean> {
    return this.#write({ method: 'PUT', path, val: JSON.stringify(record), prevExist: false });
  }

  async #update<T>(
    kind: 'User' | 'Role',
    records: Records<T>,
    name: string,
    change: (old: T) => T,
    { mayStay = false } = {},
  ): Promise<T> {
    for (let attempt = 0; attempt < MAX_UPDATE_ATTEMPTS; attempt++) {
      const { path, text, record } = records.find(name) ?? notFound(kind, name);
      const updated = change(record);
      const val = JSON.stringify(updated);
      if (val === JSON.stringify(record)) {
        if (mayStay) return record;
        const fields = kind === 'User' ? 'grant/revoke/password' : 'grant/revoke';
        fail(400, `${kind} not updated. Use ${fields} to update the ${kind.toLowerCase()}.`);
      }
      if (await this.#write({ method: 'PUT', path, val, prevValue: text })) return updated;
    }
    fail(409, `${kind} ${name} is being changed by other requests; try again.`);
  }
}

function granted(held: List, grant: List, describe: (item: string) => string): Set<string> {
  const items = new StringSet(held ?? []);
  for (const item of grant ?? []) {
    if (items.has(item)) fail(409, `Granting duplicate ${describe(item)}`);
    items.add(item);
  }
  return items;
}

function refuseRootRole(name: string): void {
  if (name === ROOT) fail(403, `Cannot modify role ${name}: is root role.`);
}

/** Go members panic on every request that is matched against an empty pattern. */
function refuseEmptyPattern(permissions: Permissions): void {
  if (patternsOf(permissions).includes('')) fail(400, 'A permission needs a path, such as /key or /dir/*.');
}
