// Polls the member list and each member's /metrics, and fails over when the current member cannot serve.
import { ALL_KEYS, hexId, type Interval, increase, type Metrics, peerIdsOf, quantile } from '@quorate/admin';
import {
  CHART_POINTS,
  FIRST_POLL_INTERVAL_MS,
  FIRST_POLLS,
  POLL_INTERVAL_MS,
  PROBE_TIMEOUT_MS,
} from '../limits.ts';
import { isVisible, Shared } from '../state.ts';
import { call, type Header, needsSignIn } from './gateway.ts';
import { ApiError, endpoint, HOME, isKind, sleep } from './http.ts';
import { hasLeader, isGoEtcd, type Scrape, scrapeAt, scrapeMember } from './scrape.ts';
import { session } from './session.ts';

interface ListedMember {
  readonly ID: string;
  readonly name?: string;
  readonly clientURLs?: readonly string[];
  readonly peerURLs?: readonly string[];
  readonly isLearner?: boolean;
  /** Known only from the metrics of the member behind a proxy. */
  readonly isUnlisted?: boolean;
}

interface MemberList {
  readonly header: Header;
  readonly members: readonly ListedMember[];
  readonly isProxied?: boolean;
}

export interface Member extends ListedMember, Scrape {
  readonly name: string;
  readonly isLearner: boolean;
  readonly isLeader: boolean;
  readonly isUp: boolean;
  /** Whether this page has ever read its metrics. */
  readonly wasReached: boolean;
  readonly earlierMetrics: Metrics | undefined;
  /**
   * The errors from the Status RPC, which name the alarms. The Alarm RPC is avoided, because it would append a log entry at every
   * poll.
   */
  readonly statusErrors: readonly string[] | undefined;
}

export interface Point {
  readonly timeSeconds: number;
  readonly v3PerSecond: number;
  readonly v2PerSecond: number;
  readonly readMs: number | undefined;
  readonly fsyncMs: number | undefined;
  readonly requestMs: number | undefined;
}

export interface Cluster {
  readonly header: Header;
  readonly members: readonly Member[];
  /** Requests pass through a gRPC proxy, which may add a namespace to their keys. */
  readonly isProxied: boolean;
  /** The member that requests go to. */
  readonly current: Member | undefined;
  /** False if the current member reports that it has no leader. */
  readonly hasLeader: boolean;
  /** A linearizable read timed out although there is a leader. */
  readonly isStalled: boolean;
  readonly timeSeconds: number;
  readonly points: readonly Point[];
}

export const cluster = new Shared<{ readonly data?: Cluster | undefined; readonly error?: Error }>({});

/** If requests go to Go etcd, the URL of a Quorate member to use for the requests that Go etcd cannot serve. */
export function quorateBase(): string | undefined {
  const { current, members = [] } = cluster.value.data ?? {};
  if (current === undefined || !isGoEtcd(current)) return undefined;
  return members.find((member) => member.base && member.isUp && !member.isLearner && !isGoEtcd(member))?.base;
}

const probe = { timeoutMs: PROBE_TIMEOUT_MS };
/** Probes that this user may not make. Repeating them would fill the audit log. */
const refused = new Set<string>();

/** Resolves to the error if the call fails. */
async function tryCall<T>(method: string, request: object): Promise<{ response?: T; error?: unknown }> {
  if (refused.has(method)) return {};
  try {
    return { response: await call<T>(method, request, probe) };
  } catch (error) {
    if (isKind(error, 'forbidden')) refused.add(method);
    return { error };
  }
}

function basesOf({ ID, clientURLs = [], isUnlisted }: ListedMember): readonly string[] {
  return session.value.relay && !isUnlisted ? [`${HOME}/members/${ID}`] : clientURLs;
}

async function timeRead(): Promise<{ readMs?: number | undefined; isStalled?: boolean }> {
  const startedMs = performance.now();
  const { start, end } = session.value.readable[0] ?? ALL_KEYS;
  // The key of etcd's own health check, which operators will recognize in Activity and in logs.
  const key = btoa(start <= 'health' && 'health' < end ? 'health' : start);
  const { response, error } = await tryCall<object>('kv/range', { key, count_only: true });
  return { readMs: response && performance.now() - startedMs, isStalled: isKind(error, 'unavailable') };
}

function measure(previous: Cluster, members: readonly Member[], timeSeconds: number): Omit<Point, 'readMs'> {
  const intervals = members.flatMap(({ earlierMetrics, metrics }): Interval[] =>
    earlierMetrics && metrics ? [[earlierMetrics, metrics]] : [],
  );
  const rate = (name: string): number =>
    increase(intervals, (metrics) => metrics.sum(name)) / (timeSeconds - previous.timeSeconds);
  const toMs = (seconds: number | undefined): number | undefined => seconds && seconds * 1000;
  return {
    timeSeconds,
    v3PerSecond: rate('grpc_server_started_total'),
    v2PerSecond: rate('etcd_http_received_total'),
    fsyncMs: toMs(quantile(intervals, 'etcd_disk_wal_fsync_duration_seconds', 0.99)),
    requestMs: toMs(
      quantile(
        intervals,
        'grpc_server_handling_seconds',
        0.99,
        (labels) => labels['grpc_service'] === 'etcdserverpb.KV',
      ),
    ),
  };
}

