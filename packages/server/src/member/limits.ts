// The member's limits and intervals. Defaults of flags are in the flag table.

import { assert, tunable } from '@quorate/base';
import { DEFAULT_LIMITS, HUNG_WRITE_TIMEOUTS } from '@quorate/raft';
import { memoryShare } from '../contracts/memory.ts';

/** Proposals in the log that have no response yet. */
export let MAX_PENDING_PROPOSALS = 65_536;
/** Reads that may wait for a read index. */
export const MAX_QUEUED_READS = 100_000;
/** A batch of entries given to the log at once. */
export let MAX_BATCH_ENTRIES = 4096;
export let MAX_BATCH_BYTES = 16 * 1024 * 1024;
/** Committed entries that may wait to be applied before new writes wait too (etcd's maxGapBetweenApplyAndCommitIndex). */
export let MAX_APPLY_LAG_ENTRIES = 5000;

/** A request times out after this plus two election timeouts. */
export const REQUEST_TIMEOUT_BASE_MS = 5000;
/** An unconfirmed read index request is retried after this time. */
export const READ_INDEX_RETRY_MS = 500;
/** Batches of reads that may wait for their read indexes at once. */
export let MAX_ROUNDS_IN_FLIGHT = 16;
/** Read index rounds overlap only if they take `LONG_ROUND_MS`, and then start at least `MIN_ROUND_SPACING_MS` apart. */
export const LONG_ROUND_MS = 5;
export const MIN_ROUND_SPACING_MS = 2;
/** After a shorter round, none overlap for this long. */
export const SHORT_ROUND_MEMORY_MS = 10_000;

/** Weight of the newest sync in the average. */
export const SYNC_AVERAGE_WEIGHT = 0.2;

/** When leadership moves. Times are in election timeouts. See leadership/DESIGN.md. */
export const LEADER_CHOICE = {
  /** A member counts as faster than another if it is this many times as fast. */
  speedup: 3,
  /** A leader whose syncs usually take this long hands over to a faster quorum. */
  slowSync: 0.25,
  /** So does a leader whose current sync has taken this long. */
  transferAfter: 1,
  /** It steps down if nobody has taken over in this time. */
  offerFor: 0.5,
  /** After this time, one faster voter is enough. */
  hungAfter: HUNG_WRITE_TIMEOUTS,
} as const;
/** A transfer holds up proposals, so a leader waits this long before it starts another for the same reason. */
export const TRANSFER_INTERVAL_MS = { slowDisk: 30_000, other: 5000 } as const;

export const PRIORITY = {
  /** A member takes over after it has been healthy for this long. The time doubles with each failure, up to the maximum. */
  probationMs: 10_000,
  maxProbationMs: 3_600_000,
  /** A member waits for one with a higher priority whose probation ends up to this much later, which saves an election. */
  waitForHigherMs: 15_000,
  /** Losing leadership sooner is a failure, and keeping it for this long clears the failures. */
  stableMs: 1_800_000,
  /** Priorities and broken links do not undo a `move-leader` for this long. */
  pinMs: 600_000,
} as const;

/** Leadership transfers to a member that reaches a voter which the leader cannot reach. */
export const RECONNECT = {
  /**
   * The delay is three report polls, after which no report lists a dead voter. It doubles with each transfer, up to the maximum.
   */
  delayMs: 6000,
  maxDelayMs: 3_600_000,
  /** The delay is reset after this long without a reason for such a transfer. */
  stableMs: 1_800_000,
} as const;

/** When an automatic action's wait becomes a warning, and the delays before logging a new reason or repeating the same one. */
export const WAIT = { lastingMs: 30_000, quietMs: 10_000, reminderMs: 600_000 } as const;

/** A member that has been silent for this long is not expected to disarm its own NOSPACE alarm. */
export const ALARM_OWNER_ABSENT_MS = 10_000;

/** After a pause of the process that is this long, the leader has closed its streams, or is about to. */
export const LONG_PAUSE_MS = 4000;

/** When a member counts as sick, in election timeouts. See fitness/DESIGN.md. */
export const SICK_AFTER = {
  /**
   * Time without leader contact until proposals are held, until keep-alive
   * clients are sent elsewhere, and until the member is sick.
   */
  holding: 0.4,
  outOfTouch: 1,
  noLeader: 2.2,
  /** The limit for a sync of entries that a quorum has already committed, and the limit for any sync. */
  outrun: 1.2,
  syncStalled: 5,
  /** No entry is applied, although some are committed. */
  applyStalled: 2,
  /** From the start of a sickness until it counts as lasting. */
  lasting: 4,
  /** A peer that could vote for this member would have responded to a campaign by now. */
  peerSilent: 3,
} as const;

