// What a million leases cost three members: memory, a restart and a change of leader.
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import type { GrpcChannel } from '@quorate/wire';
import { openChannels } from '../load.ts';
import { findLeader, type RunningCluster, type RunningServer } from '../servers.ts';
import type { ClusterWorkload, Figure } from '../workload.ts';

const LEASES = 1_000_000;
const IN_FLIGHT = 1000;
const SETTLE_MS = 3000;
const FAILOVER_TIMEOUT_MS = 120_000;
const { path, request } = services.Lease.LeaseGrant;
const GRANT = request.encode(request.create({ TTL: 30 * 86_400 }));

/** @returns the seconds that `use` took */
async function timed(
  { port }: RunningServer,
  use: (channel: GrpcChannel) => Promise<unknown>,
): Promise<number> {
  const [channel] = (await openChannels(port, 1)) as [GrpcChannel];
  const startMs = performance.now();
  await use(channel).finally(() => channel.close({ force: true }));
  return (performance.now() - startMs) / 1000;
}

function grantAll(channel: GrpcChannel): Promise<unknown> {
  let left = LEASES;
  const grant = async (): Promise<void> => {
    while (left-- > 0) await channel.unary(path, GRANT);
  };
  return Promise.all(Array.from({ length: IN_FLIGHT }, grant));
}

async function grantOne(channel: GrpcChannel): Promise<unknown> {
  for (const endMs = performance.now() + FAILOVER_TIMEOUT_MS; ;) {
    try {
      return await channel.unary(path, GRANT, { timeoutMs: 100 });
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
  }
}

async function runCluster(cluster: RunningCluster): Promise<Figure[]> {
  const loadSeconds = await timed(await findLeader(cluster), grantAll);
  await sleep(SETTLE_MS);
  const leader = await findLeader(cluster);
  const followers = cluster.members.filter((member) => member !== leader);
  const [follower] = followers as [RunningServer];
  const figures: Figure[] = [
    { name: 'granted at', unit: 'leases/s', value: LEASES / loadSeconds },
    { name: 'RSS of the leader', unit: 'MiB', value: leader.rssMb() },
    { name: 'RSS of a follower', unit: 'MiB', value: follower.rssMb() },
    { name: 'restart', unit: 's', value: await follower.restart() },
  ];
  await sleep(SETTLE_MS);
  figures.push({ name: 'RSS after restart', unit: 'MiB', value: follower.rssMb() });
  await leader.kill();
  // Only the new leader has to take the leases over, so both survivors must respond.
  const seconds = await Promise.all(followers.map((member) => timed(member, grantOne)));
  return [...figures, { name: 'leader change', unit: 's', value: Math.max(...seconds) }];
}

export const leases: ClusterWorkload = {
  name: '1 M leases',
  what: 'a million leases of 30 days without keys on three members; a follower restarts, then the leader is killed and both others grant a lease',
  runCluster,
};
