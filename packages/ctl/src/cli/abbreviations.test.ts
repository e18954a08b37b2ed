import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdutl } from '../etcdutl/command-tree.ts';
import { etcdctl } from '../v3/command-tree.ts';
import { findCommand, UnknownCommandError } from './command.ts';

/** The commands of Quorate 0.1.0, by parent. */
const RELEASED: Readonly<Record<string, string>> = {
  etcdctl: `get put del txn compaction watch lease endpoint member alarm defrag move-leader snapshot downgrade
    make-mirror check lock elect auth user role completion help version`,
  'etcdctl lease': 'grant revoke timetolive list keep-alive',
  'etcdctl endpoint': 'health status hashkv',
  'etcdctl member': 'add remove update list promote',
  'etcdctl alarm': 'disarm list',
  'etcdctl snapshot': 'save status restore',
  'etcdctl downgrade': 'validate enable cancel',
  'etcdctl check': 'perf datascale',
  'etcdctl auth': 'enable disable status',
  'etcdctl user': 'add delete get list passwd grant-role revoke-role',
  'etcdctl role': 'add delete get list grant-permission revoke-permission',
  'etcdctl completion': 'bash zsh',
  etcdutl: 'snapshot hashkv defrag export version',
  'etcdutl snapshot': 'status restore',
};

test('every abbreviation of a released command keeps its meaning', () => {
  for (const [parent, list] of Object.entries(RELEASED)) {
    const [tool, ...words] = parent.split(' ');
    const names = list.split(/\s+/);
    for (const name of names) {
      for (let length = 1; length <= name.length; length++) {
        const prefix = name.slice(0, length);
        if (names.some((other) => other !== name && other.startsWith(prefix))) continue;
        const { path } = findCommand(tool === 'etcdctl' ? etcdctl : etcdutl, [...words, prefix]);
        assert.equal(path.at(-1)?.name, name, `${parent} ${prefix}`);
      }
    }
  }
});

test('other ambiguous abbreviations are refused', () => {
  assert.throws(() => findCommand(etcdctl, ['de']), UnknownCommandError);
  assert.throws(() => findCommand(etcdutl, ['co']), UnknownCommandError);
});
