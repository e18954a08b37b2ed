// Draws the summary of docs/reference/BENCHMARKS.md: how many times better or worse than Go etcd each headline figure is.
import { advantageOf, findSeries, type Results } from './results.ts';

/** Label, section, and a pattern for `row: figure`. Figures that are not measured are left out. */
const HEADLINES: readonly (readonly [string, string, RegExp])[] = [
  ['Small puts per second, 1000 clients', 'production', /^put 256 B \(100 .*: throughput/],
  ['Gets per second, 1000 clients', 'production', /^get 4 KiB \(100 .*: throughput/],
  ['Lists per second', 'production', /^list .*: throughput/],
  ['512 KiB puts per second', 'production', /^put 512 KiB .*: throughput/],
  ['One client, warm members', 'production', /^put 256 B to the leader .*: throughput/],
  ['One client, new members', 'cold-start', /: throughput/],
  ['p99 at a steady rate, slow disk', 'slow-disk', /^steady .*: p99$/],
  ['p99.9 at a steady rate, slow disk', 'slow-disk', /^steady .*: p99\.9/],
  ['p99 of one client, new members', 'cold-start', /: p99/],
  ['p99 with 10 000 watchers', 'watchers', /: p99/],
  ['CPU under kube-apiserver', 'kubernetes', /: CPU/],
  ['Memory under kube-apiserver', 'kubernetes', /: peak RSS/],
  ['Memory with 5 M keys', 'scale', /^5 M keys: RSS$/],
  ['Disk space, 4 KiB values', 'large-store', /^2\.0 GB: database/],
  ['Snapshot, 1 M revisions', 'stalls', /^snapshot: duration/],
  ['Watch catch-up, 1 M revisions', 'stalls', /^watch catch-up: duration/],
];

const WIDTH = 760;
const LABELS_END_X = 250;
const EQUAL_X = 500;
const PIXELS_PER_DOUBLING = 80;
/** Longer bars are cut off; their label has the figure. */
const MAX_DOUBLINGS = 2.5;
const TOP_Y = 34;
const ROW_HEIGHT = 22;

function text(x: number, y: number, anchor: string, content: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`;
}

function bar(label: string, advantage: number, y: number): string {
  const isAhead = advantage >= 1;
  const factor = isAhead ? advantage : 1 / advantage;
  const length = Math.round(Math.min(Math.log2(factor), MAX_DOUBLINGS) * PIXELS_PER_DOUBLING);
  const [x, colour] = isAhead ? [EQUAL_X, '#2b6cb0'] : [EQUAL_X - length, '#c05621'];
  return [
    text(LABELS_END_X, y + 15, 'end', label),
    `<rect x="${x}" y="${y + 3}" width="${length}" height="16" fill="${colour}"/>`,
    text(isAhead ? x + length + 5 : x - 5, y + 15, isAhead ? 'start' : 'end', `${factor.toFixed(1)}×`),
  ].join('');
}

export function renderChart(results: Results): string {
  const bars = HEADLINES.flatMap(([label, id, pattern]) => {
    const series = findSeries(results, id, pattern);
    return series === undefined ? [] : [{ label, advantage: advantageOf(series) }];
  });
  const bottom = TOP_Y + bars.length * ROW_HEIGHT;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${bottom + 10}" font-family="sans-serif" font-size="13" fill="#1a202c">`,
    '<title>Quorate compared with Go etcd, on a logarithmic scale</title>',
    '<rect width="100%" height="100%" fill="#fff"/>',
    text(EQUAL_X - 10, 22, 'end', '← Go etcd is better'),
    text(EQUAL_X + 10, 22, 'start', 'Quorate is better →'),
    ...bars.map(({ label, advantage }, at) => bar(label, advantage, TOP_Y + at * ROW_HEIGHT)),
    `<path d="M${EQUAL_X} 10V${bottom}" stroke="#4a5568"/>`,
    '</svg>\n',
  ].join('\n');
}
