// What clients notice when one member fails, and during a rolling restart. It may run only in a private network namespace.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, until } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import type { MockS3 } from '../../../test/dist/harness/mock-s3.js';
import { type IncidentResult, partition, suspend } from '../incidents.ts';
import { findLeader, type RunningCluster, type RunningServer } from '../servers.ts';
import type { Figure } from '../workload.ts';

const DEADLINE_MS = 5000;
const REQUEST_GAP_MS = 20;
const LIMIT_MS = 60_000;
/** Their renewals are spread evenly over the interval, which is a third of the TTL. */
const LEASES = { count: 5, ttlSeconds: 5 };
const LEASE_GAP_MS = (LEASES.ttlSeconds * 1000) / 3 / LEASES.count;
const RESTART_PASSES = 2;

export interface Witnessed {
  /** The S3 server of each member. */
  readonly servers: readonly MockS3[];
  untilProtected(): Promise<void>;
}

/** Each starts a fault, and returns the function that ends it. */
const FAULTS: Readonly<Record<string, (victim: RunningServer, s3?: MockS3) => () => unknown>> = {
  killed: (victim) => {
    victim.signal('SIGKILL');
    return () => victim.restart();
  },
  frozen: suspend,
  // From the bucket too, because a leader that still reaches it goes on by itself.
  'cut off': (victim, s3) => {
    const repair = partition(victim);
    if (s3 !== undefined) s3.outage = 'hang';
    return () => {
      if (s3 !== undefined) s3.outage = undefined;
      repair();
    };
  },
};

/** Starts a request at a steady rate, however long earlier ones take. The returned function stops, and waits for them. */
function pace(send: (number: number) => Promise<unknown>): () => Promise<PromiseSettledResult<unknown>[]> {
  const results: Promise<PromiseSettledResult<unknown>[]>[] = [];
  const timer = setInterval(() => results.push(Promise.allSettled([send(results.length)])), REQUEST_GAP_MS);
  return async () => {
    clearInterval(timer);
    return (await Promise.all(results)).flat();
  };
}

/** Each put has a new key, because the Go program fails if any key has been written twice. */
function put(client: EtcdClient): Promise<unknown> {
  return client.kv.put(randomUUID(), 'value', {}, { timeoutMs: DEADLINE_MS });
}

/** The fault lasts until a write has succeeded at the survivor, and each lease has been renewed after that or lost. */
async function failover(
  survivor: RunningServer,
  strike: () => () => unknown,
  recovered: () => Promise<void>,
): Promise<Figure[]> {
  const client = new EtcdClient({ endpoints: [survivor.url] });
  const leases: { id: bigint; renewedMs: number; isLost: boolean }[] = [];
  const keepers = [];
  while (leases.length < LEASES.count) {
    const { ID: id } = await client.lease.grant(LEASES.ttlSeconds);
    const lease = { id, renewedMs: 0, isLost: false };
    leases.push(lease);
    keepers.push(
      client.lease.keepAlive(id, {
        onRenewed: () => Object.assign(lease, { renewedMs: performance.now() }),
        onLost: () => Object.assign(lease, { isLost: true }),
      }),
    );
    await sleep(LEASE_GAP_MS);
  }
  const repair = strike();
  const struckMs = performance.now();
  let resumedMs = Number.POSITIVE_INFINITY;
  const stop = pace(async () => {
    await put(client);
    resumedMs = Math.min(resumedMs, performance.now());
  });
  await until(() => Number.isFinite(resumedMs), LIMIT_MS);
  // Go etcd lets the requests that it forwarded to the failed leader run into their deadline.
  void stop();
  await until(() => leases.every(({ renewedMs, isLost }) => isLost || renewedMs > resumedMs), LIMIT_MS);
  await repair();
  await recovered();
  // A former leader that returns must not revoke them either.
  for (const lease of leases) lease.isLost ||= (await client.lease.timeToLive(lease.id)).TTL < 0;
  for (const keeper of keepers) keeper.stop();
  client.close();
  return [
    { name: 'writes resume', unit: 's', value: (resumedMs - struckMs) / 1000 },
    { name: 'leases lost', unit: '', value: leases.filter(({ isLost }) => isLost).length },
  ];
}

export async function failovers(cluster: RunningCluster & Partial<Witnessed>): Promise<Figure[]> {
  const recovered = async (): Promise<void> => {
    for (const { url } of cluster.members)
      await eventually(
        `${url} to be ready`,
        LIMIT_MS,
        async () => (await fetch(`${url}/readyz`)).ok || undefined,
      );
    await cluster.untilProtected?.();
  };
  const figures: Figure[] = [];
  for (const [fault, strike] of Object.entries(FAULTS)) {
    for (const role of ['leader', 'follower']) {
      const leader = await findLeader(cluster);
      const follower = cluster.members.find((member) => member !== leader) as RunningServer;
      const [victim, survivor] = role === 'leader' ? [leader, follower] : [follower, leader];
      const s3 = cluster.servers?.[cluster.members.indexOf(victim)];
      const found = await failover(survivor, () => strike(victim, s3), recovered);
      figures.push(...found.map((figure) => ({ ...figure, row: `the ${role} is ${fault}` })));
    }
  }
  return figures;
}

/** Stops each member as soon as the one before it is ready. @param program bench/loadgen/incident */
export async function rollingRestart(cluster: RunningCluster, program: string): Promise<Figure[]> {
  const endpoints = cluster.members.map(({ url }) => url);
  const load = spawn(program, ['0', ...endpoints], { stdio: ['pipe', 'pipe', 'inherit'] });
  process.on('exit', () => load.kill());
  const exited = once(load, 'exit');
  const lines = createInterface(load.stdout)[Symbol.asyncIterator]();
  await lines.next();
  load.stdin.write('\n');
  const client = new EtcdClient({ endpoints });
  const stop = pace((number) =>
    number % 2 === 0 ? put(client) : client.kv.get('key', { timeoutMs: DEADLINE_MS }),
  );
  for (let pass = 0; pass < RESTART_PASSES; pass++) {
    const leader = await findLeader(cluster);
    const followers = cluster.members.filter((member) => member !== leader);
    for (const member of pass % 2 === 0 ? [leader, ...followers] : [...followers, leader])
      await member.restart();
  }
  const results = await stop();
  client.close();
  load.stdin.end();
  const go = JSON.parse((await lines.next()).value as string) as IncidentResult;
  if ((await exited)[0] !== 0) throw new Error('a put was lost or applied twice');
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []));
  console.error(`Go's client: ${go.failed} of ${go.requests} failed`, go.errors);
  console.error(`Quorate's client: ${errors.length} of ${results.length} failed`, new Set(errors));
  return [
    { row: 'rolling restart', name: "failed requests of Go's client", unit: '', value: go.failed },
    { row: 'rolling restart', name: "failed requests of Quorate's client", unit: '', value: errors.length },
  ];
}
