/** The commands for endpoints, members and maintenance. */
import type { Command, Run } from '../../cli/command.ts';
import { type FlagDefinition, flag, secretFlag } from '../../cli/flag-set.ts';
import { restoreFlags } from '../../etcdutl/restore-flags.ts';
import { MIRROR_TXN_OPS } from '../../limits.ts';

const clusterFlag = flag('cluster', 'bool', 'Use the client URLs of all members instead of --endpoints.');
const peerUrlsFlag = flag('peer-urls', 'string', 'Comma-separated peer URLs of the member.');

const endpoint = (pick: (code: typeof import('../commands/endpoint.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/endpoint.ts'));
const member = (pick: (code: typeof import('../commands/member.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/member.ts'));
const maintenance =
  (pick: (code: typeof import('../commands/maintenance.ts')) => Run) => async (): Promise<Run> =>
    pick(await import('../commands/maintenance.ts'));

export const endpointCommand: Command = {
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
endpoint, ID, version, db size, is leader, is learner, raft term, raft index, raft applied index, errors,
storage version, in use, percentage not in use, quota, downgrade target version, downgrade enabled.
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

export const memberCommand: Command = {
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

export const maintenanceCommands: readonly Command[] = [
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
    flags: [
      flag('data-dir', 'string', "Defragment this stopped member instead, as 'etcdutl defrag' does."),
      flag('wal-dir', 'string', 'WAL directory, if it is outside --data-dir.'),
    ],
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
        description:
          'The command fails unless the file has every write that was acknowledged before, in both APIs.',
        flags: [
          flag(
            'consistency',
            'string',
            'l needs a quorum; s rescues what the member has, which may lack writes.',
            'l',
          ),
          secretFlag(
            'v2-user',
            'v2 user with the root role, as name[:password], if v2 authentication is enabled.',
          ),
        ],
        load: async () => (await import('../commands/snapshot.ts')).snapshotSave,
      },
      {
        name: 'status',
        synopsis: '<filename>',
        summary: 'Verify a snapshot and print its hash, revision and size.',
        description: 'With --write-out=simple: hash, revision, total keys, total size.',
        load: async () => (await import('../commands/snapshot-file.ts')).snapshotStatus,
      },
      {
        name: 'restore',
        synopsis: '<filename> [options]',
        summary: 'Restore a snapshot into a new data directory.',
        flags: restoreFlags,
        load: async () => (await import('../commands/snapshot-file.ts')).snapshotRestore,
      },
    ],
  },
  {
    name: 'downgrade',
    preferred: true,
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
      secretFlag(
        'dest-user',
        'User for the destination, as name[:password]; prompts for a missing password.',
      ),
      secretFlag('dest-password', 'Password for the destination.'),
    ],
    load: async () => (await import('../commands/mirror.ts')).makeMirror,
  },
];

const checkFlags = (name: string): readonly FlagDefinition[] => [
  flag('load', 'string', 'Workload size: s, m, l or xl.', 's'),
  flag('prefix', 'string', 'Prefix of the keys that the check writes.', `/etcdctl-check-${name}/`),
  flag('auto-compact', 'bool', 'Compact after the check.'),
  flag('auto-defrag', 'bool', 'Defragment after the check.'),
];

export const checkCommand: Command = {
  name: 'check',
  synopsis: '<subcommand>',
  summary: 'Check the performance and capacity of a cluster.',
  commands: [
    {
      name: 'perf',
      synopsis: '[options]',
      summary: 'Measure write throughput and latency for one minute.',
      flags: checkFlags('perf'),
      load: async () => (await import('../commands/check.ts')).checkPerf,
    },
    {
      name: 'datascale',
      synopsis: '[options]',
      summary: "Measure a member's memory usage for a workload.",
      flags: checkFlags('datascale'),
      load: async () => (await import('../commands/check.ts')).checkDatascale,
    },
  ],
};
