/** etcdutl archive and its subcommands. */

import { BUMP_STEP } from '@quorate/recovery';
import type { Command } from '../cli/command.ts';
import { flag } from '../cli/flag-set.ts';
import { restoreFlags } from '../etcdutl/restore-flags.ts';
import { identityFlag, spanFlag, timeFlag } from './flags.ts';

const ownFlags = [
  timeFlag,
  flag('revision', 'int', 'Revision to restore.'),
  flag(
    'output',
    'string',
    'Write a snapshot file, which Go etcd also restores, instead of a data directory.',
  ),
  identityFlag,
  spanFlag,
  flag(
    'bump-revision',
    'int',
    'Increase the revision by this amount; 0 keeps it and its history. The default is multiplied as needed to pass every archived revision.',
    String(BUMP_STEP),
  ),
];

export const archiveCommand: Command = {
  name: 'archive',
  summary: 'Inspect and restore the archive of --archive-url.',
  commands: [
    {
      name: 'list',
      synopsis: '<url>',
      summary: 'Print the times and revisions that can be restored.',
      load: async () => (await import('./list.ts')).listArchive,
    },
    {
      name: 'verify',
      synopsis: '<url>',
      summary: 'Read every object, replay the log and compare the result with each base.',
      flags: [identityFlag, spanFlag],
      load: async () => (await import('./verify.ts')).verifyArchive,
    },
    {
      name: 'restore',
      synopsis: '<url> [--time <time> | --revision <number>] [options]',
      summary: 'Restore a point of the archive, by default the newest, into a new data directory.',
      flags: [
        ...ownFlags,
        ...restoreFlags.filter(
          ({ name }) => !name.startsWith('skip-') && ownFlags.every((own) => own.name !== name),
        ),
      ],
      load: async () => (await import('./restore.ts')).restoreArchive,
    },
  ],
};
