/** All commands of etcdutl with their flags. */

import { archiveCommand } from '../archive/commands.ts';
import { identityFlag, spanFlag } from '../archive/flags.ts';
import type { Command } from '../cli/command.ts';
import { completionCommand } from '../cli/completion-command.ts';
import { type FlagDefinition, flag } from '../cli/flag-set.ts';
import { restoreFlags } from './restore-flags.ts';

const dataDirFlags = [
  flag('data-dir', 'string', 'Data directory of a stopped member.'),
  flag('wal-dir', 'string', 'WAL directory, if it is outside the data directory.'),
];

export const dumpLogsFlags: readonly FlagDefinition[] = [
  flag('data-dir', 'string', 'Data directory, in place of the argument.'),
  flag('wal-dir', 'string', 'WAL directory, if it is outside the data directory.'),
  flag('start-snap', 'string', 'Start after the snapshot with this file name.'),
  flag('start-index', 'int', 'First index to print.'),
  flag('end-index', 'int', 'Stop before this index; 0 prints to the end.'),
  flag('entry-type', 'list', 'Comma-separated entry types to print.', 'Normal,ConfigChange'),
  flag(
    'stream-decoder',
    'string',
    'Program that reads each entry as a line of hex and prints a line "status|text".',
  ),
  flag('raw', 'bool', 'Print every WAL record, including overwritten entries. Credentials are not removed.'),
];

const snapshotCommands: readonly Command[] = [
  {
    name: 'status',
    synopsis: '<filename>',
    summary: 'Verify a snapshot and print its hash, revision and size.',
    description:
      'Prints hash, revision, total keys, total size, storage version, and the numbers of v2 keys and users if there are any.',
    load: async () => (await import('./snapshot-status.ts')).snapshotStatus,
  },
  {
    name: 'restore',
    synopsis: '<filename> --data-dir <directory> [options]',
    summary: 'Restore a snapshot into a new data directory.',
    flags: restoreFlags,
    load: async () => (await import('./snapshot-restore.ts')).snapshotRestore,
  },
];

