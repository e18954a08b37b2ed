/** All v2 commands with their flags. */
import type { V2Context } from './context.ts';
import type { GoFlag } from './go-flags.ts';

export interface V2Command {
  readonly name: string;
  /** Arguments in the usage line. */
  readonly synopsis?: string;
  readonly summary: string;
  readonly description?: string;
  readonly flags?: readonly GoFlag[];
  readonly commands?: readonly V2Command[];
  readonly load?: () => Promise<(context: V2Context) => Promise<void>>;
}

const bool = (names: GoFlag['names'], usage: string): GoFlag => ({ names, kind: 'bool', usage });
const text = (names: GoFlag['names'], usage: string): GoFlag => ({ names, kind: 'string', usage });
const int = (name: string, usage: string): GoFlag => ({ names: [name], kind: 'int', usage });

/** Flags before the command. */
export const globalFlags: readonly GoFlag[] = [
  bool(['debug'], 'Print each request as a cURL command.'),
  bool(['no-sync'], "Use the given endpoints instead of the members' advertised URLs."),
  {
    names: ['output', 'o'],
    kind: 'string',
    defaultText: 'simple',
    usage: 'Output format: simple, extended or json.',
  },
  text(['discovery-srv', 'D'], 'Domain whose SRV records list the endpoints.'),
  bool(['insecure-discovery'], 'Accept SRV records of endpoints without TLS.'),
  text(['peers', 'C'], 'Deprecated alias of --endpoints.'),
  text(['endpoint'], 'Deprecated alias of --endpoints.'),
  text(['endpoints'], 'Comma-separated client URLs (default: http://127.0.0.1:2379,http://127.0.0.1:4001).'),
  text(['cert-file'], 'Client certificate file.'),
  text(['key-file'], 'Private key file of the client certificate.'),
  text(['ca-file'], 'CA bundle that verifies server certificates.'),
  text(['username', 'u'], 'User, as name[:password]; prompts for a missing password.'),
  {
    names: ['timeout'],
    kind: 'duration',
    defaultText: '2s',
    usage: 'Timeout for the response headers of each request.',
  },
  {
    names: ['total-timeout'],
    kind: 'duration',
    defaultText: '5s',
    usage: 'Timeout for the whole command, except watches.',
  },
  bool(['version', 'v'], 'Print the version.'),
];

type Keys = typeof import('./keys-commands.ts');
type Cluster = typeof import('./cluster-commands.ts');
type Auth = typeof import('./auth-commands.ts');
type Run = (context: V2Context) => Promise<void>;

const keys = (pick: (code: Keys) => Run) => async (): Promise<Run> =>
  pick(await import('./keys-commands.ts'));
const cluster = (pick: (code: Cluster) => Run) => async (): Promise<Run> =>
  pick(await import('./cluster-commands.ts'));
const auth = (pick: (code: Auth) => Run) => async (): Promise<Run> =>
  pick(await import('./auth-commands.ts'));

const ttlFlag = int('ttl', 'TTL in seconds.');
const sortFlag = bool(['sort'], 'Sort the results by key.');
const quorumFlag = bool(['quorum', 'q'], 'Use a linearizable (quorum) read.');
const recursiveFlag = bool(['recursive', 'r'], 'Include all keys in the directory and its subdirectories.');
const afterIndexFlag = int('after-index', 'Watch for changes after this index.');
const rolesFlag: GoFlag = { names: ['roles'], kind: 'list', usage: 'Comma-separated role names.' };
const permissionFlags: readonly GoFlag[] = [
  text(['path'], 'Key path; a trailing * matches every key with that prefix.'),
  bool(['read'], 'Read access.'),
  bool(['write'], 'Write access.'),
  bool(['readwrite', 'rw'], 'Read and write access.'),
];

