/** The commands for authentication, users and roles. */
import type { Command, Run } from '../../cli/command.ts';
import { flag, secretFlag } from '../../cli/flag-set.ts';

const permissionFlags = [
  flag('prefix', 'bool', 'Select all keys with this prefix.'),
  flag('from-key', 'bool', 'Select all keys from this one on, in byte order.'),
];

const auth = (pick: (code: typeof import('../commands/auth.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/auth.ts'));
const user = (pick: (code: typeof import('../commands/user.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/user.ts'));
const role = (pick: (code: typeof import('../commands/role.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/role.ts'));

const interactiveFlag = flag(
  'interactive',
  'bool',
  'Prompt for the password; if false, read it from standard input.',
  'true',
);

export const authCommands: readonly Command[] = [
  {
    name: 'auth',
    synopsis: '<enable or disable>',
    summary: 'Manage authentication.',
    commands: [
      { name: 'enable', summary: 'Enable authentication.', load: auth((code) => code.authEnable) },
      { name: 'disable', summary: 'Disable authentication.', load: auth((code) => code.authDisable) },
      {
        name: 'status',
        summary: 'Show whether authentication is enabled.',
        load: auth((code) => code.authStatus),
      },
    ],
  },
  {
    name: 'user',
    preferred: true,
    synopsis: '<subcommand>',
    summary: 'Manage users.',
    commands: [
      {
        name: 'add',
        synopsis: '<user name or user:password> [options]',
        summary: 'Add a user.',
        flags: [
          interactiveFlag,
          secretFlag('new-user-password', 'Password of the new user.'),
          flag('no-password', 'bool', 'Create a user that authenticates only by client certificate.'),
        ],
        load: user((code) => code.userAdd),
      },
      {
        name: 'delete',
        synopsis: '<user name>',
        summary: 'Delete a user.',
        load: user((code) => code.userDelete),
      },
      {
        name: 'get',
        synopsis: '<user name> [options]',
        summary: 'Show the roles of a user.',
        flags: [flag('detail', 'bool', 'Also show the permissions of each role.')],
        load: user((code) => code.userGet),
      },
      { name: 'list', summary: 'List all users.', load: user((code) => code.userList) },
      {
        name: 'passwd',
        synopsis: '<user name> [options]',
        summary: 'Change the password of a user.',
        flags: [interactiveFlag],
        load: user((code) => code.userPasswd),
      },
      {
        name: 'grant-role',
        synopsis: '<user name> <role name>',
        summary: 'Grant a role to a user.',
        load: user((code) => code.userGrantRole),
      },
      {
        name: 'revoke-role',
        synopsis: '<user name> <role name>',
        summary: 'Revoke a role from a user.',
        load: user((code) => code.userRevokeRole),
      },
    ],
  },
  {
    name: 'role',
    synopsis: '<subcommand>',
    summary: 'Manage roles.',
    commands: [
      { name: 'add', synopsis: '<role name>', summary: 'Add a role.', load: role((code) => code.roleAdd) },
      {
        name: 'delete',
        synopsis: '<role name>',
        summary: 'Delete a role.',
        load: role((code) => code.roleDelete),
      },
      {
        name: 'get',
        synopsis: '<role name>',
        summary: 'Show the permissions of a role.',
        load: role((code) => code.roleGet),
      },
      { name: 'list', summary: 'Print the name of every role.', load: role((code) => code.roleList) },
      {
        name: 'grant-permission',
        synopsis: '[options] <role name> <permission type> <key> [endkey]',
        summary: 'Grant a role read, write or readwrite access to keys.',
        flags: permissionFlags,
        load: role((code) => code.roleGrantPermission),
      },
      {
        name: 'revoke-permission',
        synopsis: '<role name> <key> [endkey]',
        summary: 'Revoke a permission from a role.',
        flags: permissionFlags,
        load: role((code) => code.roleRevokePermission),
      },
    ],
  },
];
