// The dimensions of v3 auth. Requests come from root, or from the user `app`, who holds the role `app`.
import { Permission, PermissionType, services } from '@quorate/proto';
import { repeat } from './client.ts';
import { ALL, keyOf, putLeasedKeys } from './data.ts';
import { type Action, type Case, call, type Dimension, inOrder, scenario, send } from './dimension.ts';
import { leaseKeyCases } from './leases.ts';
import { watchKeys } from './watches.ts';

const { KV, Auth } = services;

const password = 'password';
const options = { noPassword: true };
const permit = (range: Partial<Permission>, name = 'app'): { name: string; perm: Permission } => ({
  name,
  perm: Permission.create({ ...range, permType: PermissionType.READWRITE }),
});

const logIn =
  (name: string): Action =>
  async (client) => {
    client.authorization = (await client.grpc(Auth.Authenticate, { name, password })).token;
  };
const addUser = (name: string): Action =>
  inOrder(
    send(Auth.UserAdd, { name, password }),
    send(Auth.RoleAdd, { name }),
    send(Auth.UserGrantRole, { user: name, role: name }),
  );
const enable = inOrder(send(Auth.AuthEnable), logIn('root'));
const setUp = inOrder(addUser('root'), addUser('app'), enable);
const permitAll = send(Auth.RoleGrantPermission, permit(ALL));

const addRole = send(Auth.RoleAdd, { name: 'spare' });
const deleteRole = send(Auth.RoleDelete, { role: 'spare' });
const spareRole = { user: 'app', role: 'spare' };
const spareKey = { key: Buffer.from('spare') };
const grantSpareKey = send(Auth.RoleGrantPermission, permit(spareKey));

const firstRead: Case = call(KV.Range, spareKey, {
  variant: 'after a grant',
  before: inOrder(grantSpareKey, logIn('app')),
  after: logIn('root'),
});

export const authDimensions: readonly Dimension[] = [
  {
    name: 'permissions',
    size: 300,
    setUp: inOrder(setUp, (client, size) =>
      repeat(size, (n) => client.grpc(Auth.RoleGrantPermission, permit({ key: keyOf(n) }))),
    ),
    cases: [
      scenario(
        Auth.RoleGrantPermission,
        (client, size) =>
          repeat(size, (n) => client.call(Auth.RoleGrantPermission, permit({ key: keyOf(n) }, 'spare'))),
        { variant: 'all', before: addRole, after: deleteRole },
      ),
      call(Auth.RoleRevokePermission, { role: 'app', ...spareKey }, { before: grantSpareKey }),
      call(Auth.RoleGet, { role: 'app' }),
      firstRead,
    ],
  },
  {
    name: 'users',
    size: 2000,
    setUp: inOrder(setUp, (client, size) =>
      repeat(size, (n) => client.grpc(Auth.UserAdd, { name: `${keyOf(n)}`, options })),
    ),
    cases: [
      call(Auth.UserList),
      call(Auth.AuthStatus),
      call(Auth.Authenticate, { name: 'app', password }),
      call(Auth.UserChangePassword, { name: 'app', password }),
      call(Auth.UserAdd, { name: 'spare', options }, { after: send(Auth.UserDelete, { name: 'spare' }) }),
      call(Auth.UserDelete, { name: 'spare' }, { before: send(Auth.UserAdd, { name: 'spare', options }) }),
      call(
        Auth.RoleDelete,
        { role: 'spare' },
        {
          before: inOrder(addRole, (client, size) =>
            repeat(size, (n) => client.grpc(Auth.UserGrantRole, { user: `${keyOf(n)}`, role: 'spare' })),
          ),
        },
      ),
      call(Auth.AuthDisable, {}, { after: enable }),
      call(Auth.AuthEnable, {}, { before: send(Auth.AuthDisable), after: logIn('root') }),
    ],
  },
  {
    name: 'roles of a user',
    size: 200,
    setUp: inOrder(setUp, (client, size) =>
      repeat(size, async (n) => {
        const role = `${keyOf(n)}`;
        await client.grpc(Auth.RoleAdd, { name: role });
        await client.grpc(Auth.RoleGrantPermission, permit({ key: keyOf(n) }, role));
        await client.grpc(Auth.UserGrantRole, { user: 'app', role });
      }),
    ),
    cases: [
      call(Auth.RoleList),
      call(Auth.UserGet, { name: 'app' }),
      call(Auth.RoleAdd, { name: 'spare' }, { after: deleteRole }),
      call(Auth.UserGrantRole, spareRole, { before: addRole, after: deleteRole }),
      call(
        Auth.UserRevokeRole,
        { name: 'app', role: 'spare' },
        { before: inOrder(addRole, send(Auth.UserGrantRole, spareRole)), after: deleteRole },
      ),
      firstRead,
    ],
  },
  {
    name: 'watchers of a user',
    size: 3000,
    setUp: inOrder(setUp, permitAll),
    cases: [
      scenario(
        Auth.RoleGrantPermission,
        (client) => repeat(30, (n) => client.call(Auth.RoleGrantPermission, permit({ key: keyOf(n) }))),
        {
          before: inOrder(logIn('app'), watchKeys, logIn('root')),
        },
      ),
    ],
  },
  {
    name: "keys of a user's lease",
    size: 10_000,
    setUp: inOrder(setUp, permitAll, putLeasedKeys, logIn('app')),
    cases: leaseKeyCases,
  },
];
