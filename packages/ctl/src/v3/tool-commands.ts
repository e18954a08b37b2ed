/** Commands that etcd's etcdctl does not have. */
import type { Command } from '../cli/command.ts';

export const toolCommands: readonly Command[] = [
  {
    name: 'ui',
    synopsis: '[options]',
    summary: 'Serves the web console on this machine',
    flags: [{ name: 'port', kind: 'int', usage: 'port on 127.0.0.1; 0 picks a free one' }],
    load: async () => (await import('./commands/ui.ts')).ui,
  },
  {
    name: 'migrate',
    synopsis: '<subcommand>',
    summary: 'Copies data between the APIs',
    commands: [
      {
        name: 'v2-to-v3',
        synopsis: '[options] [path...]',
        summary: 'Copies v2 keys to v3 while the cluster runs; run it again to resume',
        flags: [
          { name: 'dry-run', kind: 'bool', usage: 'list the changes without writing anything' },
          { name: 'dest-prefix', kind: 'string', usage: 'prefix to put before each v2 path' },
          { name: 'overwrite', kind: 'bool', usage: 'replace v3 keys that the migration did not write' },
          { name: 'prune', kind: 'bool', usage: 'delete earlier copies of keys that no longer exist in v2' },
          { name: 'finish', kind: 'bool', usage: 'delete the journal if the final comparison succeeds' },
          { name: 'v2-endpoints', kind: 'list', usage: 'read the v2 keys from another cluster' },
          {
            name: 'v2-user',
            kind: 'string',
            usage: 'name[:password] for the v2 API, if it differs from --user',
          },
          {
            name: 'max-txn-ops',
            kind: 'int',
            usage: 'maximum operations per transaction',
            defaultText: '128',
          },
        ],
        load: async () => (await import('./commands/migrate.ts')).migrateV2ToV3,
      },
    ],
  },
];
