// Limits and timeouts of the peer transport.
import { assert, tunable } from '@quorate/base';
import { LONG_PAUSE_MS, RAFT_LIMITS } from '../member/limits.ts';

/**
 * A stream is closed after this long without read or write progress (etcd's ConnReadTimeout). Flags can raise the
 * timeout, but not lower it.
 */
export const STREAM_TIMEOUT_MS = 5000;
/** Interval of link heartbeats on an idle stream. */
export const LINK_HEARTBEAT_MS = Math.floor(STREAM_TIMEOUT_MS / 3);
/** Interval of the stream timeout check. */
export const SWEEP_MS = 1000;
/** Delay before redialing a lost stream. It doubles with each failure, up to the maximum. */
export const REDIAL_MIN_MS = 50;
export const REDIAL_MAX_MS = 500;
/** Timeout for dialing a stream and receiving its response headers. */
export const DIAL_TIMEOUT_MS = 5000;

/** Messages queued for a stream under backpressure. */
export let STREAM_QUEUE_MESSAGES = 4096;
/** Total payload of those messages. */
export const STREAM_QUEUE_BYTES = 64 * 1024 * 1024;
/** Bytes encoded for one write to a stream. */
export let STREAM_BATCH_BYTES = 1024 * 1024;
/** Larger messages are written in pieces, so that the socket holds no second copy of them. */
export let STREAM_PIECE_BYTES = 2 * STREAM_BATCH_BYTES;

/** Concurrent POSTs to one peer, and the messages queued for them. */
export let PIPELINE_CONNECTIONS = 4;
export let PIPELINE_QUEUE_MESSAGES = 64;
/** Total payload of the queued messages. */
export const PIPELINE_QUEUE_BYTES = 16 * 1024 * 1024;
/** A POST fails after this long without progress. */
export const PIPELINE_TIMEOUT_MS = 5000;

/** Largest message on a stream or in a POST, as in etcd. */
export const MAX_MESSAGE_BYTES = 512 * 1024 * 1024;
/** Largest MsgSnap. It holds the whole v2 store, in one Buffer. */
export const MAX_SNAPSHOT_MESSAGE_BYTES = 4 * 1024 * 1024 * 1024;
/** Entries in one append message. */
export const MAX_MESSAGE_ENTRIES = 1024 * 1024;
/** Idle connections kept for each peer URL. */
export let MAX_IDLE_CONNECTIONS = 64;
/** Largest buffered response. */
export const MAX_ANSWER_BYTES = 4 * 1024 * 1024;
/** Largest response that lists the keys of a lease. */
export const MAX_LEASE_ANSWER_BYTES = MAX_MESSAGE_BYTES;
/** Largest body of a lease or hash request. */
export const MAX_LEASE_REQUEST_BYTES = 64 * 1024;
/** How long forwarded renewals wait for the previous batch. The maximum applies while many batches are in flight. */
export const RENEWAL_BATCH_WAIT_MS = 10;
export const MAX_RENEWAL_BATCH_WAIT_MS = 100;
export let MANY_RENEWAL_BATCHES = 32;
/** A leader without batch support is tried again after this time, in case it was upgraded. */
export const RENEWAL_BATCH_RETRY_MS = 60_000;

/** Interval of round-trip and clock probes. */
export const PROBE_INTERVAL_MS = 4000;
/** Idle timeout of a pooled connection. It spans the interval between probes. */
export const IDLE_CONNECTION_MS = 2 * PROBE_INTERVAL_MS;
/** Clock drift above this is logged. */
export const CLOCK_SKEW_WARN_MS = 1000;
/** Minimum interval between repeated warnings about a peer. */
export const REPORT_INTERVAL_MS = 30_000;
/** Weight of the newest round trip in the average. */
export const RTT_WEIGHT = 0.125;

/** Senders that are tracked although they are not yet in the local membership. */
export const MAX_REMOTES = 32;

