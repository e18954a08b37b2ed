/** Commands that edit a whole prefix. */
import { identityFlag, spanFlag, timeFlag } from '../../archive/flags.ts';
import type { Command } from '../../cli/command.ts';
import { flag } from '../../cli/flag-set.ts';

const writeFlags = [
  flag('dry-run', 'bool', 'Show the changes without writing them.'),
  { name: 'yes', short: 'y', kind: 'bool', usage: 'Write without asking.' },
  flag(
    'batches',
    'bool',
    'Accept a change that needs several transactions. Run the command again to resume.',
  ),
  flag(
    'max-txn-ops',
    'int',
    "Maximum operations per transaction; at most the members' --max-txn-ops.",
    '128',
  ),
] as const;

export const editCommands: readonly Command[] = [
  {
    name: 'export',
    synopsis: '[options] <prefix>',
    summary: 'Print the keys under a prefix as YAML, or with -w json as JSON.',
    description: "Keys with a lease are left out. 'etcdctl apply' reads the output.",
    flags: [flag('rev', 'int', 'Revision to read; 0 means the latest.')],
    load: async () => (await import('../commands/edits.ts')).exportKeys,
  },
  {
    name: 'apply',
    synopsis: '[options] <file>',
    summary: 'Show how a file of keys differs from the cluster, and write the difference.',
    description: "The file has the format of 'etcdctl export'; - is standard input.",
    flags: [
      flag('prune', 'bool', "Delete the keys under the file's prefix that it lacks, except leased ones."),
      ...writeFlags,
    ],
    load: async () => (await import('../commands/edits.ts')).applyFile,
  },
  {
    name: 'undo',
    synopsis: '[options] <prefix>',
    summary: 'Revert a mistaken change to the keys under a prefix.',
    description: `
Without --rev or --time, lists the largest recent changes and the latest delete, each with the --rev that undoes it.
--rev undoes the first change after that revision. Keys that changed later are listed and kept.
--time takes the keys back to that time. If several changes followed, it lists them and changes nothing, unless
--overwrite or --until says what to revert. Leased keys are always left alone.
`,
    flags: [
      flag('rev', 'int', 'Last revision before the mistake.'),
      timeFlag,
      flag('archive-url', 'string', 'Read the past from this archive. --time requires it.'),
      identityFlag,
      spanFlag,
      flag('until', 'int', 'Last revision of the mistake. By default it is the first change after --rev.'),
      flag('match', 'string', 'Consider only the keys that match this regular expression.'),
      flag('overwrite', 'bool', 'Also revert the keys that changed after the mistake.'),
      ...writeFlags,
    ],
    load: async () => (await import('../commands/undo.ts')).undo,
  },
];
