// Flags for corruption checks, background work and feature gates.
import { noop, section } from '../flag-spec.ts';

const flag = section('Tuning');

export const tuningFlags = [
  flag.bool(
    'experimental-initial-corrupt-check',
    false,
    'Compare data hashes with the other members before serving clients.',
  ),
  flag.duration(
    'corrupt-check-time',
    '0s',
    'Interval between cluster-wide corruption checks; 0 disables them.',
    { aliases: ['experimental-corrupt-check-time'], field: 'corruptCheckTimeMs' },
  ),
  flag.bool(
    'experimental-compact-hash-check-enabled',
    false,
    'Compare the hashes of compactions between members.',
  ),
  flag.duration('compact-hash-check-time', '1m0s', 'Interval between comparisons of compaction hashes.', {
    aliases: ['experimental-compact-hash-check-time'],
  }),
  flag.bool(
    'refill-corrupt-member',
    true,
    'Stop serving reads on a member with a CORRUPT alarm, and resync its data once a majority agrees on the hash. If false, only raise the alarm, as etcd does.',
    { field: 'refillCorruptMember' },
  ),
  flag.int('compaction-batch-limit', 1000, 'Maximum revisions deleted per compaction batch; 0 means 1000.', {
    min: 0,
    aliases: ['experimental-compaction-batch-limit'],
    field: 'compactionBatchLimit',
    zeroIsDefault: true,
  }),
  flag.duration('compaction-sleep-interval', '10ms', 'Pause between compaction batches.', {
    aliases: ['experimental-compaction-sleep-interval'],
    field: 'compactionSleepIntervalMs',
  }),
  flag.duration(
    'watch-progress-notify-interval',
    '10m0s',
    'Interval between progress notifications to idle watchers; at least 100ms, and 0 means 10m.',
    { aliases: ['experimental-watch-progress-notify-interval'] },
  ),
  flag.duration(
    'warning-apply-duration',
    '100ms',
    'Log a warning when applying an entry takes longer than this.',
    { aliases: ['experimental-warning-apply-duration'], field: 'warningApplyDurationMs' },
  ),
  flag.bool(
    'auto-defrag',
    false,
    'Defragment when most of the store file is free, or to end NOSPACE or a full disk. Unless writes are refused, members take turns and wait while the cluster is degraded.',
    { field: 'autoDefrag' },
  ),
  flag.int(
    'bootstrap-defrag-threshold-megabytes',
    0,
    'Defragment at startup if that frees at least this many megabytes; 0 disables it.',
    { min: 0, aliases: ['experimental-bootstrap-defrag-threshold-megabytes'] },
  ),
  flag.duration('downgrade-check-time', '5s', 'Interval between checks for a finished downgrade.', {
    aliases: ['experimental-downgrade-check-time'],
    field: 'downgradeCheckMs',
  }),
  flag.int(
    'snapshot-catchup-entries',
    5000,
    'Log entries kept in memory so that slow followers can catch up.',
    {
      min: 0,
      aliases: ['experimental-snapshot-catchup-entries', 'experimental-snapshot-catch-up-entries'],
      field: 'snapshotCatchupEntries',
    },
  ),
  flag.bool(
    'experimental-enable-lease-checkpoint',
    false,
    'Lease checkpoints are on unless --feature-gates has LeaseCheckpoint=false.',
    noop,
  ),
  flag.bool(
    'experimental-enable-lease-checkpoint-persist',
    false,
    'Lease checkpoints are persisted whenever they are on.',
    noop,
  ),
  flag.bool(
    'experimental-stop-grpc-service-on-defrag',
    false,
    'Defragmentation does not block requests.',
    noop,
  ),
  flag.bool(
    'experimental-txn-mode-write-with-shared-buffer',
    true,
    'Quorate has no shared transaction buffer.',
    noop,
  ),
  flag.text(
    'feature-gates',
    '',
    'Feature gates as name=bool pairs. Only InitialCorruptCheck, CompactHashCheck, LeaseCheckpoint and SetMemberLocalAddr have an effect.',
  ),
];
