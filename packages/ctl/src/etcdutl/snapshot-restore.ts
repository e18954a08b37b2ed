/** snapshot restore: the data directory of a member of a new cluster, which begins with what a snapshot holds. */
import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hex64, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  bumpRevision,
  encodeMember,
  type FoundedCluster,
  historyHash,
  type LoadedFile,
  restoredPosition,
  writeRestoredLog,
} from '@quorate/storage';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { logInfo, logWarning } from './log.ts';
import { clusterFromFlags } from './members.ts';
import { openRestoreSource, type RestoreSource } from './restore-source.ts';
import { fillRestoreTarget, findRestoreTarget, type RestoreTarget } from './restore-target.ts';
import { encodeV2Store } from './v2-tree.ts';

/** What belongs to the members of the old cluster. Nobody would lower their alarms. */
const foreignBuckets = ['members', 'members_removed', 'alarm'] as const;

export async function snapshotRestore({ args, flags }: Invocation): Promise<void> {
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArgs('snapshot restore requires exactly one argument');
  const bump = bumpOf(flags);
  const { cluster, target } = planSnapshotRestore(flags);
  const { dataDir, snapDir, walDir } = target;
  const fields = { path, 'wal-dir': walDir, 'data-dir': dataDir, 'snap-dir': snapDir };
  logInfo('restoring snapshot', fields);
  const source = openRestoreSource(path, flags);
  try {
    const v2 = encodeV2Store(cluster.members, source.v2());
    await fillRestoreTarget(target, async () => {
      const { records, revision } = await makeStore(source, join(snapDir, 'db.lmdb'), cluster, bump);
      // From the contents, not the file's bytes: each host may replay an archive, or copy a store file, by itself.
      const origin = historyHash('restored', source.lineage[0] ?? '', records, revision, bump, v2);
      logMembers(cluster);
      writeRestoredLog(
        nodeDisk,
        target,
        { cluster, v2, origin, ancestors: source.lineage },
        { clock: systemClock },
      );
    });
  } finally {
    source.close();
  }
  if (bump === 0) {
    logWarning(
      'revisions go back to that of the snapshot, so watchers that are still running will miss events without an error; restart them, or restore with --bump-revision and --mark-compacted',
    );
  }
  logInfo('restored snapshot', fields);
}

/** The new cluster and the member's directories; writes nothing. @throws ExitError */
export function planSnapshotRestore(flags: Flags): { cluster: FoundedCluster; target: RestoreTarget } {
  const name = flags.string('name');
  const cluster = clusterFromFlags(
    flags.string('initial-cluster'),
    flags.string('initial-cluster-token'),
    name,
    flags.string('initial-advertise-peer-urls').split(','),
  );
  const target = findRestoreTarget(flags.string('data-dir') || `${name}.etcd`, flags.string('wal-dir'));
  return { cluster, target };
}

export function bumpOf(flags: Flags): number {
  const bump = flags.int('bump-revision');
  if (bump < 0 || !Number.isSafeInteger(bump))
    throw badArgs('--bump-revision must not be negative or too large');
  if (bump > 0 !== flags.bool('mark-compacted')) {
    throw badArgs('--mark-compacted required if --bump-revision > 0, disallowed otherwise');
  }
  return bump;
}

/** The store, under its name only when it is complete. */
async function makeStore(
  source: RestoreSource,
  directory: string,
  cluster: FoundedCluster,
  bump: number,
): Promise<LoadedFile> {
  const building = `${directory}.building`;
  const position = restoredPosition(cluster);
  const loaded = await source.load(building, { position, without: foreignBuckets }, (builder, found) => {
    for (const member of cluster.members) {
      builder.put('members', Buffer.from(hex64(member.id)), Buffer.from(encodeMember(member)));
    }
    if (bump === 0) return;
    const revision = found.revision + bump;
    bumpRevision(builder, revision);
    logInfo('raising the revision of the restored store', {
      'latest-revision': found.revision,
      'bump-amount': bump,
      'new-latest-revision': revision,
    });
    logInfo('compacting the restored store at its new revision', { revision });
  });
  renameSync(building, directory);
  nodeDisk.syncDirectory(dirname(directory));
  logInfo('restored the key-value store', { records: loaded.records, revision: loaded.revision + bump });
  return loaded;
}

function logMembers(cluster: FoundedCluster): void {
  for (const member of cluster.members) {
    logInfo('added member', {
      'cluster-id': hex64(cluster.clusterId),
      'local-member-id': hex64(0n),
      'added-peer-id': hex64(member.id),
      'added-peer-peer-urls': member.peerURLs,
    });
  }
}
