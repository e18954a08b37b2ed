// Failover time and idle CPU of three members.

import { setTimeout as sleep } from 'node:timers/promises';
import { PutRequest } from '@quorate/proto';
import { backgroundLoad, startCrowd } from '../go-load.ts';
import { openChannels } from '../load.ts';
import { findLeader, type RunningServer } from '../servers.ts';
import type { ClusterWorkload, Figure } from '../workload.ts';
import { keyOf } from './key-value.ts';

const VALUE = Buffer.alloc(128, 'v');
const PUT = '/etcdserverpb.KV/Put';
const IDLE_SECONDS = 30;
/** A process may spend its first seconds on JIT compilation. Both systems get the same time to settle. */
const SETTLE_SECONDS = 30;

function randomPut(): Uint8Array {
  return PutRequest.encode(PutRequest.create({ key: keyOf(Math.floor(Math.random() * 1e6)), value: VALUE }));
}

export const clusterIdle: ClusterWorkload = {
  name: 'idle, 3 members',
  what: `CPU of all three over ${IDLE_SECONDS} s without requests, ${SETTLE_SECONDS} s after their start`,
  runCluster: async (cluster) => {
    await sleep(SETTLE_SECONDS * 1000);
    const cpuSeconds = (): number => cluster.members.reduce((sum, member) => sum + member.cpuSeconds(), 0);
    const before = cpuSeconds();
    await sleep(IDLE_SECONDS * 1000);
    const share = (cpuSeconds() - before) / IDLE_SECONDS / cluster.members.length;
    return [{ name: 'CPU per member', unit: '% of a core', value: share * 100 }];
  },
};

const CROWD_CLIENTS = 5000;
const CROWD_RATE = 500;
const CROWD_WARM_UP_MS = 3000;

export const crowd: ClusterWorkload = {
  name: 'crowd',
  what:
    `${CROWD_CLIENTS} Go clients with mutual TLS, one connection and one watch each, and ${CROWD_RATE} puts and ${CROWD_RATE} gets a second. ` +
    'After SIGKILL of a follower, each of its clients connects to another member, resumes its watch, and waits for the event of its own put',
  mutualTls: true,
  runCluster: async (cluster) => {
    const job = { connections: 2, clients: 2, keys: CROWD_CLIENTS, valueBytes: 256, rate: CROWD_RATE };
    const leader = await findLeader(cluster);
    const victim = cluster.members.find((member) => member !== leader) as RunningServer;
    const others = cluster.members.filter((member) => member !== victim);
    const clients = await startCrowd(cluster, { ...job, connections: CROWD_CLIENTS });
    // These loads run in separate processes, so that they do not queue behind the crowd's handshakes in the generator.
    const gets = await backgroundLoad(cluster, { ...job, operation: 'get', keys: 100 }, others);
    const puts = await backgroundLoad(cluster, { ...job, operation: 'put' }, others);
    try {
      await sleep(CROWD_WARM_UP_MS);
      await Promise.all([gets.take(), puts.take()]);
      const killedMs = performance.now();
      await Promise.all([victim.kill(), clients.ask()]);
      const seconds = (performance.now() - killedMs) / 1000;
      const [get, put] = await Promise.all([gets.take(), puts.take()]);
      return [
        { name: 'all resumed', unit: 's', value: seconds },
        { name: 'get p99 of the others', unit: 'ms', value: get.p99Ms },
        { name: 'put p99 of the others', unit: 'ms', value: put.p99Ms },
      ];
    } finally {
      for (const load of [gets, puts, clients]) void load.stop();
    }
  },
};

export const failover: ClusterWorkload = {
  name: 'failover',
  what: 'SIGKILL of the leader; time until another member has accepted a write (election timeout 1 s)',
  runCluster: async (cluster) => {
    const leader = await findLeader(cluster);
    const [survivor] = cluster.members.filter((member) => member !== leader);
    const [channel] = await openChannels((survivor as RunningServer).port, 1);
    await channel?.unary(PUT, randomPut());
    const killed = performance.now();
    const dead = leader.kill();
    const figures: Figure[] = [];
    while (figures.length === 0) {
      try {
        await channel?.unary(PUT, randomPut(), { timeoutMs: 100 });
        figures.push({ name: 'first write', unit: 's', value: (performance.now() - killed) / 1000 });
      } catch {
        if (performance.now() - killed > 30_000) throw new Error('no write was accepted within 30 s');
      }
    }
    await dead;
    channel?.close({ force: true });
    return figures;
  },
};
