// Generates the README's tables of incidents and of speed, so that their figures come from the results too.
import { advantageOf, findSeries, type Results, ratioOf, type Series } from './results.ts';
import { median } from './statistics.ts';
import { table } from './tables.ts';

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

/** The figures vary by about a quarter between runs, so a third digit would be noise. */
function twoDigits(value: number): number {
  return Number(value.toPrecision(2));
}

function percent(rounds: readonly number[]): string {
  if (rounds.length === 0) return '–';
  const value = median(rounds);
  if (value > 0 && value < 0.05) return '< 0.1 %';
  return `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)} %`;
}

function ratio(series: Series | undefined): string {
  if (series === undefined) return '–';
  const value = twoDigits(ratioOf(series));
  const text = `${value < 10 ? value.toPrecision(2) : value}×`;
  return advantageOf(series) < 1 && value !== 1 ? `**${text}**` : text;
}

function incidentParagraphs({ incidents }: Results): string[] {
  if (incidents === undefined) return [];
  const rows = incidents.series
    .filter(({ name }) => name === 'failed')
    .map(({ row, quorate, go }) => [
      `${row[0]?.toUpperCase()}${row.slice(1)}`,
      percent(quorate),
      percent(go),
    ]);
  return [
    "This is the share of requests that fail during [an incident](docs/reference/BENCHMARKS.md#incidents), with three members and etcd's unmodified Go client:",
    table(['Incident', 'Quorate', 'Go etcd'], rows),
  ];
}

function speedParagraphs(results: Results): string[] {
  const rows = SPEED_ROWS.flatMap(([label, id, pattern]) => {
    const series = results[id]?.series.filter(({ row }) => pattern.test(row)) ?? [];
    const cell = (figure: string): string => ratio(series.find(({ name }) => name === figure));
    return series.length === 0 ? [] : [[label, cell('throughput'), cell('p99')]];
  });
  const cpu = findSeries(results, 'kubernetes', /: CPU$/);
  const memory = findSeries(results, 'kubernetes', /: peak RSS$/);
  const disk = findSeries(results, 'large-store', /^2\.0 GB: database$/);
  const costs = [
    cpu &&
      `Under a lightly loaded kube-apiserver, a sole member takes ${ratio(cpu)} the CPU time and ${ratio(memory)} the memory.`,
    disk && `With 4 KiB values, its database is ${ratio(disk)} the size.`,
  ].filter((sentence) => sentence !== undefined);
  return [table(['Three members', 'Throughput', 'p99 latency'], rows), costs.join(' ')];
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
