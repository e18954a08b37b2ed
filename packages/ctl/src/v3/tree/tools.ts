/** Commands that etcd's etcdctl does not have. */

import type { Command } from '../../cli/command.ts';
import { secretFlag } from '../../cli/flag-set.ts';
import { editCommands } from './edits.ts';
export const toolCommands: readonly Command[] = [
  ...editCommands,
  {
    name: 'doctor',
    synopsis: '[options]',
    summary: 'Check the cluster, and say what to do about each problem.',
    description: `
Examines all members, as far as it can without a quorum or a login. The exit code is 1 if it finds a problem.
With -w json, it prints the findings for scripts.
`,
    flags: [
      {
        name: 'bundle',
        kind: 'string',
        usage: 'Also write this ZIP file for a bug report. It holds no keys, values or credentials.',
      },
    ],
    load: async () => (await import('../commands/doctor.ts')).doctor,
  },
  {
    name: 'top',
    synopsis: '[options] [--space [prefix]]',
    summary: 'Show which prefixes, users and clients cause the load, or what takes up the space.',
    description: `
Shows the last minute of requests, the slowest ones, the watchers, the leases and who is held back.
It needs the root role, but no quorum.
In a terminal, s changes the order, 1 to 8 show one table, 0 shows all, and q quits.
`,
    flags: [
      { name: 'cluster', kind: 'bool', usage: 'Add up all members of the cluster.' },
      { name: 'once', kind: 'bool', usage: 'Print one report and exit.' },
      {
        name: 'space',
        kind: 'bool',
        usage: 'Print the size of each prefix, history included, and exit. With a prefix, of its children.',
      },
      {
        name: 'sort',
        kind: 'string',
        usage: 'Order of the rows: requests, writes, errors, in, out or scanned.',
        defaultText: 'requests',
      },
      { name: 'limit', kind: 'int', usage: 'Rows of each printed table.', defaultText: '10' },
      { name: 'interval', kind: 'duration', usage: 'Time between reports.', defaultText: '2s' },
      secretFlag(
        'v2-user',
        'v2 user with the root role, as name[:password], if v2 authentication is enabled.',
      ),
    ],
    load: async () => (await import('../commands/top.ts')).top,
  },
  {
    name: 'ui',
    synopsis: '[options]',
    summary: 'Serve the web console on this machine.',
    flags: [{ name: 'port', kind: 'int', usage: 'Port on 127.0.0.1; 0 picks a free one.' }],
    load: async () => (await import('../commands/ui.ts')).ui,
  },
  {
    name: 'kubernetes',
    synopsis: '<subcommand>',
    summary: 'Change a StatefulSet of members without losing the quorum. The Helm chart runs these in pods.',
    commands: [
      {
        name: 'pre-stop',
        synopsis: '[options] <peer-url>',
        summary: 'Wait while stopping the member of this pod would cost the quorum.',
        flags: [{ name: 'log-file', kind: 'string', usage: 'File to which to append the output as well.' }],
        load: async () => (await import('../commands/kubernetes.ts')).preStop,
      },
      {
        name: 'roll',
        synopsis: '<statefulset>',
        summary: 'Keep replacing outdated pods, one at a time and only while the other members are ready.',
        load: async () => (await import('../commands/kubernetes.ts')).roll,
      },
      {
        name: 'shrink',
        synopsis: '[options] <statefulset> <replicas>',
        summary: 'Remove the members whose pods a scale-down will delete. --endpoints names those that stay.',
        flags: [
          { name: 'timeout', kind: 'duration', defaultText: '2m0s', usage: 'Time after which to give up.' },
        ],
        load: async () => (await import('../commands/kubernetes.ts')).shrink,
      },
    ],
  },
  {
    name: 'migrate',
    synopsis: '<subcommand>',
    summary: 'Copy data between the APIs.',
    commands: [
      {
        name: 'v2-to-v3',
        synopsis: '[options] [path...]',
        summary: 'Copy v2 keys to v3 while the cluster runs. Run it again to resume.',
        flags: [
          { name: 'dry-run', kind: 'bool', usage: 'List the changes without writing anything.' },
          { name: 'dest-prefix', kind: 'string', usage: 'Prefix to put before each v2 path.' },
          { name: 'overwrite', kind: 'bool', usage: 'Replace v3 keys that the migration did not write.' },
          { name: 'prune', kind: 'bool', usage: 'Delete earlier copies of keys that no longer exist in v2.' },
          { name: 'finish', kind: 'bool', usage: 'Delete the journal if the final comparison succeeds.' },
          { name: 'v2-endpoints', kind: 'list', usage: 'Read the v2 keys from another cluster.' },
          secretFlag('v2-user', 'User for the v2 API, as name[:password], if it differs from --user.'),
          {
            name: 'max-txn-ops',
            kind: 'int',
            usage: 'Maximum operations per transaction.',
            defaultText: '128',
          },
        ],
        load: async () => (await import('../commands/migrate.ts')).migrateV2ToV3,
      },
    ],
  },
];
