// Users and roles of either API.
import { decodeRange, describeRange, encodeRange, prefixRange, unescapeBytes } from '@quorate/admin';
import { call } from './gateway.ts';
import { ApiError, readJson } from './http.ts';
import {
  dropV2User,
  followAuthChange,
  permissionsOf,
  rolesOf,
  session,
  signIn,
  signInToV2,
} from './session.ts';
import { isV2AuthEnabled, pathSegment, sendV2 } from './v2-store.ts';

export const RIGHTS = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' } as const;
export type Right = keyof typeof RIGHTS;

export interface User {
  readonly name: string;
  readonly roles: readonly string[];
}

export interface Role {
  readonly name: string;
  readonly permissions: readonly {
    readonly right: Right;
    readonly keys: string;
    revoke(): Promise<unknown>;
  }[];
}

export interface AccessControl {
  /** Undefined if the member cannot tell: etcd 3.4 has no AuthStatus. */
  isEnabled(): Promise<boolean | undefined>;
  /** The user root must exist. */
  enable(): Promise<unknown>;
  disable(): Promise<unknown>;
  signIn(name: string, password: string): Promise<void>;
  users(): Promise<User[]>;
  roles(): Promise<Role[]>;
  addUser(name: string, password: string): Promise<unknown>;
  setPassword(name: string, password: string): Promise<unknown>;
  deleteUser(name: string): Promise<unknown>;
  grantRole(name: string, role: string): Promise<unknown>;
  revokeRole(name: string, role: string): Promise<unknown>;
  addRole(role: string): Promise<unknown>;
  deleteRole(role: string): Promise<unknown>;
  grantPermission(role: string, right: Right, scope: 'prefix' | 'key', key: string): Promise<unknown>;
}

export const v3Access: AccessControl = {
  isEnabled: () =>
    call<{ enabled?: boolean }>('auth/status').then(
      ({ enabled = false }) => enabled,
      () => undefined,
    ),
  async enable() {
    if (!(await rolesOf('root')).includes('root')) await v3Access.grantRole('root', 'root');
    await call('auth/enable');
  },
  disable: () => call('auth/disable').then(() => followAuthChange(false)),
  signIn,
  async users() {
    const { users = [] } = await call<{ users?: string[] }>('auth/user/list');
    return Promise.all(users.map(async (name) => ({ name, roles: await rolesOf(name) })));
  },
  async roles() {
    const { roles = [] } = await call<{ roles?: string[] }>('auth/role/list');
    return Promise.all(
      roles.map(async (role) => ({
        name: role,
        permissions: (await permissionsOf(role)).map(({ permType = 'READ', ...range }) => ({
          right: permType,
          keys: describeRange(decodeRange(range)),
          revoke: () => call('auth/role/revoke', { role, ...range }),
        })),
      })),
    );
  },
  addUser: (name, password) => call('auth/user/add', { name, password, options: {} }),
  setPassword: (name, password) => call('auth/user/changepw', { name, password }),
  deleteUser: (name) => call('auth/user/delete', { name }),
  grantRole: (user, role) => call('auth/user/grant', { user, role }),
  revokeRole: (name, role) => call('auth/user/revoke', { name, role }),
  addRole: (name) => call('auth/role/add', { name }),
  deleteRole: (role) => call('auth/role/delete', { role }),
  async grantPermission(name, permType, scope, text) {
    if (scope === 'key' && text === '') throw new ApiError('refused', 'Enter the key.');
    const key = unescapeBytes(text);
    const range = scope === 'prefix' ? encodeRange(prefixRange(key)) : { key: btoa(key) };
    return call('auth/role/grant', { name, perm: { permType, ...range } });
  },
};

interface V2Role {
  readonly role: string;
  readonly permissions: { readonly kv: Readonly<Record<'read' | 'write', readonly string[] | null>> };
}

async function readV2<T>(path: string): Promise<Partial<T>> {
  return readJson<T>((await sendV2(`auth/${path}`)) as Response);
}

function putV2(kind: 'user' | 'role', name: string, change: object): Promise<unknown> {
  const body = JSON.stringify({ [kind]: name, ...change });
  return sendV2(`auth/${kind}s/${pathSegment(name)}`, {
    method: 'PUT',
    body,
    headers: { 'content-type': 'application/json' },
  });
}

function v2Permission(right: Right, pattern: string): V2Role['permissions'] {
  return { kv: { read: right === 'WRITE' ? [] : [pattern], write: right === 'READ' ? [] : [pattern] } };
}

export const v2Access: AccessControl = {
  isEnabled: isV2AuthEnabled,
  async enable() {
    // Go etcd and Quorate 0.10 would create this role with every permission.
    if (!(await v2Access.roles()).some(({ name }) => name === 'guest')) await v2Access.addRole('guest');
    await sendV2('auth/enable', { method: 'PUT' });
  },
  disable: () => sendV2('auth/enable', { method: 'DELETE' }).then(dropV2User),
  signIn: signInToV2,
  async users() {
    const { users } = await readV2<{ users: { user: string; roles?: V2Role[] | null }[] | null }>('users');
    return (users ?? []).map(({ user, roles }) => ({
      name: user,
      roles: (roles ?? []).map(({ role }) => role),
    }));
  },
  async roles() {
    const { roles } = await readV2<{ roles: V2Role[] | null }>('roles');
    return (roles ?? []).map(({ role, permissions }) => ({
      name: role,
      permissions: (['READ', 'WRITE'] as const).flatMap((right) =>
        (permissions.kv[RIGHTS[right]] ?? []).map((keys) => ({
          right,
          keys,
          revoke: () => putV2('role', role, { revoke: v2Permission(right, keys) }),
        })),
      ),
    }));
  },
  async addUser(name, password) {
    if (name.includes(':'))
      throw new ApiError('refused', 'A v2 user cannot sign in with a colon in the name.');
    // Check first, because for an existing user the same PUT would change the password.
    if ((await v2Access.users()).some((user) => user.name === name))
      throw new ApiError('other', `The user ${name} already exists.`);
    return putV2('user', name, { password });
  },
  async setPassword(name, password) {
    await putV2('user', name, { password });
    if (session.value.v2?.user === name) await signInToV2(name, password);
  },
  deleteUser: (name) => sendV2(`auth/users/${pathSegment(name)}`, { method: 'DELETE' }),
  grantRole: (name, role) => putV2('user', name, { grant: [role] }),
  revokeRole: (name, role) => putV2('user', name, { revoke: [role] }),
  addRole: (role) => putV2('role', role, {}),
  deleteRole: (role) => sendV2(`auth/roles/${pathSegment(role)}`, { method: 'DELETE' }),
  grantPermission: (role, right, scope, key) =>
    putV2('role', role, { grant: v2Permission(right, scope === 'prefix' ? `${key}*` : key) }),
};
