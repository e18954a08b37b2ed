// Generates the README's tables of incidents and of speed, so that their figures come from the results too.
import { incidents } from './incidents.ts';
import { findSeries, type Results, type Series } from './results.ts';
import { median } from './statistics.ts';
import { comparison, markOfFewRounds, noteOnFewRounds, table } from './tables.ts';

const INCIDENT_ROWS = [
  'leader-partitioned',
  'leader-disk-hangs',
  'leader-killed',
  'rolling-restart',
  'follower-suspended',
];

/** Label, section, and a pattern for the row. Rows that are not measured are left out. */
const SPEED_ROWS: readonly (readonly [string, string, RegExp])[] = [
  ['Small puts, 1000 clients, mutual TLS', 'production', /^put 256 B \(100 /],
  ['4 KiB gets, 1000 clients, mutual TLS', 'production', /^get 4 KiB \(100 /],
  ['512 KiB puts, mutual TLS', 'production', /^put 512 KiB/],
  ["One client's small puts to the leader, mutual TLS", 'production', /^put 256 B to the leader/],
  ['The same to a follower', 'production', /^put 256 B to a follower/],
  ['The same to the leader of new members', 'cold-start', /^first/],
  ['A steady 1000 puts a second, on a slow disk', 'slow-disk', /^steady/],
  ['1000 clients on new members, on a slow disk', 'slow-disk', /^first/],
];

const COST_ROWS: typeof SPEED_ROWS = [
  ['CPU time while kube-apiserver writes without a pause', 'kubernetes', /^kube-apiserver: CPU$/],
  [
    'Private memory under the load of 5000 Kubernetes nodes',
    'kube-nodes',
    /^5000 nodes, 1 .*: private memory/,
  ],
  ['Delay of a watch event under that load, p99', 'kube-nodes', /^5000 nodes, 1 .*: watch delay/],
  ['Size of the database, with 4 KiB values', 'large-store', /^2\.0 GB: database$/],
];

function percent(rounds: readonly number[]): string {
  const value = median(rounds);
  if (value > 0 && value < 0.05) return '< 0.1 %';
  return `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)} %`;
}

function incidentParagraphs(results: Results): string[] {
  const failed = findSeries(results, 'incidents', /: failed$/);
  const shown: Series[] = [];
  const rows = INCIDENT_ROWS.map((name) => {
    const row = incidents[name]?.row as string;
    const label = `${row[0]?.toUpperCase()}${row.slice(1)}`;
    const series = failed.find((one) => one.row === row);
    if (series === undefined) return [label, 'not measured', 'not measured'];
    shown.push(series);
    return [label + markOfFewRounds([series]), percent(series.quorate), percent(series.go)];
  });
  return [
    'This is the median share of requests that fail during [an incident](docs/reference/BENCHMARKS.md#incidents). Three members share one machine, and a fault lasts 20 s.\n' +
      "etcd's unmodified Go clients **know all three endpoints**, and send 100 requests a second with a 5 s deadline.",
    table(['Incident', 'Quorate', 'Go etcd'], rows),
    ...noteOnFewRounds(shown),
  ];
}

function speedParagraphs(results: Results): string[] {
  const shown: Series[] = [];
  const cell = (series: Series | undefined): string => {
    if (series === undefined) return '–';
    shown.push(series);
    return comparison(series) + markOfFewRounds([series]);
  };
  const speeds = SPEED_ROWS.flatMap(([label, id, pattern]) => {
    const series = findSeries(results, id, pattern);
    const cells = ['throughput', 'p99'].map((figure) => cell(series.find(({ name }) => name === figure)));
    return series.length === 0 ? [] : [[label, ...cells]];
  });
  const costs = COST_ROWS.flatMap(([label, id, pattern]) =>
    findSeries(results, id, pattern).map((series) => [label, cell(series)]),
  );
  return [
    table(['Three members', 'Throughput', 'p99 latency'], speeds),
    table(['One member', 'Cost'], costs),
    [
      'Each figure is the median of the rounds, with their range in parentheses.',
      ...noteOnFewRounds(shown),
    ].join(' '),
  ];
}

function replaceBetweenMarkers(readme: string, name: string, paragraphs: readonly string[]): string {
  const between = new RegExp(`(?<=^<!-- ${name}: .*-->\\n)[\\s\\S]*?(?=^<!-- end of ${name} -->$)`, 'm');
  if (!between.test(readme)) throw new Error(`README.md has no markers for the table of ${name}`);
  return readme.replace(between, () => `\n${paragraphs.map((text) => `${text}\n\n`).join('')}`);
}

/** The README with the measured figures between its markers. */
export function renderReadme(readme: string, results: Results): string {
  const withIncidents = replaceBetweenMarkers(readme, 'incidents', incidentParagraphs(results));
  return replaceBetweenMarkers(withIncidents, 'speed', speedParagraphs(results));
}