/** The witness's timers, in election timeouts. A leader takes the record when its peer has been silent for one. */
export const WITNESS_AFTER = {
  /** A follower tries later, so that a partition does not move leadership, but before it would count as sick. */
  leaderSilent: 1.5,
  /** The same if the leader's port refuses connections, in which case a leader tries at once. */
  leaderGone: 0.5,
  /** The follower responds, but stores no entries. */
  followerStalled: 2,
  /** A peer has caught up once it stores within this time what the holder had when that time began. */
  lastRound: 0.5,
  /** The same if it is no faster than in the round before. A follower that is not stalled needs at most two syncs. */
  steadyRound: 4,
  /** A stopping member waits this long to give the record back. */
  leaving: 2,
  /** A status is logged once it has lasted this long. */
  logging: 2,
} as const;
/** How often a member calls the witness while it waits for nothing. In that time, each healthy member writes once, and reads its peer's version. */
export const WITNESS_POLL_MS = { healthy: 40_000, problem: 5000 } as const;

/** Free disk space is measured before a batch is proposed, but at most this often. */
export const SPACE_CHECK_MS = 5;
/** Each measurement wakes two threads. With this much free space, a member that writes and one that idles measure less often. */
export const AMPLE_SPACE = { bytes: 2 ** 30, writingCheckMs: 100, idleCheckMs: 1000 } as const;
/** After the WAL was idle for this long, the next batch waits for a new measurement, */
export const SPACE_STALE_MS = 20;
/** but only until the first tick after this time. */
export const SPACE_WAIT_MS = 50;
/** A byte of a write takes about this much disk space, in the WAL and the store together. */
export const DISK_BYTES_PER_BYTE = 3;
/**
 * A disk is full when its free space is below the size of the reserve file. It is
 * exhausted, or has recovered, at these multiples of that size.
 */
export const EXHAUSTED_BELOW_RESERVES = 1 / 4;
export const RECOVERED_ABOVE_RESERVES = 3;
/** The store's free pages count as free space, but the WAL cannot use them. It needs this multiple of the reserve. */
export const WAL_ROOM_RESERVES = 1 / 2;
/**
 * If the store's free pages are less than this multiple of the reserve, its
 * growth is attributed to data, not to an open snapshot.
 */
export const PINNED_PAGES_RESERVES = 1 / 4;
/** On a nearly full disk, a snapshot transfer that blocks an urgent compaction is canceled at this age. */
export const MAX_BLOCKING_SNAPSHOT_MS = 30_000;
/** A WAL segment, a snapshot file and a side file may be created at the same time. */
export const MIN_FREE_INODES = 3;
/** The reserve is created this long after the start, which spares short-lived members the work, unless space is scarce. */
export const RESERVE_DELAY_MS = 60_000;
export const RESERVE_AT_ONCE_BELOW_BYTES = 4 * 1024 * 1024 * 1024;

/** Apply pauses while the backend holds this much uncommitted data, and polls at this interval. */
export let MAX_UNCOMMITTED_BYTES = memoryShare(1 / 8, 256 * 1024 * 1024);
export const STORE_POLL_MS = 10;
/** At this much uncommitted data the write window closes, so that heavy writers wait before apply has to pause for everyone. */
export let BUSY_STORE_BYTES = MAX_UNCOMMITTED_BYTES / 2;
/** Forwarded proposals that cannot be appended yet are retried at this interval, and dropped beyond these limits. */
export const FOLLOWERS_RETRY_MS = 10;
export let MAX_WAITING_REQUESTS = 1000;
export let MAX_WAITING_REQUEST_BYTES = 64 * 1024 * 1024;
/** A leader holds forwarded proposals back while its unapplied entries take this much memory, and checks at this interval. */
export let PACED_UNAPPLIED_BYTES = 1024 * 1024;
export const PACED_RETRY_MS = 2;
/** While unapplied entries take this much memory, nothing is proposed and entries from peers are dropped. */
export let MAX_UNAPPLIED_BYTES = memoryShare(1 / 8, 1024 * 1024 * 1024);

/** Raft's own bounds. */
export const RAFT_LIMITS = {
  ...DEFAULT_LIMITS,
  backlogBytes: memoryShare(1 / 8, DEFAULT_LIMITS.backlogBytes),
};

