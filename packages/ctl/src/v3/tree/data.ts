/** The commands for keys, leases, locks and elections. */
import type { Command, Run } from '../../cli/command.ts';
import { flag } from '../../cli/flag-set.ts';
import { LOCK_TTL_SECONDS } from '../../limits.ts';
import { decodeFlag, delFlags, getFlags, putFlags } from '../key-flags.ts';
import { watchFlags } from '../watch-flags.ts';

const kv = (pick: (code: typeof import('../commands/kv.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/kv.ts'));
const lease = (pick: (code: typeof import('../commands/lease.ts')) => Run) => async (): Promise<Run> =>
  pick(await import('../commands/lease.ts'));

export const keyCommands: readonly Command[] = [
  {
    name: 'get',
    synopsis: '[options] <key> [range_end]',
    summary: 'Get a key or a range of keys.',
    flags: [
      ...getFlags,
      decodeFlag,
      flag('stream', 'bool', 'Receive the result in chunks (RangeStream, etcd 3.7 and later).'),
    ],
    load: kv((code) => code.get),
  },
  {
    name: 'put',
    synopsis: '[options] <key> <value> (<value> may also come from standard input)',
    summary: 'Write a value to a key.',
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
    preferred: true,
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
    load: async () => (await import('../commands/txn.ts')).txn,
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
    load: async () => (await import('../commands/watch.ts')).watch,
  },
];

export const leaseCommand: Command = {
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

export const concurrencyCommands: readonly Command[] = [
  {
    name: 'lock',
    synopsis: '<lockname> [exec-command arg1 arg2 ...]',
    summary: 'Hold a lock until interrupted, or while a command runs.',
    description: 'If the lock is lost, the command and its children are terminated, and the exit code is 1.',
    flags: [flag('ttl', 'int', "TTL of the lock's lease, in seconds.", String(LOCK_TTL_SECONDS))],
    load: async () => (await import('../commands/lock.ts')).lock,
  },
  {
    name: 'elect',
    synopsis: '<election-name> [proposal]',
    summary: 'Campaign in a leader election, or observe one.',
    flags: [{ name: 'listen', short: 'l', kind: 'bool', usage: 'Observe the election without campaigning.' }],
    load: async () => (await import('../commands/lock.ts')).elect,
  },
];
