// Flags for operations that can lose data.
import { type FlagSpec, section } from '../flag-spec.ts';

const flag = section('Unsafe features');

export const unsafeFlags: readonly FlagSpec[] = [
  flag.bool('force-new-cluster', false, "Start a new one-member cluster from this member's data."),
  flag.bool('unsafe-no-fsync', false, 'Disable fsync. A machine crash then loses acknowledged writes.'),
];
