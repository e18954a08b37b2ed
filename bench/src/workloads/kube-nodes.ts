// What kube-apiserver sends for a cluster of a given size, at a fixed rate. The requests are in bench/loadgen/kube.go.
import { kubeLoad } from '../go-load.ts';
import type { RunningServer } from '../servers.ts';
import { median } from '../statistics.ts';
import type { ClusterWorkload, Figure, Workload } from '../workload.ts';

/** A node renews its lease every 10 s, and renewals are four fifths of the requests. */
const REQUESTS_PER_NODE_AND_SECOND = 1 / 8;
/** A p99.9 needs many more requests than a throughput does, and a run should include several compactions. */
const STEADY_LENGTH_FACTOR = 10;
const WARM_UP_SHARE = 0.5;
/** Memory rises and falls with each garbage collection, so one sample says little. */
const MEMORY_SAMPLE_MS = 250;

const WHAT =
  'mutual TLS, and a lease of 512 B and a pod of 1 to 8 KiB for each node. Of the requests, 80 % are compare-and-swap ' +
  'updates of leases, 12 % of pods, and 8 % create events with a TTL of 10 s; one in 2000 lists a page of 500 pods. Three ' +
  'prefix watches have prev_kv, a compaction runs every 5 s, and at most 600 requests are in flight. CPU is the sum over the members, and RSS their mean';

async function measure(members: readonly RunningServer[], nodes: number, seconds: number): Promise<Figure[]> {
  const meanRss = (field: 'VmHWM' | 'RssAnon'): number =>
    members.reduce((sum, member) => sum + member.rssMb(field), 0) / members.length;
  const rate = nodes * REQUESTS_PER_NODE_AND_SECOND;
  const steadySeconds = seconds * STEADY_LENGTH_FACTOR;
  const load = await kubeLoad({ members }, nodes);
  const privateMb: number[] = [];
  let sampling: NodeJS.Timeout | undefined;
  try {
    await load.run(rate, steadySeconds * WARM_UP_SHARE);
    sampling = setInterval(() => privateMb.push(meanRss('RssAnon')), MEMORY_SAMPLE_MS);
    const { serverCpuUs, p999Ms, watchP99Ms } = await load.run(rate, steadySeconds);
    return [
      { name: 'CPU per request', unit: 'µs', value: serverCpuUs },
      { name: 'p99.9', unit: 'ms', value: p999Ms },
      { name: 'watch delay p99', unit: 'ms', value: watchP99Ms },
      { name: 'peak RSS', unit: 'MiB', value: meanRss('VmHWM') },
      { name: 'private memory', unit: 'MiB', value: median(privateMb) },
      { name: 'peak private memory', unit: 'MiB', value: Math.max(...privateMb) },
    ];
  } finally {
    clearInterval(sampling);
    await load.stop();
  }
}

const threeMembers = (nodes: number): ClusterWorkload => ({
  name: `${nodes} nodes, 3 members`,
  what: WHAT,
  mutualTls: true,
  runCluster: ({ members }, seconds) => measure(members, nodes, seconds),
});

const oneMember = (nodes: number): Workload => ({
  name: `${nodes} nodes, 1 member`,
  what: WHAT,
  mutualTls: true,
  run: (member, seconds) => measure([member], nodes, seconds),
});

export const kubeNodes: readonly (Workload | ClusterWorkload)[] = [
  oneMember(5000),
  threeMembers(5000),
  oneMember(50_000),
];