export const etcdutl: Command = {
  name: 'etcdutl',
  summary: 'Offline tool for snapshots and data directories.',
  sharedFlags: [
    flag(
      'timeout',
      'duration',
      'If given, wait this long for a locked data directory; 0 waits indefinitely.',
    ),
    {
      name: 'write-out',
      short: 'w',
      kind: 'string',
      defaultText: 'simple',
      usage: 'Output format: fields, json, simple or table.',
    },
  ],
  commands: [
    {
      name: 'snapshot',
      preferred: true,
      summary: 'Inspect and restore snapshots.',
      commands: snapshotCommands,
    },
    archiveCommand,
    {
      name: 'recover',
      synopsis: '--data-dir <directory>... [--yes]',
      summary: 'Repair a damaged member, or make the survivor of a lost quorum a cluster of one.',
      description: `
Shows what each survivor holds, chooses the most up-to-date, and asks. That member keeps every entry of its log and
begins a new history; a copy of its files stays in its data directory. Running it again changes nothing, or finishes
an interrupted run.

A damaged member is rebuilt from its WAL and the best base: the start of the log, --archive-url, --backup, or
the store's readable pages. The command says whether the result is complete, and keeps the damaged files. If the
member is one of several, it also becomes a cluster of one, so do that only if every member is damaged.
`,
      flags: [
        flag('data-dir', 'repeated', 'Data directory of a stopped member. Repeat it to compare several.'),
        flag('wal-dir', 'repeated', 'WAL directory for each --data-dir, if they are outside.'),
        flag(
          'bump-revision',
          'int',
          'Increase the revision by this amount and mark it compacted.',
          '1000000000',
        ),
        flag('backup', 'string', 'Snapshot file of the damaged member.'),
        flag('archive-url', 'string', 'Archive of the damaged member.'),
        identityFlag,
        spanFlag,
        flag(
          'accept-data-loss',
          'bool',
          'Repair even if the result is incomplete, or other members may have more.',
        ),
        flag('yes', 'bool', 'Do not ask, even before removing the other members.'),
      ],
      load: async () => (await import('./recover.ts')).recover,
    },
    {
      name: 'record',
      synopsis: '--data-dir <directory> [--clear <field>] [--reset]',
      summary: "Print a member's record as JSON, or clear one of its fields.",
      description: `
The record holds what a member remembers beside its WAL and its store, such as its history or a refusal to start.
Change it only when a message or a guide says so. The member must be stopped for a change.
`,
      flags: [
        flag('data-dir', 'string', 'Data directory of the member.'),
        flag('clear', 'list', 'Field to clear: refusal, forced, home or catchUp.'),
        flag('reset', 'bool', 'Replace a damaged record with a new one. The WAL and the store are kept.'),
      ],
      load: async () => (await import('./record.ts')).record,
    },
    {
      name: 'hashkv',
      synopsis: '<filename>',
      summary: 'Print the hash of the key history in a snapshot or store file.',
      flags: [flag('rev', 'int', 'Hash up to this revision; 0 means the latest.')],
      load: async () => (await import('./hashkv.ts')).hashKv,
    },
    {
      name: 'defrag',
      preferred: true,
      synopsis: '--data-dir <directory>',
      summary: 'Defragment the database of a stopped member.',
      flags: dataDirFlags,
      load: async () => (await import('./defrag.ts')).defrag,
    },
    {
      name: 'verify',
      synopsis: '--data-dir <directory>',
      summary: 'Verify the store, WAL and snapshots of a stopped member.',
      flags: dataDirFlags,
      load: async () => (await import('./verify.ts')).verify,
    },
    {
      name: 'convert',
      synopsis: '--data-dir <directory> [--store-format <number>]',
      summary: 'Rewrite the store of a stopped member in the current format.',
      flags: [...dataDirFlags, flag('store-format', 'int', 'Format to write.', '3')],
      load: async () => (await import('./convert.ts')).convert,
    },
    {
      name: 'export',
      synopsis: '--data-dir <directory> <filename>',
      summary: 'Export the database of a stopped member as a snapshot.',
      description: `
Go etcd's tools can restore the file. After a crash, the latest writes may exist only in the WAL; start and stop
the member once before exporting. The snapshot contains v3 data only;
\`ETCDCTL_API=2 etcdctl backup --with-v3\` also backs up v2 keys.
`,
      flags: [
        ...dataDirFlags,
        flag(
          'skip-log-check',
          'bool',
          'Export even if the database lacks committed writes or the WAL is damaged.',
        ),
      ],
      load: async () => (await import('./export.ts')).exportStore,
    },
    {
      name: 'switch-back',
      synopsis: '--data-dir <directory> --target-version <X.Y>',
      summary: 'Convert the data directory of a stopped member for Go etcd.',
      description: `
Go etcd then starts on the directory as the same member, also if Quorate had crashed. A copy of the earlier files stays
in the data directory. If that version of Go etcd cannot hold the data or run in the cluster, nothing is changed.
Running it again changes nothing, or finishes an interrupted run.
`,
      flags: [...dataDirFlags, flag('target-version', 'string', 'Version of Go etcd: 3.4, 3.5, 3.6 or 3.7.')],
      load: async () => (await import('./switch-back.ts')).switchBack,
    },
    {
      name: 'dump-logs',
      synopsis: '<data-dir>',
      summary: "Print the term, index, type and request of each entry in a member's WAL.",
      description: `
Starts after the newest snapshot by default. The member may be running, and may be a Go etcd member.
Entry types: ConfigChange, Normal, Request (v2), InternalRaftRequest (v3), IRRRange, IRRPut, IRRDeleteRange,
IRRTxn, IRRCompaction, IRRLeaseGrant, IRRLeaseRevoke, IRRLeaseCheckpoint.
`,
      flags: dumpLogsFlags,
      load: async () => (await import('./dump-logs.ts')).dumpLogs,
    },
    {
      name: 'migrate',
      synopsis: '--data-dir <directory> --target-version <X.Y>',
      summary: 'Set the storage version of a stopped member.',
      description: `
Go etcd checks this version in the member's snapshots and exports. Keys and the WAL do not change.
To lower the version of a running cluster, use 'etcdctl downgrade'.
`,
      flags: [
        ...dataDirFlags,
        flag('target-version', 'string', 'Storage version to set: 3.5 or later.'),
        flag('force', 'bool', 'Accept a version that is newer than this release.'),
      ],
      load: async () => (await import('./migrate.ts')).migrate,
    },
    {
      name: 'certs',
      synopsis:
        '--dir <directory> [--member <name>=<host>[,<host>...]]... [--client <name>]... [--proxy <name>]...',
      summary: 'Issue or renew TLS certificates for members and clients.',
      description: `
The first run creates a CA, which is never replaced. Running members pick up renewed files.
Without names, every certificate in the directory is renewed.
`,
      flags: [
        flag('dir', 'string', 'Directory of ca.crt, ca.key, and NAME.crt and NAME.key for each name.'),
        flag('member', 'repeated', 'A member, and the names and addresses at which it is reached.'),
        flag('client', 'list', 'A client. With authentication enabled, this is its user name.'),
        flag(
          'proxy',
          'list',
          'A gRPC proxy, or a client that logs in with a password. Its certificate names no user.',
        ),
        flag('days', 'int', 'Validity of the certificates.', '365'),
      ],
      load: async () => (await import('./certs.ts')).certs,
    },
    completionCommand('etcdutl', () => etcdutl),
    {
      name: 'version',
      preferred: true,
      summary: 'Print the version.',
      load: async () => (await import('./version.ts')).version,
    },
  ],
};
