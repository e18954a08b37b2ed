// The parts of docs/reference/BENCHMARKS.md: one for each question that a user has.
import { PLOTTED_INCIDENT } from './incidents.ts';
import { memoryParts } from './plots/memory-parts.ts';
import { mixGrid } from './plots/mix-grid.ts';
import type { Picture } from './plots/picture.ts';
import { roundTrips } from './plots/round-trips.ts';
import { timeline } from './plots/timeline.ts';
import { findSeries, type Results } from './results.ts';

export interface Question {
  readonly title: string;
  /** The conditions of the measurement. */
  readonly text: string;
  /** Whether a line is one figure, or a workload with a column for each of its figures. */
  readonly layout: 'figures' | 'workloads';
  /** What is shown before the plot of the ratios. */
  readonly overview?: (results: Results) => Picture[];
  /** A section, a pattern for `row: figure`, and a new label for the row, in which `$` stands for the stored one. */
  readonly figures: readonly (readonly [string, RegExp, string?])[];
  /** The names of the figures whose ratios are plotted, in one column. Default: all. */
  readonly plotted?: RegExp;
  /** Where the overview says enough, the plot of the ratios is only linked, or not drawn. */
  readonly ratios?: 'linked' | 'none';
}

const MIX_FIGURES = /: ((get|keepalive) p50|\w+ p99)$/;

