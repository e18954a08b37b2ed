// The sections of docs/reference/BENCHMARKS.md. Each can be measured separately.
import type { Contender } from './programs.ts';
import type { AnyWorkload } from './workload.ts';
import { archive } from './workloads/archive.ts';
import { authV2, authV3 } from './workloads/auth.ts';
import { clusterIdle, failover } from './workloads/cluster.ts';
import { hugeStores } from './workloads/huge-store.ts';
import { incidentWorkloads } from './workloads/incidents.ts';
import { get, put, putLarge, putOneClient, range, txn } from './workloads/key-value.ts';
import { kubeNodes, kubeNodes5k } from './workloads/kube-nodes.ts';
import { kubernetes } from './workloads/kubernetes.ts';
import { largeStores } from './workloads/large-store.ts';
import { memory } from './workloads/memory.ts';
import { noisyNeighbours } from './workloads/noisy-neighbour.ts';
import { coldStart, mainThread, production, watchers } from './workloads/production.ts';
import { proxyWorkloads, v2ProxyGet } from './workloads/proxies.ts';
import { scale } from './workloads/scale.ts';
import { slowDisk } from './workloads/slow-disk.ts';
import { stalls } from './workloads/stalls.ts';
import { start } from './workloads/start.ts';
import { v2Get, v2Put } from './workloads/v2.ts';
import { watch } from './workloads/watch.ts';

export interface Section {
  /** The name on the command line. */
  readonly id: string;
  readonly title: string;
  /** The description on the page. */
  readonly note: string;
  /** Figures that are saved, but left off the page. */
  readonly omits?: readonly string[];
  /** What Quorate is compared with. */
  readonly baseline?: Contender;
  /** The page gives Go etcd's figures instead of ratios. */
  readonly withoutRatios?: boolean;
  /** A program on the PATH without which the section is skipped. */
  readonly needs?: string;
  /** The section is skipped unless the benchmark itself runs on this version of Node.js. */
  readonly nodeMajor?: number;
  /** Runs only when named. */
  readonly onDemand?: boolean;
  readonly workloads: readonly AnyWorkload[];
}

const baseline = 'go-etcd';

