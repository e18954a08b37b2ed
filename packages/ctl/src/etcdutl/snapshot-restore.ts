/** snapshot restore: reads the flags that describe the new cluster. */

import {
  findRestoreTarget,
  type RestoreTarget,
  restoreSnapshot,
  type SourceOptions,
} from '@quorate/recovery';
import type { FoundedCluster } from '@quorate/storage';
import { localAdvice } from '../cli/advice.ts';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { clusterFromFlags } from './members.ts';
import { terminal } from './terminal.ts';

export async function snapshotRestore({ args, flags }: Invocation): Promise<void> {
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArgs('snapshot restore requires exactly one argument');
  const bump = bumpOf(flags);
  const { cluster, target } = planSnapshotRestore(flags);
  await restoreSnapshot(path, { ...sourceOptionsOf(flags), cluster, target, bump });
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

/** Disabling either --bump-revision or --mark-compacted disables both. @returns undefined for the default @throws ExitError */
export function bumpOf(flags: Flags): number | undefined {
  const marks = flags.bool('mark-compacted');
  if (!flags.changed('bump-revision')) return marks ? undefined : 0;
  const bump = flags.int('bump-revision');
  if (bump < 0 || !Number.isSafeInteger(bump))
    throw badArgs('--bump-revision must not be negative or too large');
  if (flags.changed('mark-compacted') && bump > 0 !== marks)
    throw badArgs('--mark-compacted required if --bump-revision > 0, disallowed otherwise');
  return bump;
}

export function sourceOptionsOf(flags: Flags): SourceOptions {
  return {
    observer: terminal,
    skipHashCheck: flags.bool('skip-hash-check'),
    skipDamagedRevisions: flags.bool('skip-damaged-revisions'),
    recoverCommand: (dataDir) => localAdvice('etcdutl', ['recover', '--data-dir', dataDir]),
  };
}
