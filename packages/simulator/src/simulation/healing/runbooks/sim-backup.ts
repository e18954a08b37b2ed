// `snapshot save` and `snapshot restore` for a store in memory. The WAL and the history are written by the product's code.
import { emptyBytes, hex64, makeDirectoryDurable, utf8Bytes } from '@quorate/base';
import { type Member, parseInitialCluster } from '@quorate/server/internal';
import {
  encodeMember,
  encodeRaftAttributes,
  foundCluster,
  historyHash,
  lineageOf,
  MemoryBackend,
  restoredPosition,
  writeConsistentIndex,
  writeRestoredLog,
} from '@quorate/storage';
import { permanent, V2Store } from '@quorate/v2store';
import type { Machine } from '../machine.ts';

/** @returns what restores the keys on a stopped and empty machine */
export function saveBackup({
  backend,
  agreement,
}: Member): (machine: Pick<Machine, 'node' | 'paths'>, initialCluster: string | undefined) => Promise<void> {
  const records = backend.range('key', emptyBytes, undefined, 0);
  const ancestors = lineageOf(agreement.history());
  return async ({ node, paths }, initialCluster) => {
    const { disk, clock } = node;
    const cluster =
      initialCluster === undefined
        ? foundCluster(parseInitialCluster('default=http://localhost:2380'), 'etcd-cluster', 'default')
        : foundCluster(parseInitialCluster(initialCluster), 'simulation', node.name);
    const [store, tree] = [new MemoryBackend({ clock, onError: () => {} }), new V2Store()];
    for (const { key, value } of records) store.put('key', key, value);
    for (const member of cluster.members) {
      store.put('members', utf8Bytes(hex64(member.id)), utf8Bytes(encodeMember(member)));
      tree.create(
        `/0/members/${hex64(member.id)}/raftAttributes`,
        false,
        encodeRaftAttributes(member),
        permanent,
        0,
      );
    }
    const { index, term } = restoredPosition(cluster);
    writeConsistentIndex(store, index, term);
    await store.forceCommit();
    makeDirectoryDurable(disk, paths.snapDir);
    const v2 = tree.save();
    const origin = historyHash('restored', ancestors[0] ?? '', records.length, v2);
    writeRestoredLog(disk, paths, { cluster, v2, origin, ancestors }, { clock, segmentBytes: 4096 });
    node.mount({ disk, backend: store, staged: undefined });
  };
}
