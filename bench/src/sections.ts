// The groups of workloads that are measured and stored together.

import { PLOTTED_INCIDENT } from './incidents.ts';
import type { Contender } from './programs.ts';
import type { AnyWorkload } from './workload.ts';
import { archive } from './workloads/archive.ts';
import { authV2, authV3 } from './workloads/auth.ts';
import { clusterIdle, crowd, failover } from './workloads/cluster.ts';
import { coldStore } from './workloads/cold-store.ts';
import { distance } from './workloads/distance.ts';
import { growth } from './workloads/growth.ts';
import { histories } from './workloads/histories.ts';
import { hugeStores } from './workloads/huge-store.ts';
import { incidentWorkloads, plottedIncident } from './workloads/incidents.ts';
import { commands, interfaces } from './workloads/interfaces.ts';
import { get, put, putLarge, putOneClient, range, txn } from './workloads/key-value.ts';
import { kubeNodes } from './workloads/kube-nodes.ts';
import { kubernetes } from './workloads/kubernetes.ts';
import { largeStores } from './workloads/large-store.ts';
import { leases } from './workloads/leases.ts';
import { memory } from './workloads/memory.ts';
import { mixes } from './workloads/mixes.ts';
import { noisyNeighbours } from './workloads/noisy-neighbour.ts';
import { coldStart, mainThread, production, watchers } from './workloads/production.ts';
import { proxyWorkloads, v2ProxyGet } from './workloads/proxies.ts';
import { scale } from './workloads/scale.ts';
import { slowDisk } from './workloads/slow-disk.ts';
import { stalls } from './workloads/stalls.ts';
import { start } from './workloads/start.ts';
import { v2Get, v2Put } from './workloads/v2.ts';
import { watch } from './workloads/watch.ts';
import { wear } from './workloads/wear.ts';
import { witness } from './workloads/witness.ts';

export interface Section {
  /** The name on the command line. */
  readonly id: string;
  /** What Quorate is compared with. */
  readonly baseline?: Contender;
  /** A program on the PATH without which the section is skipped. */
  readonly needs?: string;
  /** Runs only when named. */
  readonly onDemand?: boolean;
  readonly workloads: readonly AnyWorkload[];
}

const baseline = 'go-etcd';

export const sections: readonly Section[] = [
  { id: 'production', baseline, needs: 'go', workloads: [production] },
  { id: 'incidents', baseline, needs: 'go', onDemand: true, workloads: incidentWorkloads },
  { id: PLOTTED_INCIDENT, baseline, needs: 'go', onDemand: true, workloads: plottedIncident },
  { id: 'noisy-neighbour', baseline, needs: 'go', onDemand: true, workloads: noisyNeighbours },
  { id: 'slow-disk', baseline, needs: 'go', workloads: [slowDisk] },
  { id: 'distance', baseline, needs: 'go', onDemand: true, workloads: [distance] },
  { id: 'mixes', baseline, needs: 'go', onDemand: true, workloads: mixes },
  { id: 'cold-store', baseline, needs: 'nbdfuse', onDemand: true, workloads: [coldStore] },
  { id: 'cold-start', baseline, needs: 'go', workloads: [coldStart] },
  { id: 'ceiling', needs: 'go', workloads: [mainThread] },
  { id: 'watchers', baseline, needs: 'go', workloads: [watchers] },
  { id: 'kube-nodes', baseline, needs: 'go', onDemand: true, workloads: kubeNodes },
  { id: 'kubernetes', baseline, needs: 'kube-apiserver', workloads: [kubernetes] },
  { id: 'memory', baseline, needs: 'go', onDemand: true, workloads: [memory] },
  { id: 'failover', baseline, workloads: [failover] },
  { id: 'witness', baseline, needs: 'go', onDemand: true, workloads: [witness] },
  { id: 'crowd', baseline, needs: 'go', onDemand: true, workloads: [crowd] },
  { id: 'large-store', baseline, workloads: largeStores },
  { id: 'histories', baseline, onDemand: true, workloads: histories },
  { id: 'scale', baseline, onDemand: true, workloads: [scale] },
  { id: 'leases', baseline, onDemand: true, workloads: [leases] },
  { id: 'huge-store', onDemand: true, needs: 'go', workloads: hugeStores },
  { id: 'stalls', baseline, onDemand: true, workloads: [stalls] },
  { id: 'growth', onDemand: true, workloads: growth },
  { id: 'single', baseline, workloads: [put, putLarge, putOneClient, get, range, txn, watch, start] },
  { id: 'v2', baseline: 'go-etcd-v2', workloads: [v2Get, v2Put, v2ProxyGet] },
  { id: 'proxies', baseline, workloads: proxyWorkloads },
  { id: 'commands', baseline, needs: 'go', onDemand: true, workloads: commands },
  { id: 'interfaces', baseline, needs: 'go', onDemand: true, workloads: interfaces },
  { id: 'auth', workloads: [authV3, authV2] },
  { id: 'archive', onDemand: true, workloads: archive },
  { id: 'wear', baseline, needs: 'mkfs.ext4', onDemand: true, workloads: wear },
  { id: 'idle', baseline, onDemand: true, workloads: [clusterIdle] },
];