const keyCommands: readonly V2Command[] = [
  {
    name: 'mk',
    synopsis: '<key> <value>',
    summary: 'Create a key; fail if it exists.',
    flags: [bool(['in-order'], 'Create a sequentially numbered key in the directory <key>.'), ttlFlag],
    load: keys((code) => code.mk),
  },
  {
    name: 'mkdir',
    synopsis: '<key>',
    summary: 'Create a directory; fail if it exists.',
    flags: [ttlFlag],
    load: keys((code) => code.mkdir),
  },
  {
    name: 'rm',
    synopsis: '<key>',
    summary: 'Delete a key or directory.',
    flags: [
      bool(['dir'], 'Remove a key or an empty directory.'),
      bool(['recursive', 'r'], 'Remove a directory and its contents.'),
      text(['with-value'], 'Require this current value.'),
      int('with-index', 'Require this modified index.'),
    ],
    load: keys((code) => code.rm),
  },
  {
    name: 'rmdir',
    synopsis: '<key>',
    summary: 'Remove a key or an empty directory.',
    load: keys((code) => code.rmdir),
  },
  {
    name: 'get',
    synopsis: '<key>',
    summary: 'Print the value of a key.',
    flags: [sortFlag, quorumFlag],
    load: keys((code) => code.get),
  },
  {
    name: 'ls',
    synopsis: '[key]',
    summary: 'List a directory.',
    flags: [sortFlag, recursiveFlag, bool(['p'], 'Print a slash after directories.'), quorumFlag],
    load: keys((code) => code.ls),
  },
  {
    name: 'set',
    synopsis: '<key> <value>',
    summary: 'Write a value to a key.',
    description: "If <value> starts with '-', put '--' before it: set -- <key> <value>",
    flags: [
      ttlFlag,
      text(['swap-with-value'], 'Require this current value.'),
      int('swap-with-index', 'Require this modified index.'),
    ],
    load: keys((code) => code.set),
  },
  {
    name: 'setdir',
    synopsis: '<key>',
    summary: 'Create a directory, replacing a key of that name.',
    flags: [ttlFlag],
    load: keys((code) => code.setdir),
  },
  {
    name: 'update',
    synopsis: '<key> <value>',
    summary: 'Update the value of an existing key.',
    flags: [ttlFlag],
    load: keys((code) => code.update),
  },
  {
    name: 'updatedir',
    synopsis: '<key>',
    summary: 'Update the TTL of an existing directory.',
    flags: [ttlFlag],
    load: keys((code) => code.updatedir),
  },
  {
    name: 'watch',
    synopsis: '<key>',
    summary: 'Wait for a key to change.',
    flags: [bool(['forever', 'f'], 'Keep watching until interrupted.'), afterIndexFlag, recursiveFlag],
    load: keys((code) => code.watch),
  },
  {
    name: 'exec-watch',
    synopsis: '<key> <command> [args...]',
    summary: 'Run a command whenever a key changes.',
    flags: [afterIndexFlag, recursiveFlag],
    load: keys((code) => code.execWatch),
  },
];

const memberCommand: V2Command = {
  name: 'member',
  summary: 'Manage cluster members.',
  commands: [
    { name: 'list', summary: 'List the members.', load: cluster((code) => code.memberList) },
    {
      name: 'add',
      synopsis: '<name> <peerURL>',
      summary: 'Add a member.',
      load: cluster((code) => code.memberAdd),
    },
    {
      name: 'remove',
      synopsis: '<memberID>',
      summary: 'Remove a member.',
      load: cluster((code) => code.memberRemove),
    },
    {
      name: 'update',
      synopsis: '<memberID> <peerURLs>',
      summary: 'Change the peer URLs of a member.',
      load: cluster((code) => code.memberUpdate),
    },
  ],
};

