// v2 users and roles, in the JSON form that etcd stores in the v2 tree and uses in /v2/auth.

export const ENABLED_PATH = '/2/enabled';
export const USERS_PATH = '/2/users';
export const ROLES_PATH = '/2/roles';

/** The name of both the root user and the root role. */
export const ROOT = 'root';
/** The role of requests without credentials. */
export const GUEST = 'guest';

/** etcd writes `null` for a list that was never set. */
export type List = readonly string[] | null;

export interface User {
  readonly user: string;
  /** A bcrypt hash when stored, plain text in a request. */
  readonly password: string;
  readonly roles: List;
}

export interface Permissions {
  readonly kv: { readonly read: List; readonly write: List };
}

export interface Role {
  readonly role: string;
  readonly permissions: Permissions;
}

export interface Change<T> {
  readonly grant: T;
  readonly revoke: T;
}

export const ALL_KEYS: Permissions = { kv: { read: ['/*'], write: ['/*'] } };

/** Undefined if the text is not a user document. */
export function parseUser(text: string): (User & Change<List>) | undefined {
  return parse(text, (fields) => ({
    user: stringOf(fields.get('user')),
    password: stringOf(fields.get('password')),
    roles: listOf(fields.get('roles')),
    grant: listOf(fields.get('grant')),
    revoke: listOf(fields.get('revoke')),
  }));
}

/** Undefined if the text is not a role document. */
export function parseRole(text: string): (Role & Change<Permissions>) | undefined {
  return parse(text, (fields) => ({
    role: stringOf(fields.get('role')),
    permissions: permissionsOf(fields.get('permissions')),
    grant: permissionsOf(fields.get('grant')),
    revoke: permissionsOf(fields.get('revoke')),
  }));
}

export function patternsOf({ kv }: Permissions): readonly string[] {
  return [...(kv.read ?? []), ...(kv.write ?? [])];
}

/** The root user always holds the root role. */
export function effectiveRoles({ user, roles }: User): List {
  return user === ROOT && roles?.includes(ROOT) !== true ? [...(roles ?? []), ROOT] : roles;
}

/** A trailing `*` makes a pattern a prefix. Only a prefix covers a recursive request. */
export function covers(pattern: string, key: string, isRecursive: boolean): boolean {
  return pattern.endsWith('*') ? key.startsWith(pattern.slice(0, -1)) : !isRecursive && key === pattern;
}

type Fields = ReadonlyMap<string, unknown>;

function parse<T>(text: string, read: (fields: Fields) => T): T | undefined {
  try {
    return read(fieldsOf(JSON.parse(text)));
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Go ignores the case of field names, and treats null as absent. */
function fieldsOf(value: unknown): Fields {
  const object = value ?? {};
  if (typeof object !== 'object' || Array.isArray(object)) throw new SyntaxError('expected an object');
  return new Map(Object.entries(object).map(([name, field]) => [name.toLowerCase(), field]));
}

function stringOf(value: unknown): string {
  const text = value ?? '';
  if (typeof text !== 'string') throw new SyntaxError('expected a string');
  return text;
}

function listOf(value: unknown): List {
  if (value === undefined || value === null) return null;
  if (!Array.isArray(value)) throw new SyntaxError('expected a list');
  return value.map(stringOf);
}

function permissionsOf(value: unknown): Permissions {
  const kv = fieldsOf(fieldsOf(value).get('kv'));
  return { kv: { read: listOf(kv.get('read')), write: listOf(kv.get('write')) } };
}
