/** All commands of etcdutl with their flags. */
import type { Command } from '../cli/command.ts';
import type { FlagDefinition } from '../cli/flag-set.ts';
import { restoreFlags } from './restore-flags.ts';

const flag = (
  name: string,
  kind: FlagDefinition['kind'],
  usage: string,
  defaultText?: string,
): FlagDefinition => (defaultText === undefined ? { name, kind, usage } : { name, kind, usage, defaultText });

const dataDirFlags = [
  flag('data-dir', 'string', 'data directory of a member that is not running'),
  flag('wal-dir', 'string', "the member's log, where it is not in the data directory"),
];

const snapshotCommands: readonly Command[] = [
  {
    name: 'status',
    synopsis: '<filename>',
    summary: 'Checks a snapshot file and sums it up',
    description:
      'Prints hash, revision, total keys, total size, storage version, and the numbers of v2 keys and users if there are any.',
    load: async () => (await import('./snapshot-status.ts')).snapshotStatus,
  },
  {
    name: 'restore',
    synopsis: '<filename> --data-dir <directory> [options]',
    summary: 'Makes the data directory of a new member out of a snapshot file',
    flags: restoreFlags,
    load: async () => (await import('./snapshot-restore.ts')).snapshotRestore,
  },
];

export const etcdutl: Command = {
  name: 'etcdutl',
  summary: 'Works on the files of etcd, without a server',
  sharedFlags: [
    {
      name: 'write-out',
      short: 'w',
      kind: 'string',
      defaultText: 'simple',
      usage: 'format of the output: fields, json, simple, table',
    },
  ],
  commands: [
    { name: 'snapshot', summary: 'Snapshot files', commands: snapshotCommands },
    {
      name: 'hashkv',
      synopsis: '<filename>',
      summary:
        'Computes the hash of the key-values of a snapshot file, as `etcdctl endpoint hashkv` does of a member',
      flags: [flag('rev', 'int', 'up to this revision; 0: all')],
      load: async () => (await import('./hashkv.ts')).hashKv,
    },
    {
      name: 'defrag',
      synopsis: '--data-dir <directory>',
      summary: 'Makes the store of a member that is not running as small as its contents',
      flags: dataDirFlags,
      load: async () => (await import('./defrag.ts')).defrag,
    },
    {
      name: 'verify',
      synopsis: '--data-dir <directory>',
      summary: 'Verifies the store, WAL and snapshots of a stopped member',
      flags: dataDirFlags,
      load: async () => (await import('./verify.ts')).verify,
    },
    {
      name: 'convert',
      synopsis: '--data-dir <directory> [--store-format <number>]',
      summary: 'Rewrites the store of a stopped member in another format',
      flags: [...dataDirFlags, flag('store-format', 'int', '1 for Quorate 0.1; 2 has checksums', '2')],
      load: async () => (await import('./convert.ts')).convert,
    },
    {
      name: 'export',
      synopsis: '--data-dir <directory> <filename>',
      summary: 'Writes the store of a member that is not running to a snapshot file',
      description: `
The file is one that etcdctl and etcdutl of Go etcd restore. After a crash the latest writes are in the member's log alone:
then nothing is exported before the member has been started once and stopped. Keys of API 2 are not in the file;
\`ETCDCTL_API=2 etcdctl backup --with-v3\` keeps both.
`,
      flags: [
        ...dataDirFlags,
        flag(
          'skip-log-check',
          'bool',
          'export the store as it is, also when it lacks writes or the log is damaged',
        ),
      ],
      load: async () => (await import('./export.ts')).exportStore,
    },
    {
      name: 'version',
      summary: 'Prints the version',
      load: async () => (await import('./version.ts')).version,
    },
  ],
};