const userCommand: V2Command = {
  name: 'user',
  summary: 'Manage users.',
  commands: [
    { name: 'add', synopsis: '<user>', summary: 'Add a user.', load: auth((code) => code.userAdd) },
    {
      name: 'get',
      synopsis: '<user>',
      summary: 'Show the roles of a user.',
      load: auth((code) => code.userGet),
    },
    { name: 'list', summary: 'List all users.', load: auth((code) => code.userList) },
    { name: 'remove', synopsis: '<user>', summary: 'Remove a user.', load: auth((code) => code.userRemove) },
    {
      name: 'grant',
      synopsis: '<user>',
      summary: 'Grant roles to a user.',
      flags: [rolesFlag],
      load: auth((code) => code.userGrant),
    },
    {
      name: 'revoke',
      synopsis: '<user>',
      summary: 'Revoke roles from a user.',
      flags: [rolesFlag],
      load: auth((code) => code.userRevoke),
    },
    {
      name: 'passwd',
      synopsis: '<user>',
      summary: 'Change the password of a user.',
      load: auth((code) => code.userPasswd),
    },
  ],
};

const roleCommand: V2Command = {
  name: 'role',
  summary: 'Manage roles.',
  commands: [
    { name: 'add', synopsis: '<role>', summary: 'Add a role.', load: auth((code) => code.roleAdd) },
    {
      name: 'get',
      synopsis: '<role>',
      summary: 'Show the permissions of a role.',
      load: auth((code) => code.roleGet),
    },
    { name: 'list', summary: 'Print the name of every role.', load: auth((code) => code.roleList) },
    { name: 'remove', synopsis: '<role>', summary: 'Remove a role.', load: auth((code) => code.roleRemove) },
    {
      name: 'grant',
      synopsis: '<role>',
      summary: 'Grant a role access to a path.',
      flags: permissionFlags,
      load: auth((code) => code.roleGrant),
    },
    {
      name: 'revoke',
      synopsis: '<role>',
      summary: "Revoke a role's access to a path.",
      flags: permissionFlags,
      load: auth((code) => code.roleRevoke),
    },
  ],
};

const authCommand: V2Command = {
  name: 'auth',
  summary: 'Manage authentication.',
  commands: [
    { name: 'enable', summary: 'Enable authentication.', load: auth((code) => code.authEnable) },
    { name: 'disable', summary: 'Disable authentication.', load: auth((code) => code.authDisable) },
  ],
};

/** etcdctl for the v2 API. */
export const etcdctlV2: V2Command = {
  name: 'etcdctl',
  summary: 'Command-line client for the v2 API of Quorate and etcd.',
  flags: globalFlags,
  commands: [
    {
      name: 'backup',
      summary: "Back up a member's data directory.",
      description: 'To restore, start a member on the backup with --force-new-cluster.',
      flags: [
        text(['data-dir'], 'Data directory of the member.'),
        text(['wal-dir'], 'WAL directory, if it is outside the data directory.'),
        text(['backup-dir'], 'Backup directory to create.'),
        text(['backup-wal-dir'], 'WAL directory of the backup, if outside --backup-dir.'),
        bool(['with-v3'], 'Include v3 data; the member must be stopped.'),
      ],
      load: async () => (await import('./backup.ts')).backup,
    },
    {
      name: 'cluster-health',
      summary: 'Check the health of every member.',
      flags: [bool(['forever', 'f'], 'Check every ten seconds until interrupted.')],
      load: cluster((code) => code.clusterHealth),
    },
    {
      name: 'import',
      summary: 'Import the v2 keys of an old snapshot into a running cluster.',
      description:
        'Existing keys are overwritten. TTLs below 5 minutes, including expired ones, become 5 minutes.',
      flags: [
        text(['snap'], "An etcd 0.4 snapshot (.ss or JSON), or a .snap file from a member's data directory."),
        { ...int('c', 'Number of concurrent requests.'), defaultText: '10' },
        { names: ['hidden'], kind: 'list', usage: 'Has no effect: hidden keys are always imported.' },
      ],
      load: async () => (await import('./import.ts')).importSnapshot,
    },
    ...keyCommands,
    memberCommand,
    userCommand,
    roleCommand,
    authCommand,
  ],
};