/** A snapshot is also due when the entries since the last one reach this size, because a restart reads them all. */
export let SNAPSHOT_LOG_BYTES = 64 * 1024 * 1024;
/** They must also reach this multiple of the last snapshot's size, so that a large v2 tree is not written over and over. */
export const SNAPSHOT_LOG_FACTOR = 4;
/** At this size a snapshot is due in any case, because the entries stay in memory until then. */
export let MAX_SNAPSHOT_LOG_BYTES = memoryShare(1 / 16);
/** The minimum interval between snapshots that are triggered by the entry count. */
export const SNAPSHOT_MIN_INTERVAL_MS = 1000;
/** Catch-up entries are kept in memory up to this many bytes. */
export let CATCH_UP_BYTES = memoryShare(1 / 32, 64 * 1024 * 1024);
/** The most that the store keeps of recently used records. */
export let RECORD_CACHE_BYTES = memoryShare(1 / 16, 64 * 1024 * 1024);
/** The log in memory is trimmed whenever it has grown by this share of the catch-up window. */
export const TRIM_SHARE = 1 / 4;
/** After a snapshot transfer, the log is kept this long for the follower to resume replication, as in etcd … */
export const LOG_HOLD_MS = 30_000;
/**
 * … unless the retained entries exceed this size: a transfer may last as long as it makes progress, and a failed one is retried
 * immediately.
 */
export let LOG_HOLD_BYTES = memoryShare(1 / 4, 1024 * 1024 * 1024);
/** Approximate memory of an entry, without its payload. */
export const ENTRY_OVERHEAD_BYTES = 256;
/** Nodes of the v2 tree serialized in one slice of a snapshot. */
export let SNAPSHOT_NODES_PER_SLICE = 2000;

/**
 * Default of `--quota-v2-bytes`. The rest of the memory is for garbage, the log, and the copies that saving or loading a
 * snapshot makes. A snapshot must also fit into one buffer.
 */
export const DEFAULT_V2_QUOTA_BYTES = memoryShare(1 / 8, 1536 * 1024 * 1024);
/** Size of the events kept for v2 watches. */
export let V2_HISTORY_BYTES = memoryShare(1 / 32, 256 * 1024 * 1024);
/** Size of one v2 value as JSON: its event and its response hold it twice each. */
export const MAX_V2_VALUE_BYTES = memoryShare(1 / 96);
/** v2 keys with a TTL are expired at this pace (etcd's SYNC). */
export const V2_SYNC_MS = 500;
/** The leader checks the members' versions at this interval. */
export const VERSION_MONITOR_MS = 4000;
/** A member checks at this interval whether it can disarm its NOSPACE alarm. */
export const ALARM_CLEAR_MS = 5000;
/** A peer must have been connected for this long to count as healthy for a membership change. */
export const HEALTHY_SINCE_MS = 5000;
/** A removed member exits after this time if no peer has reported its removal. */
export const REMOVED_EXIT_TIMEOUT_MS = 10 * 60_000;
/** A learner may be promoted when it has this share of the leader's log. */
export const LEARNER_READY_SHARE = 0.9;
/** When the leader's process exits, each follower campaigns at a random moment within this many heartbeat intervals. */
export const CAMPAIGN_SPREAD = 4;
/** Consecutive early campaigns; after them the election timeout applies again. */
export const EARLY_CAMPAIGNS = 4;
/** Members that a stopping leader offers leadership to, for at most an election timeout each. */
export const TRANSFER_ATTEMPTS = 2;
/** The syncs that a transfer takes: the transferee's last entries, its own vote, and the others' votes. */
export const TRANSFER_SYNCS = 3;
/** Heartbeats that are more than this many intervals apart count as late, as in etcd. */
export const LATE_HEARTBEAT_INTERVALS = 2;
/** Late heartbeats are logged at most this often. */
export const LATE_HEARTBEAT_REPORT_MS = 5000;
/** A graceful stop waits this long for requests in flight. */
export const STOP_DRAIN_MS = 3000;
/** Polling interval while it waits. */
export const STOP_POLL_MS = 1;

/** Rejected peer messages are logged at most this often. */
export const REJECTION_REPORT_INTERVAL_MS = 30_000;

assert(
  LEADER_CHOICE.transferAfter + LEADER_CHOICE.offerFor < 2,
  'a leader with the only hung disk leads for less than two election timeouts',
);
assert(SICK_AFTER.noLeader > 2, 'an election starts within two election timeouts');
assert(RECOVERED_ABOVE_RESERVES > 2, 'creating the reserve does not make the disk full again');
assert(MAX_PENDING_PROPOSALS > MAX_APPLY_LAG_ENTRIES + MAX_BATCH_ENTRIES, 'pending requests fit a batch');

/** How long a commit index waits to be persisted with the next batch. */
export const COMMIT_SAVE_DELAY_MS = 2;

/** Under steady load, a commit notification waits this long for the next batch to carry it. */
export const COMMIT_NOTIFY_DELAY_MS = 1;

