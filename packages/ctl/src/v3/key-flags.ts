/** Flags of get, put and del, on the command line and in transactions alike. */
import type { FlagDefinition } from '../cli/flag-set.ts';

export const getFlags: readonly FlagDefinition[] = [
  {
    name: 'consistency',
    kind: 'string',
    defaultText: 'l',
    usage: 'Read consistency: l (linearizable) or s (serializable).',
  },
  { name: 'order', kind: 'string', usage: 'Sort order: ASCEND (default) or DESCEND.' },
  { name: 'sort-by', kind: 'string', usage: 'Sort by CREATE, KEY, MODIFY, VALUE or VERSION.' },
  { name: 'limit', kind: 'int', usage: 'Maximum number of results; 0 means no limit.' },
  { name: 'prefix', kind: 'bool', usage: 'Select all keys with this prefix.' },
  { name: 'from-key', kind: 'bool', usage: 'Select all keys from this one on, in byte order.' },
  { name: 'rev', kind: 'int', usage: 'Read at this revision; 0 means the latest.' },
  { name: 'keys-only', kind: 'bool', usage: 'Return keys without their values.' },
  {
    name: 'count-only',
    kind: 'bool',
    usage: 'Return only the number of keys; requires -w fields or -w json.',
  },
  { name: 'print-value-only', kind: 'bool', usage: 'Print values without their keys (simple format only).' },
  { name: 'min-create-rev', kind: 'int', usage: 'Return only keys created at this revision or later.' },
  { name: 'max-create-rev', kind: 'int', usage: 'Return only keys created at this revision or earlier.' },
  { name: 'min-mod-rev', kind: 'int', usage: 'Return only keys last modified at this revision or later.' },
  { name: 'max-mod-rev', kind: 'int', usage: 'Return only keys last modified at this revision or earlier.' },
];

/** A flag of get and watch. It is not available in transactions. */
export const decodeFlag: FlagDefinition = {
  name: 'decode',
  kind: 'bool',
  usage: 'Print Kubernetes objects as YAML, including the data of Secrets (simple format only).',
};

export const putFlags: readonly FlagDefinition[] = [
  {
    name: 'lease',
    kind: 'string',
    defaultText: '0',
    usage: 'Hexadecimal ID of the lease to attach to the key.',
  },
  { name: 'prev-kv', kind: 'bool', usage: 'Return the previous key-value pair.' },
  { name: 'ignore-value', kind: 'bool', usage: 'Keep the current value.' },
  { name: 'ignore-lease', kind: 'bool', usage: 'Keep the current lease.' },
];

export const delFlags: readonly FlagDefinition[] = [
  {
    name: 'range',
    kind: 'bool',
    usage: 'Delete [key, range_end) without the 2-second warning on a terminal.',
  },
  { name: 'prefix', kind: 'bool', usage: 'Select all keys with this prefix.' },
  { name: 'prev-kv', kind: 'bool', usage: 'Return the deleted keys and values.' },
  { name: 'from-key', kind: 'bool', usage: 'Select all keys from this one on, in byte order.' },
];
