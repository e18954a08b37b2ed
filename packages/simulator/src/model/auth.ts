// Users, roles and their permissions. Passwords and tokens are not modelled.
import { refuse } from './expected.ts';
import type { Handlers } from './model.ts';
import type { Permissions } from './permissions.ts';
import { type AuthState, order, type State, type Step, without } from './state.ts';

const fail = (text: string): never => refuse('FailedPrecondition', text);
const rolesOf = ({ users }: AuthState, user: string) => users.get(user) ?? fail('user name not found');
const grantsOf = ({ roles }: AuthState, role: string) => roles.get(role) ?? fail('role name not found');

/** A change that only root may make. It increments the auth revision, unless `apply` returns undefined. */
function change<Request>(apply: (auth: AuthState, request: Request) => Partial<AuthState> | undefined) {
  return (state: State, request: Request, caller: Permissions): Step => {
    caller.requireRoot();
    const { auth } = state;
    const changed = apply(auth, request);
    return {
      state: changed ? { ...state, auth: { ...auth, revision: auth.revision + 1, ...changed } } : state,
      response: {},
    };
  };
}

export const AUTH: Omit<Handlers<'Auth'>, 'Authenticate'> = {
  AuthEnable: change(({ enabled, users, revision }) => {
    if (enabled) return undefined;
    if (!users.has('root')) fail('root user does not exist');
    if (!users.get('root')?.includes('root')) fail('root user does not have root role');
    return { enabled: true, revision };
  }),
  AuthDisable: change(({ enabled }) => (enabled ? { enabled: false } : undefined)),
  UserAdd: change(({ users }, { name }) =>
    users.has(name) ? fail('user name already exists') : { users: new Map(users).set(name, []) },
  ),
  UserDelete: change((auth, { name }) => {
    rolesOf(auth, name);
    return { users: without(auth.users, name) };
  }),
  UserChangePassword: change((auth, { name }) => {
    rolesOf(auth, name);
    return {};
  }),
  UserGrantRole: change((auth, { user, role }) => {
    const roles = rolesOf(auth, user);
    if (role !== 'root') grantsOf(auth, role);
    return roles.includes(role)
      ? undefined
      : { users: new Map(auth.users).set(user, [...roles, role].sort()) };
  }),
  UserRevokeRole: change((auth, { name, role }) => {
    const roles = rolesOf(auth, name);
    if (!roles.includes(role)) fail('role is not granted to the user');
    const rest = roles.filter((one) => one !== role);
    return { users: new Map(auth.users).set(name, rest) };
  }),
  RoleAdd: change(({ roles }, { name }) =>
    roles.has(name) ? fail('role name already exists') : { roles: new Map(roles).set(name, []) },
  ),
  RoleDelete: change((auth, { role }) => {
    grantsOf(auth, role);
    const users = new Map(
      [...auth.users].map(([name, roles]) => [name, roles.filter((one) => one !== role)]),
    );
    return { users, roles: without(auth.roles, role) };
  }),
  RoleGrantPermission: change((auth, { name, perm }) => {
    const others = grantsOf(auth, name).filter(
      ({ key, rangeEnd }) => key !== perm!.key || rangeEnd !== perm!.rangeEnd,
    );
    const grants = [...others, perm!].sort((a, b) => order(a.key, b.key));
    return { roles: new Map(auth.roles).set(name, grants) };
  }),
  RoleRevokePermission: change((auth, { role, key, rangeEnd }) => {
    const grants = grantsOf(auth, role);
    const rest = grants.filter((grant) => grant.key !== key || grant.rangeEnd !== rangeEnd);
    if (rest.length === grants.length) fail('permission is not granted to the role');
    return { roles: new Map(auth.roles).set(role, rest) };
  }),
  AuthStatus: (state) => ({
    state,
    response: { enabled: state.auth.enabled, authRevision: state.auth.revision },
  }),
  UserGet(state, { name }, caller) {
    if (name !== caller.user) caller.requireRoot();
    return { state, response: { roles: rolesOf(state.auth, name) } };
  },
  RoleGet(state, { role }, caller) {
    if (!caller.roles.includes(role)) caller.requireRoot();
    return { state, response: { perm: grantsOf(state.auth, role) } };
  },
  UserList(state, _, caller) {
    caller.requireRoot();
    return { state, response: { users: [...state.auth.users.keys()].sort() } };
  },
  RoleList(state, _, caller) {
    caller.requireRoot();
    return { state, response: { roles: [...state.auth.roles.keys()].sort() } };
  },
};