/** Pause before a lease request is retried on an unreachable leader, as in etcd. */
export const LEADER_RETRY_MS = 50;

/** How often each peer is asked for its report, and how long it may take to respond. */
export const REPORT_POLL_MS = 2000;
/** If a peer's request contradicts its last report, the peer is polled again this long after the previous poll. */
export const REPORT_RETRY_MS = 200;
/** How long peers must call a member a duplicate before it exits. They notice a restart within two polls. */
export const DUPLICATE_EXIT_MS = 4 * REPORT_POLL_MS;
/** The digests after this many of the latest entries are remembered, for peers that lag. */
export let DIGEST_ENTRIES = 32_768;

/** While the store is cold, the records that this many entries will read are fetched together. */
export let PREFETCHED_ENTRIES = 256;
/** A txn with more comparisons and operations than this is checked for cold pages even if the store seems cached. */
export let NARROW_TXN_OPS = 16;
/**
 * After waiting this long for a prefetch, apply reads on the main thread. A hung disk
 * then blocks a leader's heartbeats, so that it is replaced.
 */
export const MAX_FETCH_WAIT_MS = 3000;

/**
 * The most Raft messages that are held until a peer's history is checked. Further ones are dropped, and the sender repeats them.
 */
export let MAX_HELD_MESSAGES = 64;
/** The terms whose first index a member remembers. */
export let MAX_TERM_STARTS = 10_000;
/** A prefix quota does not predict a compare over more keys, because it would hold up the member. */
export let MAX_PREDICTED_KEYS = 1000;

tunable({ MAX_PENDING_PROPOSALS }, (value) => (MAX_PENDING_PROPOSALS = value));
tunable({ MAX_BATCH_ENTRIES }, (value) => (MAX_BATCH_ENTRIES = value));
tunable({ MAX_BATCH_BYTES }, (value) => (MAX_BATCH_BYTES = value));
tunable({ MAX_APPLY_LAG_ENTRIES }, (value) => (MAX_APPLY_LAG_ENTRIES = value));
tunable({ MAX_ROUNDS_IN_FLIGHT }, (value) => (MAX_ROUNDS_IN_FLIGHT = value));
tunable({ MAX_UNCOMMITTED_BYTES }, (value) => (MAX_UNCOMMITTED_BYTES = value));
tunable({ BUSY_STORE_BYTES }, (value) => (BUSY_STORE_BYTES = value));
tunable({ MAX_WAITING_REQUESTS }, (value) => (MAX_WAITING_REQUESTS = value));
tunable({ MAX_WAITING_REQUEST_BYTES }, (value) => (MAX_WAITING_REQUEST_BYTES = value));
tunable({ PACED_UNAPPLIED_BYTES }, (value) => (PACED_UNAPPLIED_BYTES = value));
tunable({ MAX_UNAPPLIED_BYTES }, (value) => (MAX_UNAPPLIED_BYTES = value));
tunable({ SNAPSHOT_LOG_BYTES }, (value) => (SNAPSHOT_LOG_BYTES = value));
tunable({ MAX_SNAPSHOT_LOG_BYTES }, (value) => (MAX_SNAPSHOT_LOG_BYTES = value));
tunable({ CATCH_UP_BYTES }, (value) => (CATCH_UP_BYTES = value));
tunable({ RECORD_CACHE_BYTES }, (value) => (RECORD_CACHE_BYTES = value));
tunable({ LOG_HOLD_BYTES }, (value) => (LOG_HOLD_BYTES = value));
tunable({ SNAPSHOT_NODES_PER_SLICE }, (value) => (SNAPSHOT_NODES_PER_SLICE = value));
tunable({ V2_HISTORY_BYTES }, (value) => (V2_HISTORY_BYTES = value));
tunable({ DIGEST_ENTRIES }, (value) => (DIGEST_ENTRIES = value));
tunable({ PREFETCHED_ENTRIES }, (value) => (PREFETCHED_ENTRIES = value));
tunable({ NARROW_TXN_OPS }, (value) => (NARROW_TXN_OPS = value));
tunable({ MAX_HELD_MESSAGES }, (value) => (MAX_HELD_MESSAGES = value));
tunable({ MAX_TERM_STARTS }, (value) => (MAX_TERM_STARTS = value));
tunable({ MAX_PREDICTED_KEYS }, (value) => (MAX_PREDICTED_KEYS = value));
for (const name of ['appendBytes', 'windowAppends', 'windowBytes', 'applyBytes'] as const)
  tunable({ [name]: RAFT_LIMITS[name] }, (value) => (RAFT_LIMITS[name] = value));
