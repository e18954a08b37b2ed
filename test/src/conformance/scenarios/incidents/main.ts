// Runs the incidents of a plan on one cluster, and prints the outcomes of each as a line of JSON: main SIDE PLAN.
import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { prefixRangeEnd, utf8Bytes, utf8Text } from '@quorate/base';
import { EtcdClient } from '@quorate/client';
import {
  findLeader,
  peerHostOf,
  type RunningServer,
  type Setup,
  startServer,
} from '../../../../../bench/dist/servers.js';
import { sleep } from '../../../harness/cluster.ts';
import { MockS3 } from '../../../harness/mock-s3.ts';
import { retry, run, whenOk } from '../scenario.ts';
import { ROOT } from '../shedding/clients.ts';
import { Application } from './application.ts';
import { BALANCER_URL, DRIVERS, ROWS, startBalancer } from './clients.ts';
import { startDatabase } from './database.ts';
import {
  endsProcess,
  FAULTS,
  type Incident,
  type Outcome,
  type Outcomes,
  type Plan,
  requestGapMs,
  requestsOf,
  type Side,
} from './table.ts';

const COMPACTION_GAP_MS = 1000;
/** A watch that stays silent for this long in a healthy cluster counts as lost. */
const SETTLE_MS = 20_000;

assert.ok(
  process.ppid === 1 && Object.keys(networkInterfaces()).join() === 'lo',
  'start it with `npm run conformance`',
);
const plan: Plan = JSON.parse(process.argv[3] as string);
const side = process.argv[2] as Side;
const contender = side === 'pair' ? 'quorate' : side;
const PORTS = [27_100, 27_102, 27_104].slice(0, side === 'pair' ? 2 : 3);
for (const port of PORTS) await run('ip', ['address', 'add', peerHostOf(port), 'dev', 'lo']);
const bucket = new Map<string, Uint8Array>();
const members = await Promise.all(
  PORTS.map(async (port) => startServer(contender, port, await setupOf(port), PORTS)),
);
const urls = members.map(({ url }) => url);
if (plan.hasAuth) await enableAuth();
startBalancer(PORTS);
const [drivers, database] = await Promise.all([
  Promise.all(plan.libraries.map((library) => DRIVERS[library](urls))),
  plan.hasPatroni ? startDatabase(PORTS) : undefined,
]);
for (const [at, incident] of plan.incidents.entries())
  console.log(JSON.stringify(await stage(incident, `i${at}/`)));
process.exit(0);

async function setupOf(port: number): Promise<Setup> {
  const flags = ['--bcrypt-cost=4'];
  if (side === 'pair') {
    // Each member finds the bucket at its own peer address, so that a partition cuts it off from the witness too.
    const s3 = await MockS3.start(undefined, { host: peerHostOf(port), objects: bucket });
    Object.assign(process.env, s3.environment);
    flags.push(`--witness-url=${s3.url('pair')}`);
  }
  const ownVolumes = plan.incidents.some(
    ({ fault }) => fault === 'full disk' || fault === 'frozen file system',
  );
  return { ownPeerHosts: true, hangsSyncs: true, ownVolumes, flags };
}

async function untilProtected(): Promise<void> {
  for (const url of urls)
    await retry(async () => assert.match(await whenOk(`${url}/metrics`), /state="protected"} 1/));
}

