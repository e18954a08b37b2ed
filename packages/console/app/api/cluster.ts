// Polls the member list and each member's /metrics, and fails over when the current member stops responding.
import { hexId } from '../../src/model/format.ts';
import { type Interval, increase, Metrics, quantile } from '../../src/model/metrics.ts';
import { CHART_POINTS, POLL_INTERVAL_MS, PROBE_TIMEOUT_MS } from '../limits.ts';
import { isVisible, Shared } from '../state.ts';
import { call, type Header, needsSignIn } from './gateway.ts';
import { endpoint, HOME, isKind, send, sleep } from './http.ts';
import { session } from './session.ts';

interface ListedMember {
  readonly ID: string;
  readonly name?: string;
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
}

/** A URL at which a member has identified itself, and its metrics. */
interface Scrape {
  readonly base?: string;
  readonly metrics?: Metrics;
}

export interface Member extends ListedMember, Scrape {
  readonly name: string;
  readonly isLearner: boolean;
  readonly isLeader: boolean;
  readonly isUp: boolean;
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
  /** The member that requests go to. */
  readonly current: Member | undefined;
  readonly hasLeader: boolean;
  readonly alarms: readonly string[];
  readonly timeSeconds: number;
  readonly points: readonly Point[];
}

export const cluster = new Shared<{ readonly data?: Cluster | undefined; readonly error?: Error }>({});

const probe = { timeoutMs: PROBE_TIMEOUT_MS };
/** Probes that this user may not make. Repeating them would fill the audit log. */
const refused = new Set<string>();

async function tryCall<T>(method: string, request: object): Promise<T | undefined> {
  if (refused.has(method)) return undefined;
  try {
    return await call<T>(method, request, probe);
  } catch (error) {
    if (isKind(error, 'forbidden')) refused.add(method);
    return undefined;
  }
}

/** From the browser, an advertised URL such as localhost may lead to another server, so the ID is checked. */
async function scrape(id: string, bases: readonly string[]): Promise<Scrape> {
  for (const base of bases) {
    const text = await send('/metrics', {}, { ...probe, base })
      .then((response) => response.text())
      .catch(() => '');
    const metrics = new Metrics(text);
    if (metrics.label('etcd_server_id', 'server_id') === hexId(id)) return { base, metrics };
  }
  return {};
}

function basesOf({ ID, clientURLs = [] }: ListedMember): readonly string[] {
  return session.value.relay ? [`${HOME}/members/${ID}`] : clientURLs;
}

async function timeRead(): Promise<number | undefined> {
  const startedMs = performance.now();
  const key = btoa(session.value.readable[0]?.start ?? '\0');
  return (await tryCall<object>('kv/range', { key, count_only: true })) && performance.now() - startedMs;
}

function measure(previous: Cluster, members: readonly Member[], timeSeconds: number): Omit<Point, 'readMs'> {
  const intervals = members.flatMap(({ ID, metrics }): Interval[] => {
    const before = previous.members.find((member) => member.ID === ID)?.metrics;
    return before && metrics ? [[before, metrics]] : [];
  });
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

async function readCluster(previous: Cluster | undefined): Promise<Cluster> {
  const { header, members: listed } = await call<{ header: Header; members: ListedMember[] }>(
    'cluster/member/list',
    {},
    probe,
  );
  const readMs = await timeRead();
  const status = await tryCall<{ leader?: string; errors?: string[] }>('maintenance/status', {});
  const timeSeconds = Date.now() / 1000;
  const scraped = await Promise.all(
    listed.map(async (member) => ({
      ...member,
      ...(await scrape(member.ID, member.ID === header.member_id ? [endpoint.value] : basesOf(member))),
    })),
  );
  const own = scraped.find(({ ID }) => ID === header.member_id)?.metrics;
  const leaderId = status?.leader ?? scraped.find(({ metrics }) => metrics?.sum('etcd_server_is_leader'))?.ID;
  const witness = scraped.find(({ ID }) => ID === leaderId)?.metrics ?? own;
  const isUp = ({ ID, metrics }: ListedMember & Scrape): boolean => {
    // A member that responds but is cut off from the leader does not count towards the quorum.
    if (metrics !== undefined) return leaderId === undefined || metrics.sum('etcd_server_has_leader') > 0;
    const connections = witness?.sum('etcd_network_active_peers', (labels) => labels['Remote'] === hexId(ID));
    return ID === header.member_id || (connections ?? 0) > 0;
  };
  const members = scraped
    .map((member) => ({
      ...member,
      name: member.name ?? hexId(member.ID),
      isLearner: member.isLearner === true,
      isLeader: member.ID === leaderId,
      isUp: isUp(member),
    }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  // The Alarm RPC would append a log entry at every poll.
  const alarms = ['NOSPACE', 'CORRUPT'].filter(
    (alarm) =>
      status?.errors?.some((error) => error.includes(alarm)) ||
      own?.sum('etcd_debugging_server_alarms', (labels) => labels['alarm_type'] === alarm),
  );
  const points = previous ? [...previous.points, { ...measure(previous, members, timeSeconds), readMs }] : [];
  return {
    header,
    members,
    current: members.find(({ ID }) => ID === header.member_id),
    hasLeader: leaderId !== undefined || own?.sum('etcd_server_has_leader') === 1,
    alarms,
    timeSeconds,
    points: points.slice(-CHART_POINTS),
  };
}

async function failOver({ members, current }: Cluster): Promise<boolean> {
  const others = members.filter((member) => member !== current && !member.isLearner);
  const scrapes = await Promise.all(others.map((member) => scrape(member.ID, [HOME, ...basesOf(member)])));
  const base = scrapes.find(({ metrics }) => metrics !== undefined)?.base;
  if (base !== undefined) endpoint.set(base);
  return base !== undefined;
}

async function refresh(): Promise<void> {
  const { data } = cluster.value;
  try {
    const next = await readCluster(data).catch(async (error: unknown) => {
      if (data === undefined || !isKind(error, 'unavailable') || !(await failOver(data))) throw error;
      return readCluster(data);
    });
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
    await sleep(isActive && !needsSignIn.value ? POLL_INTERVAL_MS : POLL_INTERVAL_MS / 10);
  }
}