/** A gRPC proxy lists proxies, which have no IDs. It passes on the status and metrics of one member. */
async function listMembers(): Promise<MemberList> {
  const list = await call<Partial<MemberList>>('cluster/member/list', {}, probe);
  if (list.members?.some(({ ID }) => ID)) return list as MemberList;
  const [{ header }, { metrics }] = await Promise.all([
    call<{ header: Header }>('maintenance/status', {}, probe),
    scrapeAt(endpoint.value),
  ]);
  if (metrics === undefined) throw new ApiError('unavailable', 'The proxy returns no metrics of a member.');
  const peers = peerIdsOf(metrics)
    .map((id) => ({ ID: BigInt(`0x${id}`).toString(), isUnlisted: true }))
    .filter(({ ID }) => ID !== header.member_id);
  return { header, members: [{ ID: header.member_id, clientURLs: [] }, ...peers], isProxied: true };
}

async function readCluster(previous: Cluster | undefined): Promise<Cluster> {
  const { header, members: listed, isProxied = false } = await listMembers();
  const timeSeconds = Date.now() / 1000;
  const [{ response: status }, ...scraped] = await Promise.all([
    tryCall<{ leader?: string; errors?: string[] }>('maintenance/status', {}),
    ...listed.map(async (member) => ({
      ...member,
      ...(await scrapeMember(member.ID, member.ID === header.member_id ? [endpoint.value] : basesOf(member))),
    })),
  ]);
  const own = scraped.find(({ ID }) => ID === header.member_id);
  const isLed = hasLeader(own ?? {}) ?? (status === undefined || status.leader !== undefined);
  // Without a leader, the read would only time out and delay the status update.
  const { readMs, isStalled = false } = isLed ? await timeRead() : {};
  const leaderId = status?.leader ?? scraped.find(({ metrics }) => metrics?.sum('etcd_server_is_leader'))?.ID;
  const witness = scraped.find(({ ID }) => ID === leaderId)?.metrics ?? own?.metrics;
  const isUp = ({ ID, metrics }: ListedMember & Scrape): boolean => {
    // A member that responds but is cut off from the leader does not count towards the quorum.
    if (metrics !== undefined) return leaderId === undefined || metrics.sum('etcd_server_has_leader') > 0;
    const connections = witness?.sum('etcd_network_active_peers', (labels) => labels['Remote'] === hexId(ID));
    return ID === header.member_id || (connections ?? 0) > 0;
  };
  const members = scraped
    .map((member): Member => {
      const before = previous?.members.find(({ ID }) => ID === member.ID);
      return {
        ...member,
        name: member.name ?? hexId(member.ID),
        isLearner: member.isLearner === true,
        isLeader: member.ID === leaderId,
        isUp: isUp(member),
        wasReached: member.metrics !== undefined || before?.wasReached === true,
        earlierMetrics: before?.metrics,
        statusErrors: member === own ? status?.errors : undefined,
      };
    })
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const points = previous ? [...previous.points, { ...measure(previous, members, timeSeconds), readMs }] : [];
  return {
    header,
    members,
    isProxied,
    current: members.find(({ ID }) => ID === header.member_id),
    hasLeader: isLed,
    isStalled,
    timeSeconds,
    points: points.slice(-CHART_POINTS),
  };
}

/** Takes the first member that responds with a leader, or else any that responds. */
async function failOver({ members, current }: Cluster): Promise<boolean> {
  const others = members.filter((member) => member !== current && !member.isLearner);
  const scrapes = others.map((member) => scrapeMember(member.ID, [...basesOf(member), HOME]));
  const led = scrapes.map(async (scrape) => (hasLeader(await scrape) ? scrape : Promise.reject()));
  const found = await Promise.any(led).catch(async () =>
    (await Promise.all(scrapes)).find(({ base }) => base),
  );
  if (found?.base !== undefined) endpoint.set(found.base);
  return found !== undefined;
}

async function refresh(): Promise<void> {
  const { data } = cluster.value;
  try {
    const next = await readCluster(data).catch(async (error: unknown) => {
      if (data === undefined || !isKind(error, 'unavailable')) throw error;
      cluster.set({ data, error: error as Error });
      if (!(await failOver(data))) throw error;
      return readCluster(data);
    });
    // If this member has no leader, switch to one that has. A partitioned member still responds, but cannot serve requests.
    const better = next.hasLeader ? undefined : next.members.find((one) => !one.isLearner && hasLeader(one));
    if (better?.base !== undefined) endpoint.set(better.base);
    cluster.set({ data: next });
  } catch (error) {
    cluster.set({ data, error: error as Error });
  }
}

export async function pollCluster(): Promise<never> {
  session.subscribe(() => refused.clear());
  for (;;) {
    const isActive = isVisible.value && !needsSignIn.value;
    if (isActive) await refresh();
    const { data, error } = cluster.value;
    const isStarting = data !== undefined && error === undefined && data.points.length < FIRST_POLLS - 1;
    const intervalMs = isStarting ? FIRST_POLL_INTERVAL_MS : POLL_INTERVAL_MS;
    await sleep(isActive && !needsSignIn.value ? intervalMs : POLL_INTERVAL_MS / 10);
  }
}
