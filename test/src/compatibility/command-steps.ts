// The etcdctl commands of the seeded sequence.
import type { Steps } from './transcript.ts';

/** Keeps the columns and words of an output whose figures depend on the storage layout or on timing. */
function withoutFigures(output: string): string {
  return output.replace(/(?<!exit )\b\d[\d.]*( ?[kMG]?B|[µm]?s)?/g, 'N').replace(/([ -])\1+/g, '$1');
}

export const COMMAND_STEPS: Steps = {
  'etcdctl put': ({ etcdctl, key, unique }) => etcdctl(`put ${key()} ${unique()} --prev-kv`),
  'etcdctl get': ({ etcdctl, pick }) =>
    etcdctl(`get --prefix k/ ${pick('--keys-only', '--print-value-only', '--limit=2', '--order=DESCEND')}`),
  'etcdctl get as JSON': ({ etcdctl }) => etcdctl('get --prefix k/ -w json'),
  'etcdctl get as fields': ({ etcdctl }) => etcdctl('get --prefix k/ -w fields'),
  'etcdctl del': ({ etcdctl, key }) => etcdctl(`del ${key()} --prev-kv`),
  'etcdctl txn': ({ etcdctl, key, unique }) =>
    etcdctl('txn', `version("${key()}") > "0"\n\nput ${key()} ${unique()}\n\nget ${key()}\n\n`),
  'etcdctl lease grant': ({ etcdctl }) => etcdctl('lease grant 600'),
  'etcdctl with a missing lease': ({ etcdctl, key }) => etcdctl(`put ${key()} x --lease=1`),
  'etcdctl with a missing argument': ({ etcdctl }) => etcdctl('del'),
  'etcdctl set': ({ etcdctl, key, unique }) => etcdctl(`set ${key()} ${unique()}`),
  'etcdctl member list': ({ etcdctl }) => etcdctl('member list'),
  'etcdctl endpoint status': ({ etcdctl }) => etcdctl('endpoint status').then(withoutFigures),
  'etcdctl endpoint status as a table': ({ etcdctl }) =>
    etcdctl('endpoint status -w table').then(withoutFigures),
  'etcdctl endpoint hashkv': ({ etcdctl }) => etcdctl('endpoint hashkv').then(withoutFigures),

  async 'etcdctl snapshot status'({ etcdctl }) {
    const saved = await etcdctl('snapshot save backup.db');
    const status = await etcdctl('snapshot status backup.db');
    return [saved, status.replace(/^[\da-f]+,/m, 'HASH,').replace(/[\d.]+ [kM]?B/, 'SIZE')];
  },

  async 'etcdctl role get'({ etcd, etcdctl, pick, unique }) {
    const role = unique();
    await etcd.auth.roleAdd(role);
    await etcd.auth.roleGrantPermission(role, { permType: pick(0, 1, 2), key: 'k/', rangeEnd: 'k0' });
    return etcdctl(`role get ${role}`);
  },

  async 'etcdctl lock while the client holds it'({ etcd, etcdctl }) {
    const lock = await etcd.lock('lock');
    const waiters = etcd.watchPrefix('lock/', { startRevision: lock.token + 1 });
    const command = etcdctl('lock lock printenv ETCD_LOCK_REV');
    await Promise.race([command, waiters[Symbol.asyncIterator]().next()]);
    waiters.close();
    await lock.release();
    return command;
  },
};
