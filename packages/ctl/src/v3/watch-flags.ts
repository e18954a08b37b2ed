/** Flags of watch, on the command line and in interactive lines alike. */
import type { FlagDefinition } from '../cli/flag-set.ts';
import { decodeFlag } from './key-flags.ts';

export const watchFlags: readonly FlagDefinition[] = [
  {
    name: 'interactive',
    short: 'i',
    kind: 'bool',
    usage: 'Read watch commands from standard input, one per line.',
  },
  { name: 'prefix', kind: 'bool', usage: 'Watch all keys with this prefix.' },
  { name: 'rev', kind: 'int', usage: 'Start at this revision; 0 watches only new changes.' },
  { name: 'prev-kv', kind: 'bool', usage: 'Also print the previous key-value pair.' },
  { name: 'progress-notify', kind: 'bool', usage: 'Request periodic progress notifications.' },
  decodeFlag,
];
