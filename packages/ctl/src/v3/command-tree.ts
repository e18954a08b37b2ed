/** All v3 commands with their flags. Only this table is loaded at start; each command's code when it is run. */

import type { Command, Run } from '../cli/command.ts';
import { completionCommand } from '../cli/completion-command.ts';
import { type FlagDefinition, flag } from '../cli/flag-set.ts';
import { V2_ONLY_COMMANDS } from '../default-api.ts';
import { restoreFlags } from '../etcdutl/restore-flags.ts';
import { LOCK_TTL_SECONDS, MIRROR_TXN_OPS } from '../limits.ts';
import { globalFlags } from './global-flags.ts';
import { delFlags, getFlags, putFlags } from './key-flags.ts';
import { toolCommands } from './tool-commands.ts';
import { watchFlags } from './watch-flags.ts';

const clusterFlag = flag('cluster', 'bool', 'Use the client URLs of all members instead of --endpoints.');
const peerUrlsFlag = flag('peer-urls', 'string', 'Comma-separated peer URLs of the member.');
const permissionFlags = [
  flag('prefix', 'bool', 'Select all keys with this prefix.'),
  flag('from-key', 'bool', 'Select all keys from this one on, in byte order.'),
];

const kv = (pick: (code: typeof import('./commands/kv.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/kv.ts'));
const lease = (pick: (code: typeof import('./commands/lease.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/lease.ts'));
const endpoint = (pick: (code: typeof import('./commands/endpoint.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/endpoint.ts'));
const member = (pick: (code: typeof import('./commands/member.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/member.ts'));
const maintenance =
  (pick: (code: typeof import('./commands/maintenance.ts')) => Run) => async (): Promise<Run> =>
    pick(await import('./commands/maintenance.ts'));
const auth = (pick: (code: typeof import('./commands/auth.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/auth.ts'));
const user = (pick: (code: typeof import('./commands/user.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/user.ts'));
const role = (pick: (code: typeof import('./commands/role.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('./commands/role.ts'));

const keyCommands: readonly Command[] = [
  {
    name: 'get',
    synopsis: '[options] <key> [range_end]',
    summary: 'Get a key or a range of keys.',
    flags: [
      ...getFlags,
      flag('stream', 'bool', 'Receive the result in chunks (RangeStream, etcd 3.7 and later).'),
    ],
    load: kv((code) => code.get),
  },
  {
    name: 'put',
    synopsis: '[options] <key> <value> (<value> may also come from standard input)',
    summary: 'Set the value of a key.',
    description: `
If <value> starts with '-', put '--' before it so that it is not parsed as a flag:

$ put <key> -- <value>
$ put -- <key> <value>

Without <value> and --ignore-value the value is read from standard input:

$ put <key> < file
`,
    flags: putFlags,
    load: kv((code) => code.put),
  },
  {
    name: 'del',
    synopsis: '[options] <key> [range_end]',
    summary: 'Delete a key or the keys in [key, range_end).',
    flags: delFlags,
    load: kv((code) => code.del),
  },
  {
    name: 'txn',
    synopsis: '[options]',
    summary: 'Run a transaction read from standard input.',
    description: `
The input has three sections: comparisons, requests to run if all comparisons succeed, and requests to run
otherwise. Write one item per line, and end each section with an empty line:

mod("key1") > "0"

put key1 "overwrote-key1"

put key1 "created-key1"
put key2 "some extra key"

Comparisons: mod, create, version, value, lease (in hexadecimal) with =, !=, < or >. Requests: get, put, del.
`,
    flags: [{ name: 'interactive', short: 'i', kind: 'bool', usage: 'Prompt for each section.' }],
    load: async () => (await import('./commands/txn.ts')).txn,
  },
  {
    name: 'compaction',
    synopsis: '[options] <revision>',
    summary: 'Discard the history before a revision.',
    flags: [flag('physical', 'bool', 'Wait until the old revisions are removed from the database.')],
    load: kv((code) => code.compaction),
  },
  {
    name: 'watch',
    synopsis: '[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
    summary: 'Watch a key or a range of keys for changes.',
    flags: watchFlags,
    load: async () => (await import('./commands/watch.ts')).watch,
  },
];

const leaseCommand: Command = {
  name: 'lease',
  synopsis: '<subcommand>',
  summary: 'Manage leases.',
  commands: [
    {
      name: 'grant',
      synopsis: '<ttl>',
      summary: 'Create a lease with a TTL in seconds.',
      load: lease((code) => code.leaseGrant),
    },
    {
      name: 'revoke',
      synopsis: '<leaseID>',
      summary: 'Revoke a lease and delete its keys.',
      load: lease((code) => code.leaseRevoke),
    },
    {
      name: 'timetolive',
      synopsis: '<leaseID> [options]',
      summary: 'Show the remaining TTL of a lease.',
      flags: [flag('keys', 'bool', 'Also list the keys attached to the lease.')],
      load: lease((code) => code.leaseTimeToLive),
    },
    { name: 'list', summary: 'List all leases.', load: lease((code) => code.leaseList) },
    {
      name: 'keep-alive',
      synopsis: '[options] <leaseID>',
      summary: 'Renew a lease until interrupted.',
      flags: [flag('once', 'bool', 'Renew once and exit.')],
      load: lease((code) => code.leaseKeepAlive),
    },
  ],
};

const endpointCommand: Command = {
  name: 'endpoint',
  synopsis: '<subcommand>',
  summary: 'Inspect endpoints.',
  sharedFlags: [clusterFlag],
  commands: [
    {
      name: 'health',
      summary: 'Check the health of each endpoint.',
      load: endpoint((code) => code.endpointHealth),
    },
    {
      name: 'status',
      summary: 'Show the status of each endpoint.',
      description: `
The simple format prints one line per endpoint:
endpoint, ID, version, db size, is leader, is learner, raft term, raft index, raft applied index, errors.
`,
      load: endpoint((code) => code.endpointStatus),
    },
    {
      name: 'hashkv',
      summary: 'Show the hash of the key history of each endpoint.',
      flags: [flag('rev', 'int', 'Hash up to this revision; 0 means the latest.')],
      load: endpoint((code) => code.endpointHashKv),
    },
  ],
};

const memberCommand: Command = {
  name: 'member',
  synopsis: '<subcommand>',
  summary: 'Manage cluster members.',
  commands: [
    {
      name: 'add',
      synopsis: '<memberName> [options]',
      summary: 'Add a member.',
      flags: [peerUrlsFlag, flag('learner', 'bool', 'Add the member as a non-voting learner.')],
      load: member((code) => code.memberAdd),
    },
    {
      name: 'remove',
      synopsis: '<memberID>',
      summary: 'Remove a member.',
      load: member((code) => code.memberRemove),
    },
    {
      name: 'update',
      synopsis: '<memberID> [options]',
      summary: 'Change the peer URLs of a member.',
      flags: [peerUrlsFlag],
      load: member((code) => code.memberUpdate),
    },
    {
      name: 'list',
      summary: 'List all members.',
      description: `
The simple format prints one line per member: ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.
`,
      flags: [flag('consistency', 'string', 'Read consistency: l (linearizable) or s (serializable).', 'l')],
      load: member((code) => code.memberList),
    },
    {
      name: 'promote',
      synopsis: '<memberID>',
      summary: 'Promote a learner to a voting member.',
      load: member((code) => code.memberPromote),
    },
  ],
};

const maintenanceCommands: readonly Command[] = [
  {
    name: 'alarm',
    synopsis: '<subcommand>',
    summary: 'Manage alarms.',
    commands: [
      { name: 'disarm', summary: 'Clear all alarms.', load: maintenance((code) => code.alarmDisarm) },
      { name: 'list', summary: 'List all alarms.', load: maintenance((code) => code.alarmList) },
    ],
  },
  {
    name: 'defrag',
    summary: 'Defragment the database of each endpoint.',
    sharedFlags: [clusterFlag],
    load: endpoint((code) => code.defrag),
  },
  {
    name: 'move-leader',
    synopsis: '<transferee-member-id>',
    summary: 'Transfer leadership to another member.',
    load: maintenance((code) => code.moveLeader),
  },
  {
    name: 'snapshot',
    synopsis: '<subcommand>',
    summary: 'Save, inspect and restore snapshots.',
    commands: [
      {
        name: 'save',
        synopsis: '<filename>',
        summary: "Save a snapshot of a member's database to a file.",
        description: 'The file holds the v3 data and, from a Quorate member, the v2 keys and users.',
        flags: [
          {
            name: 'v2-user',
            kind: 'string',
            usage: 'name[:password] of a v2 user with the root role, if v2 authentication is enabled',
          },
        ],
        load: async () => (await import('./commands/snapshot.ts')).snapshotSave,
      },
      {
        name: 'status',
        synopsis: '<filename>',
        summary: 'Verify a snapshot and print its hash, revision and size.',
        description: 'With --write-out=simple: hash, revision, total keys, total size.',
        load: async () => (await import('./commands/snapshot-file.ts')).snapshotStatus,
      },
      {
        name: 'restore',
        synopsis: '<filename> [options]',
        summary: 'Restore a snapshot into a new data directory.',
        flags: restoreFlags,
        load: async () => (await import('./commands/snapshot-file.ts')).snapshotRestore,
      },
    ],
  },
  {
    name: 'downgrade',
    synopsis: '<subcommand>',
    summary: 'Downgrade the cluster by one minor version.',
    commands: [
      {
        name: 'validate',
        synopsis: '<TARGET_VERSION>',
        summary: 'Check whether the cluster can be downgraded.',
        load: maintenance((code) => code.downgradeValidate),
      },
      {
        name: 'enable',
        synopsis: '<TARGET_VERSION>',
        summary: 'Start a downgrade.',
        load: maintenance((code) => code.downgradeEnable),
      },
      {
        name: 'cancel',
        summary: 'Cancel a downgrade in progress.',
        load: maintenance((code) => code.downgradeCancel),
      },
    ],
  },
  {
    name: 'make-mirror',
    synopsis: '[options] <destination>',
    summary: 'Mirror keys to another cluster continuously.',
    flags: [
      flag('prefix', 'string', 'Mirror only keys with this prefix.'),
      flag('rev', 'int', 'Skip the initial copy and mirror changes from this revision.'),
      flag('dest-prefix', 'string', 'Prefix that replaces --prefix in the destination.'),
      flag('no-dest-prefix', 'bool', 'Remove --prefix from the keys in the destination.'),
      flag('max-txn-ops', 'int', 'Maximum number of operations per transaction.', String(MIRROR_TXN_OPS)),
      flag('dest-cert', 'string', 'Client certificate file for the destination.'),
      flag('dest-key', 'string', 'Private key file for --dest-cert.'),
      flag('dest-cacert', 'string', "CA bundle that verifies the destination's certificates."),
      flag(
        'dest-insecure-transport',
        'bool',
        'Connect to the destination without TLS unless certificates are given.',
        'true',
      ),
      flag(
        'dest-user',
        'string',
        'User for the destination, as name[:password]; prompts for a missing password.',
      ),
      flag('dest-password', 'string', 'Password for the destination.'),
    ],
    load: async () => (await import('./commands/mirror.ts')).makeMirror,
  },
];

const checkFlags = (name: string): readonly FlagDefinition[] => [
  flag('load', 'string', 'Workload size: s, m, l or xl.', 's'),
  flag('prefix', 'string', 'prefix of the keys that are written', `/etcdctl-check-${name}/`),
  flag('auto-compact', 'bool', 'Compact after the check.'),
  flag('auto-defrag', 'bool', 'Defragment after the check.'),
];

const checkCommand: Command = {
  name: 'check',
  synopsis: '<subcommand>',
  summary: 'Check the performance and capacity of a cluster.',
  commands: [
    {
      name: 'perf',
      synopsis: '[options]',
      summary: 'Measure write throughput and latency for one minute.',
      flags: checkFlags('perf'),
      load: async () => (await import('./commands/check.ts')).checkPerf,
    },
    {
      name: 'datascale',
      synopsis: '[options]',
      summary: "Measure a member's memory usage for a workload.",
      flags: checkFlags('datascale'),
      load: async () => (await import('./commands/check.ts')).checkDatascale,
    },
  ],
};

const concurrencyCommands: readonly Command[] = [
  {
    name: 'lock',
    synopsis: '<lockname> [exec-command arg1 arg2 ...]',
    summary: 'Hold a lock until interrupted, or while a command runs.',
    flags: [flag('ttl', 'int', "TTL of the lock's lease, in seconds.", String(LOCK_TTL_SECONDS))],
    load: async () => (await import('./commands/lock.ts')).lock,
  },
  {
    name: 'elect',
    synopsis: '<election-name> [proposal]',
    summary: 'Campaign in a leader election, or observe one.',
    flags: [{ name: 'listen', short: 'l', kind: 'bool', usage: 'Observe the election without campaigning.' }],
    load: async () => (await import('./commands/lock.ts')).elect,
  },
];

const interactiveFlag = flag(
  'interactive',
  'bool',
  'Prompt for the password; if false, read it from standard input.',
  'true',
);

const authCommands: readonly Command[] = [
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
          flag('new-user-password', 'string', 'Password of the new user.'),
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
      { name: 'list', summary: 'List all roles.', load: role((code) => code.roleList) },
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

/** etcdctl for the v3 API. */
export const etcdctl: Command = {
  name: 'etcdctl',
  synopsis: '<command>',
  summary: 'Command-line client for Quorate and etcd.',
  description: `
These commands of the v2 API also work, unless ETCDCTL_API=3 is set:
${V2_ONLY_COMMANDS.join(', ')}.

The v2 and v3 key spaces are separate: 'get' does not see a key that 'set' wrote.
Set ETCDCTL_API=2 to run get, watch, member, user, role and auth as v2 commands too.
`,
  sharedFlags: globalFlags,
  commands: [
    ...keyCommands,
    leaseCommand,
    endpointCommand,
    memberCommand,
    ...maintenanceCommands,
    checkCommand,
    ...concurrencyCommands,
    ...authCommands,
    ...toolCommands,
    completionCommand('etcdctl', () => etcdctl),
    {
      name: 'options',
      summary: 'List the global flags.',
      load: async () => (await import('./commands/help.ts')).options,
    },
    {
      name: 'help',
      synopsis: '[command]',
      summary: 'Show help for a command.',
      load: async () => (await import('./commands/help.ts')).help,
    },
    {
      name: 'version',
      summary: 'Print the version.',
      load: async () => (await import('./commands/version.ts')).version,
    },
  ],
};
