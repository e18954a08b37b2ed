// The parts of docs/reference/BENCHMARKS.md: one for each question that a user has.
import { PLOTTED_INCIDENT } from './incidents.ts';
import type { Picture } from './plots/picture.ts';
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
  /** Omits the plot of the ratios. */
  readonly ratios?: 'none';
}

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
surviving member starts 50 puts a second. A member that is cut off reaches neither its peers nor the bucket.
The rolling restart stops each member twice with SIGTERM, as soon as \`/readyz\` succeeds on the previous one.
Its clients have all endpoints and a 5 s deadline; Go's send 100 requests a second, and Quorate's 50. For the throughput, 64 Go clients put 256 bytes.
After 300 000 puts each, four pairs take 30 turns of 0.7 s, and a relative figure is the median of the turns' ratios. CPU time is the sum over the members.
The second pair without the flag shows how far two equal pairs differ.`,
    layout: 'figures',
    ratios: 'none',
    figures: [
      ['witness', /: (writes resume|failed requests.*|requests to the bucket.*)$/],
      ['witness', /^healthy: (throughput|p99)$|: relative (throughput|CPU per put)$/],
    ],
  },
  {
    title: 'The load of a large Kubernetes cluster',
    text: `A Go client sends what kube-apiserver would, at 625 requests a second for 5000 nodes: updates of node leases and of
pods of 1 to 8 KiB, events with a TTL, paged lists, watches and compactions. The watch delay runs from sending a write until its event arrives.
Private memory is what a container's limit must hold: RSS without the mapped files, which the kernel can drop. It is sampled four times a second.`,
    layout: 'workloads',
    figures: [['kube-nodes', /: (CPU per request|p99\.9|watch delay p99|(peak )?private memory)$/]],
  },
  {
    title: 'Start-up and resources',
    text: `A restart runs from the start of the process until \`/health\` succeeds. Most of Go etcd's time
is a wait for its election timer, so on a slow or throttled CPU it starts sooner than Quorate.`,
    layout: 'figures',
    figures: [
      ['single', /^empty member:/],
      ['production', /^first 50000 puts.*: RSS$|^put 256 B (\(100 |to the leader).*: CPU/, '$, 3 members'],
    ],
  },
  {
    title: 'Commands and the JSON gateway',
    text: `Each system's own \`etcdctl\` and \`etcdutl\` work on one plaintext member, which has 100 000 keys unless the row says otherwise. A watch is timed until its last event.
The gateway's lists have 10 000 keys. The compacted store has 20 000 keys of 256 bytes, which were written four times.`,
    layout: 'figures',
    figures: [
      ['commands', /^commands-1kb:/, '$ (1 KB values)'],
      ['commands', /^commands-tiny:/, '$ (8 B values)'],
      ['commands', /^commands-history:/, '$ (a compacted store)'],
      ['commands', /^commands-small:/, '$ (100 keys)'],
    ],
  },
  {
    title: 'Large stores',
    text: 'The stores have 4 KiB values. A new member is timed from its start until it has all keys. The page cache is not controlled.',
    layout: 'figures',
    figures: [['large-store', /: new member$|^2\.0 GB: (load|restart|database.*|snapshot)$/]],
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
];