export const sections: readonly Section[] = [
  {
    id: 'production',
    title: 'Three members with mutual TLS',
    note:
      'In parentheses: connections × clients. Rows run in order on one cluster, and reads are linearizable. CPU is summed over the members. ' +
      'RSS is their mean; only in the first row have both systems stored the same amount.',
    omits: ['generator'],
    baseline,
    needs: 'go',
    workloads: [production],
  },
  {
    id: 'incidents',
    title: 'Incidents',
    note:
      'Nine Go clients with all three endpoints and default settings send 100 requests a second, half puts and half linearizable gets, with a 5 s deadline. ' +
      'Each has a watch that requires a leader, and a 5 s lease. A fault lasts 20 s, and the run is aborted if a read is stale, or a put is lost or applied twice. ' +
      '[Availability](../AVAILABILITY.md) describes what the members do.',
    baseline,
    withoutRatios: true,
    needs: 'go',
    onDemand: true,
    workloads: incidentWorkloads,
  },
  {
    id: 'noisy-neighbour',
    title: 'A noisy neighbour',
    note:
      'A quiet client sends 100 requests a second to three plaintext members, half puts and half linearizable gets, with a 5 s deadline, and keeps a 3 s lease alive. ' +
      'Another process keeps the requests of the row in flight on 8 connections. Both use the leader unless the row says otherwise. ' +
      'Listings are plain, sorted and inside a txn in turn, and half of the logins have a wrong password. [Isolation](../ISOLATION.md) describes what the members do.',
    baseline,
    withoutRatios: true,
    needs: 'go',
    onDemand: true,
    workloads: noisyNeighbours,
  },
  {
    id: 'slow-disk',
    title: 'Tail latency on a slow disk',
    note: 'Three plaintext members; a seccomp filter delays every sync by 5 ms.',
    baseline,
    needs: 'go',
    workloads: [slowDisk],
  },
  {
    id: 'cold-start',
    title: 'Cold start',
    note: 'One client writes to the leader of three new members, with mutual TLS.',
    baseline,
    needs: 'go',
    workloads: [coldStart],
  },
  {
    id: 'ceiling',
    title: 'The one-core ceiling',
    note:
      "CPU time of the leader's main thread with mutual TLS and 1000 clients. Its inverse estimates the most that one member can serve. " +
      'etcd publishes 50k writes and 141k reads a second for three 8-core members.',
    needs: 'go',
    workloads: [mainThread],
  },
  {
    id: 'watchers',
    title: 'Watch latency',
    note: 'Three members; from a put until all 100 watchers of its key have the event.',
    baseline,
    needs: 'go',
    workloads: [watchers],
  },
  {
    id: 'kube-nodes',
    title: 'The load of a large Kubernetes cluster',
    note:
      'A Go client sends what kube-apiserver would, at 625 requests a second for 5000 nodes and 6250 for 50000: compare-and-swap updates ' +
      'of node leases and of pods of 1 to 8 KiB, events with a TTL, paged lists, three prefix watches with `prev_kv`, and compactions. ' +
      'The watch delay runs from sending a write until its event arrives. The highest rate is the last whose p99 stayed under 100 ms ' +
      'in one of two short runs, so a member may not sustain it. The search has coarse steps, and 50000 nodes overload Go etcd on this machine. ' +
      'RSS without mapped files is the private memory at the end of the run. It is not a peak, and varies with garbage collection.',
    baseline,
    needs: 'go',
    onDemand: true,
    workloads: kubeNodes,
  },
  {
    id: 'kubernetes',
    title: 'Kubernetes',
    note: 'One member; 16 clients create, list, update and delete 3200 config maps.',
    baseline,
    needs: 'kube-apiserver',
    workloads: [kubernetes],
  },
  {
    id: 'memory',
    title: 'What the memory consists of',
    note: [
      'One member with mutual TLS: 5 s after its start, after 20 s of the load of 5000 Kubernetes nodes, and 30 s after that has ended. ' +
        'RSS is the sum of the next three rows, which come from `/proc/PID/status` and `/proc/PID/smaps`. The remaining rows divide up the ' +
        'private memory. The heaps are the physical sizes that V8 reports for each thread, and the last row is what is left: the Raft log, ' +
        'the record cache, the key index, dead buffers that await a collection, and what Node.js, OpenSSL and LMDB allocate.',
      "The kernel can drop mapped files under pressure, so the private memory is what a container's limit must hold. Threads for snapshots, " +
        'backups and encryption, and the libraries for metrics, tracing, JWT, YAML and the console, are loaded on first use and are not included.',
      "The `etcd` command lets V8's young generation grow beyond 8 MiB only while it is collected more than ten times a second. While full " +
        'collections are under a second apart, as with many large values, it gives the old generation more room. After a full collection it ' +
        'returns free memory to the system, unless it is busy. An embedded member does none of this.',
    ].join('\n\n'),
    baseline,
    needs: 'go',
    onDemand: true,
    workloads: [memory],
  },
  {
    id: 'failover',
    title: 'Failover',
    note: 'The leader is killed; the election timeout is 1 s.',
    baseline,
    workloads: [failover],
  },
  {
    id: 'large-store',
    title: 'Large stores',
    note: 'One member with 4 KiB values; the page cache is not controlled. The new member is timed from its start until it has all keys. It restarts with the received store, and often waits 7 s more, because its first proposal is lost and is repeated only after the request timeout.',
    omits: ['RSS without mapped files'],
    baseline,
    workloads: largeStores,
  },
  {
    id: 'scale',
    title: 'Millions of keys',
    note: 'One member with 32-byte values.',
    omits: ['RSS after restart'],
    baseline,
    onDemand: true,
    workloads: [scale],
  },
  {
    id: 'huge-store',
    title: 'Very large stores',
    note:
      'A leader with 500k keys and 5000 watchers per GB takes 200 puts a second. A second member joins and restarts as a learner, ' +
      'so only later phases could have an election. Both share one disk, where the received store delays the syncs of puts.',
    omits: ['leader RSS without mapped files'],
    onDemand: true,
    needs: 'go',
    workloads: hugeStores,
  },
  {
    id: 'stalls',
    title: 'Latency during maintenance',
    note: 'One member with 1M revisions; a client gets a key every 2 ms.',
    baseline,
    onDemand: true,
    workloads: [stalls],
  },
  {
    id: 'single',
    title: 'One plaintext member',
    note: "Quorate's best case: 128-byte values, 256 requests in flight, no TLS, no replication, and a client that batches its writes.",
    baseline,
    workloads: [put, putLarge, putOneClient, get, range, txn, watch, start],
  },
  {
    id: 'v2',
    title: 'The v2 API',
    note: 'One member and 64 connections. The comparison is with an older Go etcd, because 3.6 removed the v2 API.',
    baseline: 'go-etcd-v2',
    workloads: [v2Get, v2Put, v2ProxyGet],
  },
  {
    id: 'proxies',
    title: 'Proxies',
    note: 'Both proxies forward to a Quorate member. Their CPU time includes loading the keys and the warm-up.',
    baseline,
    workloads: proxyWorkloads,
  },
  {
    id: 'auth',
    title: 'Authentication',
    note: 'One member, with authentication off and on.',
    omits: ['get per CPU second', 'put per CPU second', 'GET per CPU second', 'PUT per CPU second'],
    workloads: [authV3, authV2],
  },
  {
    id: 'archive',
    title: 'The archive',
    note: 'One member archives to a directory on its own disk, at the peak rate of small puts. A restore replays 500 entries per MB.',
    onDemand: true,
    workloads: archive,
  },
  {
    id: 'idle',
    title: 'Idle CPU',
    note: 'No requests for 30 s.',
    baseline,
    onDemand: true,
    workloads: [clusterIdle],
  },
  {
    id: 'node-20',
    title: 'On Node.js 20',
    note: 'Some of the workloads above, on the oldest Node.js that the npm package supports. Put and get are those of one plaintext member.',
    baseline,
    nodeMajor: 20,
    needs: 'go',
    onDemand: true,
    workloads: [put, get, coldStart, kubeNodes5k, start].map((one) => ({ ...one, node: process.execPath })),
  },
];