/** Timeout for requests to other members while joining or bootstrapping a cluster. */
export const CLUSTER_QUESTION_TIMEOUT_MS = 10_000;
/** A snapshot transfer is aborted after this long without progress. */
export const SNAPSHOT_STALL_MS = 30_000;
/** A failed snapshot transfer is retried immediately this many times, then after a pause that doubles within these bounds. */
export const SNAPSHOT_PROMPT_RETRIES = 3;
export const SNAPSHOT_RETRY_MIN_MS = 500;
export const SNAPSHOT_RETRY_MAX_MS = 30_000;
/** The receiver persists and verifies a snapshot before it responds. The timeout is this base, */
export const SNAPSHOT_ANSWER_TIMEOUT_MS = 60_000;
/** … plus the time to write the snapshot at this many bytes per millisecond. */
export const SNAPSHOT_STORED_PER_MS = 4096;
/** The connection is idle during that wait, so TCP keep-alive detects a dead host. */
export const SNAPSHOT_KEEP_ALIVE_MS = 5000;
/** Concurrent snapshots sent by the leader, and concurrent snapshot downloads served. */
export let MAX_SNAPSHOTS_SENDING = 2;
export const MAX_SNAPSHOT_DOWNLOADS = 1;
/** Size of one read from the store. */
export let SNAPSHOT_CHUNK_BYTES = 256 * 1024;

/** How long `/downgrade/enabled` waits for a read index before it responds from local state. */
export const QUORUM_WAIT_MS = 500;
/** A longer reason for waiting is cut off before it goes into a header. */
export const MAX_RELAYED_WAIT_CHARS = 2000;
/** A peer that takes longer to respond to `GET /self-heal` counts as silent for that attempt. */
export const STANDING_TIMEOUT_MS = 2000;

assert(
  STREAM_QUEUE_MESSAGES >= 2 * RAFT_LIMITS.windowAppends && STREAM_QUEUE_BYTES >= 2 * RAFT_LIMITS.windowBytes,
  'the stream queue holds twice the messages that Raft may have in flight',
);
assert(
  LINK_HEARTBEAT_MS + SWEEP_MS < STREAM_TIMEOUT_MS,
  'an idle stream sends a heartbeat before it times out',
);
assert(LONG_PAUSE_MS < STREAM_TIMEOUT_MS, 'a pause that outlasts a stream counts as long');
assert(PROBE_INTERVAL_MS < STREAM_TIMEOUT_MS, 'probes are more frequent than the stream timeout');
assert(PROBE_INTERVAL_MS + SWEEP_MS < IDLE_CONNECTION_MS, 'probes keep a connection open');

/** A member that does not respond to `/version` in this time is not serving yet, so its hash is not requested. */
export const HASH_PROBE_TIMEOUT_MS = 1000;
/** The slowest hash rate that timeouts allow for: a quarter of an idle member's. */
export const HASH_BYTES_PER_MS = 32 * 1024;

/** The first buffer for frames is small, because one entry in the Raft log keeps its whole buffer alive. */
export let MIN_FRAME_BUFFER_BYTES = 1024;
/** The most that is allocated in advance for a frame whose length is known but whose bytes have not arrived. */
export let MAX_ANNOUNCED_BYTES = 2 * 1024 * 1024;
/** Size of one read from a stream. */
export let STREAM_READ_BYTES = 64 * 1024;
/** If the leader returns no result for any renewal of a batch, up to this many are retried singly. Each takes a connection. */
export let MAX_SINGLE_RETRIES = 32;

tunable({ STREAM_BATCH_BYTES }, (value) => (STREAM_BATCH_BYTES = value));
tunable({ STREAM_PIECE_BYTES }, (value) => (STREAM_PIECE_BYTES = value));
tunable({ PIPELINE_CONNECTIONS }, (value) => (PIPELINE_CONNECTIONS = value));
tunable({ MAX_IDLE_CONNECTIONS }, (value) => (MAX_IDLE_CONNECTIONS = value));
tunable({ MAX_SNAPSHOTS_SENDING }, (value) => (MAX_SNAPSHOTS_SENDING = value));
tunable({ SNAPSHOT_CHUNK_BYTES }, (value) => (SNAPSHOT_CHUNK_BYTES = value));
tunable({ MIN_FRAME_BUFFER_BYTES }, (value) => (MIN_FRAME_BUFFER_BYTES = value));
tunable({ MAX_ANNOUNCED_BYTES }, (value) => (MAX_ANNOUNCED_BYTES = value));
tunable({ STREAM_READ_BYTES }, (value) => (STREAM_READ_BYTES = value));
tunable({ MANY_RENEWAL_BATCHES }, (value) => (MANY_RENEWAL_BATCHES = value));
tunable({ MAX_SINGLE_RETRIES }, (value) => (MAX_SINGLE_RETRIES = value));
tunable({ STREAM_QUEUE_MESSAGES }, (value) => (STREAM_QUEUE_MESSAGES = value));
tunable({ PIPELINE_QUEUE_MESSAGES }, (value) => (PIPELINE_QUEUE_MESSAGES = value));
