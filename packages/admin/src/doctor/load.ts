// Whether clients keep a member busy enough to explain its symptoms.
import { formatCount, formatSize } from '../format.ts';
import { increase, type Metrics } from '../metrics.ts';
import type { MemberFacts } from './facts.ts';

const BUSY_REQUESTS_PER_SECOND = 1000;
const BUSY_BYTES_PER_SECOND = 10 * 1024 * 1024;
/**
 * The share of busy time from which a member counts as loaded, even with few requests. Those can be expensive, such as counting a
 * large prefix.
 */
const BUSY_TIME_SHARE = 0.7;
const SATURATED_SHARE = 0.95;
/** At least this many requests show that there are clients besides doctor itself. */
const SOME_REQUESTS = 10;

/** The growth per second of these counters between the two scrapes. */
function rate({ metrics, earlierMetrics, intervalSeconds }: MemberFacts, ...names: string[]): number {
  if (metrics === undefined || earlierMetrics === undefined || !intervalSeconds) return 0;
  const total = (one: Metrics): number => names.reduce((sum, name) => sum + one.sum(name), 0);
  return increase([[earlierMetrics, metrics]], total) / intervalSeconds;
}

/** The share of time in which a Quorate member's main thread worked. */
function threadShare(member: MemberFacts): number {
  return (
    rate(member, 'quorate_event_loop_busy_seconds_total') -
    rate(member, 'etcd_disk_wal_fsync_duration_seconds_sum')
  );
}

/** Describes the member's client traffic between the two scrapes. Undefined unless it is heavy. */
export function loadOf(member: MemberFacts): string | undefined {
  const { metrics, intervalSeconds = 0 } = member;
  const requests = rate(member, 'grpc_server_started_total', 'etcd_http_received_total');
  const bytes = rate(
    member,
    'etcd_network_client_grpc_received_bytes_total',
    'etcd_network_client_grpc_sent_bytes_total',
  );
  const unary = (name: string): number =>
    metrics?.sum(name, (labels) => labels['grpc_type'] === 'unary') ?? 0;
  const pending = unary('grpc_server_started_total') - unary('grpc_server_handled_total');
  const busyShare = Math.max(threadShare(member), rate(member, 'process_cpu_seconds_total'));
  const isExpensive = requests * intervalSeconds + pending >= SOME_REQUESTS && busyShare >= BUSY_TIME_SHARE;
  if (requests < BUSY_REQUESTS_PER_SECOND && bytes < BUSY_BYTES_PER_SECOND && !isExpensive) return undefined;
  return `${formatCount(requests)} requests and ${formatSize(bytes)} a second`;
}

/**
 * Whether client load keeps the main thread busy all the time. Read latency may not show that: a member shares its time fairly,
 * so doctor's small read can be quick while other requests queue.
 */
export function isSaturated(member: MemberFacts): boolean {
  return threadShare(member) >= SATURATED_SHARE && loadOf(member) !== undefined;
}

/**
 * The time that network latency can add to a read: one round trip to the member, and the four between members that a busy Go etcd
 * follower needs. Load also delays peer probes, so only each peer's fastest probe counts, at the middle of its histogram bucket.
 */
export function travelMs({ metrics, connectMs = 0 }: MemberFacts): number {
  const fastest = new Map<string | undefined, number>();
  for (const { labels, value } of metrics?.samples('etcd_network_peer_round_trip_time_seconds_bucket') ??
    []) {
    // The buckets ascend, and each bound is twice the previous one, so the middle is at 0.75 of the bound (750 converts to
    // milliseconds).
    if (value > 0 && !fastest.has(labels['To'])) fastest.set(labels['To'], 750 * Number(labels['le']) || 0);
  }
  return connectMs + 4 * Math.max(0, ...fastest.values());
}