async function enableAuth(): Promise<void> {
  for (const [path, body] of Object.entries({
    'user/add': { name: ROOT.username, password: ROOT.password },
    'user/grant': { user: ROOT.username, role: 'root' },
    enable: {},
  })) {
    const response = await fetch(`${urls[0]}/v3/auth/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
    assert.ok(response.ok, await response.text());
  }
}

function operatorOf({ url }: RunningServer): EtcdClient {
  return new EtcdClient({ endpoints: [url], timeoutMs: 5000, ...(plan.hasAuth ? ROOT : {}) });
}

async function makeLeader(target: RunningServer): Promise<void> {
  const leader = await findLeader({ members });
  if (leader === target) return;
  const id = /server_id="(\w+)"/.exec(await whenOk(`${target.url}/metrics`))?.[1];
  const operator = operatorOf(leader);
  await operator.maintenance.moveLeader(BigInt(`0x${id}`)).finally(() => operator.close());
}

async function metric(url: string, name: string): Promise<number> {
  return Number((await whenOk(`${url}/metrics`)).match(`\n${name} (.*)`)?.[1]);
}

/** The versions of the keys with a prefix. */
async function list(operator: EtcdClient, key: string): Promise<Map<string, number>> {
  const { kvs } = await retry(() => operator.kv.range({ key, rangeEnd: prefixRangeEnd(utf8Bytes(key)) }));
  return new Map(kvs.map((kv) => [utf8Text(kv.key), kv.version]));
}

/**
 * Resolves when every client has its watches and its lease, and waits for its lock.
 * @returns false if a Go member has rejected a token that another had just issued, which it sometimes does in a healthy cluster
 */
async function openAll(
  applications: readonly Application[],
  operator: EtcdClient,
  victim: RunningServer,
  prefix: string,
  { seconds }: Incident,
): Promise<boolean> {
  const endpoints = { all: [...new Set([victim.url, ...urls])], one: [victim.url], balancer: [BALANCER_URL] };
  // Long enough that no lease depends on the moment of its last renewal.
  const leaseSeconds = plan.isUntimed === true ? 600 : 2 * seconds + 20;
  await whenOk(`${BALANCER_URL}/readyz`);
  for (const { lockName } of applications) await retry(() => operator.put(`${lockName}/holder`, ''));
  await Promise.all(
    applications.map((one) =>
      one.open(endpoints[one.row.endpoints], plan.hasAuth ? ROOT.password : '-', leaseSeconds),
    ),
  );
  const errors = (): string[] => applications.flatMap((one) => one.errors);
  await retry(async () => {
    if (errors().length > 0) return;
    for (const key of ['quiet', 'busy']) await operator.put(prefix + key, 'begin');
    const keys = [...(await list(operator, prefix)).keys()];
    for (const { row, isWatching, leaseKey, lockName } of applications) {
      assert.ok(isWatching, `${row.name} watches`);
      assert.equal(keys.includes(leaseKey), row.holds.includes('lease'), `the lease of ${row.name}`);
      assert.equal(
        keys.filter((key) => key.startsWith(`${lockName}/`)).length > 1,
        row.holds.includes('lock'),
        `the lock of ${row.name}`,
      );
    }
  });
  if (contender === 'go-etcd' && errors().some((error) => error.includes('invalid auth token'))) return false;
  assert.deepEqual(errors(), []);
  // The Go client's lock would fail if the first compaction came between its key and its watch.
  const watches = applications.flatMap(({ row }) =>
    row.holds.filter((what) => what.endsWith('watch') || (what === 'lock' && row.library === 'go')),
  );
  await retry(async () => {
    const counts = await Promise.all(urls.map((url) => metric(url, 'etcd_debugging_mvcc_watcher_total')));
    assert.ok(counts.reduce((sum, count) => sum + count) >= watches.length, 'every watch is open');
  });
  return true;
}

/** Writes the busy key, and compacts up to the write before. @returns the function that stops it */
function keepBusy(operator: EtcdClient, prefix: string, { fault }: Incident): () => Promise<void> {
  let isStopped = false;
  let revision = 0;
  const step = async (): Promise<void> => {
    const previous = revision;
    revision = (await operator.kv.put(`${prefix}busy`, 'busy')).header?.revision ?? 0;
    // With a restart, either server would lose the watches that happen to be on that member.
    if (previous > 0 && !endsProcess(fault)) await operator.kv.compact({ revision: previous });
  };
  const running = (async () => {
    while (!isStopped)
      await step()
        .catch(() => {})
        .then(() => sleep(COMPACTION_GAP_MS));
  })();
  return () => {
    isStopped = true;
    return running;
  };
}

/** @returns the keys of the acknowledged puts, once every request has ended */
async function sendRequests(
  application: Application,
  offsetMs: number,
  incident: Incident,
): Promise<string[]> {
  const keys = await Promise.all(
    Array.from({ length: requestsOf(incident) }, (_, at) =>
      sleep(offsetMs + at * requestGapMs(incident)).then(() => application.request()),
    ),
  );
  return application.row.library === 'kubernetes' ? [] : keys.filter((key) => key !== undefined);
}

async function stage(incident: Incident, prefix: string): Promise<Outcomes> {
  const victimPort = (await database?.memberPort()) ?? PORTS[0];
  if (side === 'pair') await untilProtected();
  const victim = members.find(({ port }) => port === victimPort) as RunningServer;
  const other = members.find((member) => member !== victim) as RunningServer;
  await retry(() => makeLeader(incident.hitsLeader ? victim : other));
  const operator = operatorOf(other);
  const outcomes: Outcomes = {};
  const applications: Application[] = [];
  for (const row of ROWS) {
    const driver = drivers[plan.libraries.indexOf(row.library)];
    if (driver === undefined) continue;
    const outcome: Outcome = { requests: 0, failed: [], lost: [] };
    outcomes[row.name] = outcome;
    for (let copy = 0; copy < (row.copies ?? 1); copy++)
      applications.push(new Application(row, driver, prefix, applications.length, outcome));
  }
  if (!(await openAll(applications, operator, victim, prefix, incident))) {
    for (const application of applications) application.close([]);
    operator.close();
    return stage(incident, `again-${prefix}`);
  }
  const stopWriting = keepBusy(operator, prefix, incident);
  const begun = await metric(other.url, 'etcd_debugging_mvcc_current_revision');
  if (!endsProcess(incident.fault))
    await retry(async () =>
      assert.ok((await metric(victim.url, 'etcd_debugging_mvcc_compact_revision')) > begun),
    );
  await database?.begin();

  const repair = await FAULTS[incident.fault](victim, members);
  const [acknowledged] = await Promise.all([
    Promise.all(
      applications.map((one, at) =>
        sendRequests(one, (at * requestGapMs(incident)) / applications.length, incident),
      ),
    ),
    sleep(incident.seconds * 1000).then((): unknown => repair()),
  ]);
  await Promise.all(urls.map((url) => whenOk(`${url}/readyz`)));
  await stopWriting();

  for (const { lockName } of applications) await retry(() => operator.delete(`${lockName}/holder`));
  const deadlineMs = performance.now() + SETTLE_MS;
  for (const key of ['quiet', 'busy']) await retry(() => operator.put(prefix + key, 'end'));
  while (applications.some(({ isSettled }) => !isSettled) && performance.now() < deadlineMs) await sleep(100);
  const stored = await list(operator, prefix);
  for (const [at, application] of applications.entries()) {
    const { name, library } = application.row;
    // npm's etcd3 repeats a write that has timed out, on either server.
    const maxVersion = library === 'etcd3' ? Number.POSITIVE_INFINITY : 1;
    for (const key of acknowledged[at] ?? []) {
      const version = stored.get(key) ?? 0;
      assert.ok(version >= 1 && version <= maxVersion, `a put of ${name} was applied ${version} times`);
    }
    application.close([...stored.keys()]);
  }
  if (database !== undefined) outcomes['Patroni'] = await database.end();
  operator.close();
  return outcomes;
}
