// The sections of docs/BENCHMARKS.md. Each can be measured separately.
import type { Contender } from './programs.ts';
import type { ClusterWorkload, Workload } from './workload.ts';
import { authV2, authV3 } from './workloads/auth.ts';
import { clusterIdle, failover } from './workloads/cluster.ts';
import { get, put, putOneClient, range, txn } from './workloads/key-value.ts';
import { kubernetes } from './workloads/kubernetes.ts';
import { largeStores } from './workloads/large-store.ts';
import { production, watchers } from './workloads/production.ts';
import { proxyWorkloads, v2ProxyGet } from './workloads/proxies.ts';
import { scale } from './workloads/scale.ts';
import { stalls } from './workloads/stalls.ts';
import { start } from './workloads/start.ts';
import { v2Get, v2Put } from './workloads/v2.ts';
import { watch } from './workloads/watch.ts';

export interface Section {
  /** The name on the command line. */
  readonly id: string;
  readonly title: string;
  readonly note?: string;
  /** What Quorate is compared with. */
  readonly baseline?: Contender;
  /** A program on the PATH without which the section is skipped. */
  readonly needs?: string;
  /** Runs only when named. */
  readonly onDemand?: boolean;
  readonly workloads: readonly (Workload | ClusterWorkload)[];
}

const baseline = 'go-etcd';

export const sections: readonly Section[] = [
  {
    id: 'production',
    title: 'Three members with mutual TLS',
    baseline,
    needs: 'go',
    workloads: [production],
  },
  { id: 'watchers', title: 'Watch latency', baseline, needs: 'go', workloads: [watchers] },
  {
    id: 'kubernetes',
    title: 'Under kube-apiserver',
    baseline,
    needs: 'kube-apiserver',
    workloads: [kubernetes],
  },
  {
    id: 'large-store',
    title: 'Large stores',
    note:
      'One plaintext member with a warm page cache. The snapshot is streamed to a client that discards it. ' +
      'The new member is a learner, timed from its start until it counts all keys.',
    baseline,
    workloads: largeStores,
  },
  {
    id: 'v2',
    title: 'The v2 API',
    note: 'One plaintext member. The comparison uses an older Go etcd, because 3.6 removed the v2 API.',
    baseline: 'go-etcd-v2',
    workloads: [v2Get, v2Put, v2ProxyGet],
  },
  {
    id: 'auth',
    title: 'Authentication',
    note: 'One plaintext member, with authentication disabled and enabled in alternation.',
    workloads: [authV3, authV2],
  },
  {
    id: 'proxies',
    title: 'Proxies',
    note: 'Both proxies forward to a plaintext Quorate member. Proxy CPU includes loading the keys and the warm-up.',
    baseline,
    workloads: proxyWorkloads,
  },
  {
    id: 'single',
    title: 'One plaintext member',
    note: "This is Quorate's best case: small values, no TLS, no replication, and its own client, which batches socket writes.",
    baseline,
    workloads: [put, putOneClient, get, range, txn, watch, start],
  },
  { id: 'failover', title: 'Failover', baseline, workloads: [failover] },
  { id: 'scale', title: 'Millions of keys', baseline, onDemand: true, workloads: [scale] },
  { id: 'stalls', title: 'Latency during maintenance', baseline, onDemand: true, workloads: [stalls] },
  { id: 'idle', title: 'Idle CPU', baseline, onDemand: true, workloads: [clusterIdle] },
];
