// Gathers the facts for doctor's checks, and summarizes the cluster's state for every page.
import { hexId, type MemberFacts, settingsOf, type Verdict } from '@quorate/admin';
import { type AuthState, assessHealth, type Health, inferOpenPorts } from '../../src/model/health.ts';
import { AUTH_POLL_INTERVAL_MS, MAINTENANCE_TIMEOUT_MS, POLL_INTERVAL_MS } from '../limits.ts';
import { isVisible, Shared, servesV2 } from '../state.ts';
import { v2Access, v3Access } from './access.ts';
import { type Cluster, cluster } from './cluster.ts';
import { AUTH_TOKEN, call, needsSignIn, renewal } from './gateway.ts';
import { endpoint, isKind, sleep } from './http.ts';
import { hasLeader, type Scrape, scrapeAt } from './scrape.ts';
import { currentConnection, dropV2User, followAuthChange, session } from './session.ts';

export interface Status {
  /** Undefined while the member list cannot be read. */
  readonly health?: Health;
  /** Why requests fail, if they do. */
  readonly outage?: Omit<Verdict, 'tone'> | undefined;
  /** True only if the member in use is known to have a leader and to serve reads. */
  readonly isServing: boolean;
}

export const status = new Shared<Status>({ isServing: false });

const DISCONNECTED = {
  title: 'Disconnected',
  detail: 'The member is not responding. The console tries the others, and reconnects automatically.',
};
const LEADERLESS = {
  title: 'This member has no leader',
  detail:
    'The cluster has lost quorum, or this member is cut off from it. Run etcdctl doctor, which needs no login.',
};

let auth: AuthState = {};
/** By member ID, from the last comparison. */
let hashes = new Map<string, MemberFacts['hash']>();
/** Whether the member's metrics show no leader. This is known even without the member list, which needs a login. */
let isLeaderless = false;
/** Rises with every change of the v3 users and roles, and when authentication is disabled. */
let authRevision: number | undefined;

function healthOf({ members, timeSeconds, isStalled }: Cluster): Health {
  const facts = members.map(
    (member): MemberFacts => ({
      ...member,
      id: hexId(member.ID),
      url: member.clientURLs?.[0],
      hash: hashes.get(member.ID),
      openPorts: member.metrics && inferOpenPorts(member, auth),
    }),
  );
  const neverReached = members.filter(({ wasReached }) => !wasReached).map(({ name }) => name);
  return assessHealth(
    { members: facts, nowMs: timeSeconds * 1000, connection: currentConnection() },
    { neverReached, isStalled },
  );
}

function currentStatus(): Status {
  const { data, error } = cluster.value;
  if (data === undefined || error !== undefined || needsSignIn.value) {
    const isSilent = isKind(error, 'unavailable');
    return { isServing: false, outage: isLeaderless ? LEADERLESS : isSilent ? DISCONNECTED : undefined };
  }
  const health = healthOf(data);
  const outage = health.tolerance.tone === 'bad' ? health.tolerance : data.hasLeader ? undefined : LEADERLESS;
  return { health, outage, isServing: outage === undefined && !data.isStalled };
}

const authRevisionOf = ({ metrics }: Scrape = {}): number | undefined =>
  metrics?.sum('etcd_debugging_auth_revision') ?? authRevision;

function update(): void {
  if (!needsSignIn.value) authRevision = authRevisionOf(cluster.value.data?.current);
  // Take v2 support from the member's settings if it publishes them. Otherwise it becomes known only when a v2 request fails.
  const isServed = settingsOf(cluster.value.data?.current ?? {}).servesV2;
  if (isServed !== undefined && isServed !== servesV2.value) servesV2.set(isServed);
  status.set(currentStatus());
}

