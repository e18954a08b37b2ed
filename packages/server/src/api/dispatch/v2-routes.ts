// The policy of every v2 route, one row each. A path without a row is not found. Learners serve all routes, as in etcd, and
// so do quarantined members: the corruption checks cover only the v3 store.

/**
 * - `key`: a role's path patterns.
 * - `cluster`, `auth`: the v2 root role. `auth` always waits for a read index, because its handlers read users and roles.
 *
 * While only v3 auth is enabled, all three need the v3 root role.
 */
export type V2Permission = 'public' | 'key' | 'cluster' | 'auth';

export interface V2Route {
  readonly service: 'keys' | 'members' | 'stats' | 'machines' | 'enable' | 'users' | 'roles' | 'profiles';
  readonly path: string;
  /** Allowed HTTP methods, in the order of etcd's Allow header. */
  readonly methods: readonly string[];
  /** The same for paths below `path`; undefined if there are none. */
  readonly childMethods: readonly string[] | undefined;
  /** For GET and HEAD. */
  readonly read: V2Permission;
  /** For all other methods. */
  readonly write: V2Permission;
}

const get = ['GET'];
const keyMethods = ['HEAD', 'GET', 'PUT', 'POST', 'DELETE'];
const memberMethods = ['GET', 'POST', 'DELETE', 'PUT'];
const recordMethods = ['GET', 'PUT', 'DELETE'];

function route(
  service: V2Route['service'],
  path: string,
  { read, write }: Pick<V2Route, 'read' | 'write'>,
  methods: readonly string[],
  childMethods?: readonly string[],
): V2Route {
  return { service, path, methods, childMethods, read, write };
}

/** v2 clients read the member list without credentials to find their endpoints. */
const clusterState = { read: 'public', write: 'cluster' } as const;

export const v2Routes: readonly V2Route[] = [
  route('keys', '/v2/keys', { read: 'key', write: 'key' }, keyMethods, keyMethods),
  route('members', '/v2/members', clusterState, memberMethods, memberMethods),
  route('machines', '/v2/machines', clusterState, ['GET', 'HEAD']),
  route('stats', '/v2/stats/store', clusterState, get),
  route('stats', '/v2/stats/self', clusterState, get),
  route('stats', '/v2/stats/leader', clusterState, get),
  route('enable', '/v2/auth/enable', { read: 'public', write: 'auth' }, recordMethods),
  route('users', '/v2/auth/users', { read: 'auth', write: 'auth' }, get, recordMethods),
  route('roles', '/v2/auth/roles', { read: 'auth', write: 'auth' }, get, recordMethods),
];

/** `path` is decoded and canonical. */
export function findV2Route(path: string): V2Route | undefined {
  for (const row of v2Routes) {
    if (!path.startsWith(row.path)) continue;
    const { length } = row.path;
    if (path.length === length || (row.childMethods !== undefined && path[length] === '/')) return row;
  }
  return undefined;
}