export const questions: readonly Question[] = [
  {
    title: 'Throughput and latency',
    text: `Unless a row says otherwise, a cluster has three members with mutual TLS, and reads are linearizable. Rows give
connections × clients, and "first" means new members. A slow disk delays every sync by 5 ms, and its members use no TLS. The v2 API is compared with etcd 3.4.`,
    layout: 'workloads',
    figures: [
      ['production', /: (throughput|p99)$/],
      ['cold-start', /./, '$ to the leader (1 × 1)'],
      ['slow-disk', /: p99$/, 'slow disk, $'],
      ['watchers', /: p99$/, 'a put reaches 100 of $'],
      ['single', /^put( 512 KiB)?:/, 'one plaintext member, $'],
      ['v2', /^v2 /, 'one plaintext member, $'],
    ],
  },
  {
    title: 'Reads beside writes',
    text: `Go clients send 1000 linearizable gets and puts a second to all members, at random times and without TLS,
beside a watch and 50 keepalives a second. Busy writers put without a pause, beside 200 gets a second. Each row is measured for 10 s,
on members that have first served a heavier load for 6 s.`,
    layout: 'workloads',
    overview: (results) => mixGrid(findSeries(results, 'mixes', MIX_FIGURES)),
    ratios: 'linked',
    figures: [['mixes', MIX_FIGURES]],
  },
  {
    title: 'Several sites',
    text: `Three plaintext members are a round trip of 2 or 60 ms apart, over TCP through a TUN device. A Go client beside one of them starts 300
requests a second, and a latency is the median of about 120. A lock is uncontended, and is acquired and released. Go etcd's leader renews a lease without
[asking a quorum](../AVAILABILITY.md#several-sites). The download is \`snapshot save\` with each system's own \`etcdctl\`.`,
    layout: 'workloads',
    overview: (results) => roundTrips(findSeries(results, 'distance', /apart.*: round trips$/)),
    figures: [['distance', /./]],
    plotted: /latency/,
  },
  {
    title: 'A cold page cache',
    text: `Disk reads take 1 ms more, and the store has been rewritten and compacted six times.
Both systems hold the same 81 000 keys of 1 KiB, and a list has 5000. The measurement needs root, \`nbdkit\` and \`nbdfuse\`.`,
    layout: 'figures',
    figures: [['cold-store', /./]],
  },
  {
    title: 'Incidents',
    text: `Nine Go clients with all three endpoints and default settings send 100 requests a second,
half puts and half linearizable gets, with a 5 s deadline. Each has a watch that requires a leader, and a 5 s lease. A fault lasts 20 s, and the run is
aborted if a read is stale, or a put is lost or applied twice. A frozen process costs the leases whose keepalive streams happen to use it.`,
    layout: 'workloads',
    overview: (results) => timeline(findSeries(results, PLOTTED_INCIDENT, /: failed in second/)),
    figures: ['incidents', PLOTTED_INCIDENT].map((id) => [
      id,
      /: (failed|p99|longest watch silence|leases lost)$/,
    ]),
  },
  {
    title: 'Two members and a witness',
    text: `Two plaintext Quorate members with the default timers use a mock S3 server that is 50 ms away. Go etcd has three members. During a fault, a client of a
surviving member starts 50 puts a second, and keeps five leases of 5 s alive. A member that is cut off reaches neither its peers nor the bucket. If only the link
between the two fails, the leader goes on, and the follower's clients must move to it. The rolling restart stops each member twice with SIGTERM, as soon as \`/readyz\` succeeds on the previous one.
Its clients have all endpoints and a 5 s deadline; Go's send 100 requests a second, and Quorate's 50. For the throughput, 64 Go clients put 256 bytes.
After 300 000 puts each, four pairs take 30 turns of 0.7 s, and a relative figure is the median of the turns' ratios. CPU time is the sum over the members.
The second pair without the flag shows how far two equal pairs differ.`,
    layout: 'figures',
    ratios: 'none',
    figures: [['witness', /./]],
  },
  {
    title: 'A failover with many clients',
    text: `5000 Go clients each have one connection with mutual TLS and one watch, and a follower of three members is killed. Its clients connect to the other two
at once. Each has resumed when its watch delivers its own next put. Meanwhile, clients of the other two send 500 puts and 500 gets a second.
All clients share the members' cores, and their side of the handshakes is part of these times.`,
    layout: 'figures',
    figures: [['crowd', /./]],
  },
  {
    title: 'A noisy neighbour',
    text: `A quiet client sends 100 requests a second to three plaintext members, with a 5 s deadline. Another keeps
the requests of the row in flight on 8 connections. Both use the leader unless the row says otherwise.`,
    layout: 'workloads',
    figures: [['noisy-neighbour', /: (p50|p99|failed requests|flood)$/]],
  },
  {
    title: 'The load of a large Kubernetes cluster',
    text: `A Go client sends what kube-apiserver would, at 625 requests a second for 5000 nodes: updates of node leases and of
pods of 1 to 8 KiB, events with a TTL, paged lists, watches and compactions. The watch delay runs from sending a write until its event arrives.
Private memory is the median of four samples a second. On this machine, 50000 nodes overload Go etcd, and three Quorate members
spend most of their pauses waiting for one of the two cores. The other pauses above 10 ms are full garbage collections, the return of free memory,
and a process's first compaction and first lease expiry, after which V8 compiles much of the write path again.`,
    layout: 'workloads',
    figures: [['kube-nodes', /: (CPU per request|p99\.9|watch delay p99|(peak )?private memory)$/]],
  },
  {
    title: 'CPU',
    text: `In the kube-apiserver row, 16 clients create, list, update and delete 3200 config maps without a pause.
Quorate spends more on starting and on compiling its code, so a shorter run favours Go etcd.
The ceiling is the inverse of the time that the leader's main thread spends on a request, with 1000 clients.`,
    layout: 'figures',
    figures: [
      ['idle', /./],
      ['kubernetes', /: CPU$/, '$, 1 member'],
      ['production', /^put 256 B (\(100 |to the leader).*: CPU/, '$, 3 members'],
      ['ceiling', /: estimated/],
    ],
  },
  {
    title: 'Start-up',
    text: `A restart runs from the start of the process until \`/health\` succeeds. Most of Go etcd's time
is a wait for its election timer, so on a slow or throttled CPU it starts sooner than Quorate.`,
    layout: 'figures',
    figures: [
      ['single', /^empty member:/],
      ['production', /^first 50000 puts.*: RSS$/, '$, 3 members'],
    ],
  },
  {
    title: 'Commands and the JSON gateway',
    text: `**The machine was busy with other work during this measurement, at a load average of 10 to 20 on its two cores.** The times are therefore longer
than on an idle machine, and a ratio also reflects how the load changed between the two turns of a round.

Each system's own \`etcdctl\` and \`etcdutl\` work on one plaintext member, which has 100 000 keys unless the row says otherwise. A watch is timed until its last event.
The gateway's lists have 10 000 keys. The compacted store has 20 000 keys of 256 bytes, which were written four times.
The section \`interfaces\` also times the other commands, WebSocket, the proxies, the client, \`startMember\` and the console, on up to a million keys. It has no stored results.`,
    layout: 'figures',
    figures: [
      ['commands', /^commands-1kb:/, '$ (1 KB values)'],
      ['commands', /^commands-tiny:/, '$ (8 B values)'],
      ['commands', /^commands-history:/, '$ (a compacted store)'],
      ['commands', /^commands-small:/, '$ (100 keys)'],
    ],
  },
  {
    title: 'What the memory consists of',
    text: `This is one member 5 s after its start, after 20 s of the load of 5000 Kubernetes nodes, and 30 s later.
Each round takes one sample, so compare it with the peak for 5000 nodes in the Kubernetes table, and plan with the higher figure.
RSS includes mapped files, which the kernel can drop, so the private memory is what a container's limit must hold. It consists of V8's heaps and of
native memory: the Raft log, the record cache, the key index, dead buffers that await a collection, and what Node.js, OpenSSL and LMDB allocate.`,
    layout: 'workloads',
    overview: (results) => memoryParts(findSeries(results, 'memory', /./)),
    ratios: 'none',
    figures: [['memory', /^(RSS|private memory|buffers)/]],
  },
  {
    title: 'Large stores',
    text: `The 0.2 and 2.0 GB stores have 4 KiB values, and the millions of keys 32-byte values.
A new member is timed from its start until it has all keys. The page cache is not controlled. The leases have no keys and are on three members.
A follower restarts, and a leader change lasts from the leader's SIGKILL until both others have granted a lease.`,
    layout: 'figures',
    figures: [
      ['large-store', /: new member$|^2\.0 GB: (restart|database.*|snapshot)$/],
      ['scale', /^5 M keys: (RSS|restart)$/],
      ['stalls', /^(watch catch-up|snapshot|compaction|defragment): get p99$/, '1 M revisions, during $'],
      ['leases', /: (granted at|RSS of the leader|restart|leader change)$/],
    ],
  },
  {
    title: "A store's history",
    text: `One client fills a member with live data of the given size. Six times, it then rewrites a part of that data and compacts. A history has
values of 100 B to 100 KiB, and may have busy keys, leases, deleted prefixes, bursts of larger values and a stalled snapshot download; \`bench/results.json\` describes each. The quota counts Go etcd's whole file.
The longest commit is the upper bound of its histogram bucket.
A run fails unless all systems end with the same hash, and every page of Quorate's file is either used or free.
The history "growing" was also run for one round at 1000 MB (\`BENCH_HISTORIES=growing BENCH_MEGABYTES=1000\`, \`--rounds 1\`). It reached 1669 MiB,
and then took 9.4 % of a core at 50 writes/s. In a separate run, Go etcd reached 2554 MiB and took 14 %.`,
    layout: 'workloads',
    ratios: 'none',
    figures: [['histories', /./]],
  },
  {
    title: 'Disk wear',
    text: `One member, alone on ext4, takes 20 puts a second of 256 bytes to 1000 keys. The loop device's own
counter is read around a window of 20 s (\`--seconds 4\`), and scaled to a day. The store has been compacted three times, but not during the window.
[Small devices](../DEPLOYMENT.md#small-devices) explains the second row. The last two rows are of 20 000 keys of 1 KiB, which are updated in random order
and compacted 60 000 revisions behind. The section needs root.`,
    layout: 'figures',
    figures: [['wear', /: (written|database)$/]],
  },
  {
    title: 'The archive',
    text: 'One member archives to its own disk, at the peak rate of small puts. A restore replays 500 entries per MB.',
    layout: 'figures',
    figures: [['archive', /: (throughput lost|with entries)$/]],
  },
];
