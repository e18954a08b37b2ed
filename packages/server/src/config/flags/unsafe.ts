// Flags for operations that can lose data.
import { section } from '../flag-spec.ts';

const flag = section('Unsafe features');

export const unsafeFlags = [
  flag.bool('force-new-cluster', false, "Start a new one-member cluster from this member's data.", {
    field: 'forceNewCluster',
  }),
  flag.bool(
    'unsafe-no-fsync',
    false,
    'Disable fsync of the WAL. A machine crash then loses acknowledged writes. The store, snapshots and directories are still flushed.',
    {
      field: 'unsafeNoFsync',
    },
  ),
];