/** Hashing reads the whole store, so it runs only on request. @returns how many members were compared, and whether they agree */
export async function compareMembers({ members }: Cluster): Promise<{ count: number; agree: boolean }> {
  const reachable = members.filter(({ base, isUp, isLearner }) => base !== undefined && isUp && !isLearner);
  const revision = Math.min(
    ...reachable.map(({ metrics }) => metrics!.sum('etcd_debugging_mvcc_current_revision')),
  );
  const entries = await Promise.all(
    reachable.map(async ({ ID, base }) => {
      const { hash = 0, compact_revision: scope = '0' } = await call<{
        hash?: number;
        compact_revision?: string;
      }>('maintenance/hashkv', { revision }, { base, timeoutMs: MAINTENANCE_TIMEOUT_MS });
      return [ID, { scope, value: hash }] as const;
    }),
  );
  const scopes = new Set(entries.map(([, { scope }]) => Number(scope)));
  // At the compacted revision itself, the hash depends on whether a member has finished compacting.
  if (scopes.size > 1 || Math.max(...scopes) >= revision)
    throw new Error('The history has just been compacted. Compare again after the next write.');
  hashes = new Map(entries);
  update();
  return { count: entries.length, agree: new Set(entries.map(([, { value }]) => value)).size === 1 };
}

async function pollLeader(): Promise<never> {
  for (;;) {
    const isNeeded = isVisible.value && status.value.health === undefined;
    const scrape = isNeeded ? await scrapeAt(endpoint.value) : {};
    isLeaderless = hasLeader(scrape) === false;
    authRevision = authRevisionOf(scrape);
    if (isNeeded) update();
    await sleep(POLL_INTERVAL_MS);
  }
}

/**
 * Uses the token on the other members. A simple token expires on each member that does not see it, and a failover or the Activity
 * page would then need a new login.
 */
async function keepTokenAlive(): Promise<void> {
  if (sessionStorage.getItem(AUTH_TOKEN) === null) return;
  const others =
    cluster.value.data?.members.filter(({ base }) => base !== undefined && base !== endpoint.value) ?? [];
  await Promise.allSettled(
    others.map(({ base }) => call('maintenance/status', {}, { base, isOptional: true })),
  );
}

/** Asks for the v3 status only after a change and at long intervals, because Go etcd appends a log entry for each request. */
async function pollV3Auth(): Promise<never> {
  let [seen, dueMs] = [authRevision, 0];
  session.subscribe(() => {
    if (auth.v3 === false && session.value.user !== undefined && !renewal.value) dueMs = 0;
  });
  for (; ; await sleep(POLL_INTERVAL_MS / 10)) {
    seen ??= authRevision;
    const hasChanged = seen !== authRevision;
    if (!isVisible.value || !(hasChanged || (status.value.isServing && performance.now() >= dueMs))) continue;
    [seen, dueMs] = [authRevision, performance.now() + AUTH_POLL_INTERVAL_MS];
    const token = sessionStorage.getItem(AUTH_TOKEN);
    const v3 = await v3Access.isEnabled();
    auth = { ...auth, v3 };
    update();
    // After a new sign-in, the response may be out of date.
    if (hasChanged && token === sessionStorage.getItem(AUTH_TOKEN)) await followAuthChange(v3);
    await keepTokenAlive();
  }
}

/** The v2 API has no auth revision. */
async function pollV2Auth(): Promise<never> {
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    while (!isVisible.value || !status.value.isServing || !servesV2.value) await sleep(POLL_INTERVAL_MS / 10);
    const [was, { v2: user }] = [auth.v2, session.value];
    const v2 = await v2Access.isEnabled().catch(() => was);
    if (v2 === was) continue;
    auth = { ...auth, v2 };
    update();
    if (!v2 && user === session.value.v2 && was !== undefined) dropV2User();
    else if (was !== undefined) session.set({ ...session.value });
  }
}

export function pollHealth(): Promise<unknown> {
  cluster.subscribe(update);
  needsSignIn.subscribe(update);
  return Promise.all([pollLeader(), pollV3Auth(), pollV2Auth()]);
}
