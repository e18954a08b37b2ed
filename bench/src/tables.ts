// Renders measurements as Markdown.
import { isLoss, ratioOf, type Series } from './results.ts';
import { brief, median } from './statistics.ts';

const CHART_COLUMNS_PER_RATIO = 12;

function table(head: readonly string[], rows: readonly string[][]): string {
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

function value(rounds: readonly number[]): string {
  return rounds.length === 0 ? '–' : brief(median(rounds));
}

function ratio(series: Series): string {
  if (Number.isNaN(ratioOf(series))) return '–';
  const ratios = series.quorate.map((own, round) => own / (series.go[round] as number));
  const range = ` (${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)})`;
  return `${ratioOf(series).toFixed(2)}${ratios.length > 1 ? range : ''}`;
}

function throughputs(series: readonly Series[]): Series[] {
  return series.filter(({ name }) => name === 'throughput');
}

/** One line for each figure. */
export function figureTable(series: readonly Series[]): string {
  return table(
    ['workload', 'figure', 'unit', 'Quorate', 'Go etcd', 'ratio'],
    series.map((one) => [one.row, one.name, one.unit, value(one.quorate), value(one.go), ratio(one)]),
  );
}

/** One line for each workload, with a column for each figure. */
export function headlineTable(series: readonly Series[]): string {
  const figuresOf = (row: string | undefined): Series[] => series.filter((one) => one.row === row);
  return table(
    [
      'workload',
      'throughput ratio',
      ...figuresOf(series[0]?.row).map(({ name, unit }) => `${name} (${unit})`),
    ],
    throughputs(series).map((one) => [
      one.row,
      ratio(one),
      ...figuresOf(one.row).map(({ quorate, go }) => `${value(quorate)} / ${value(go)}`),
    ]),
  );
}

export function chart(series: readonly Series[]): string {
  const width = Math.max(...series.map(({ row }) => row.length));
  const bar = (label: string, length: number, block: string): string =>
    `${label.padEnd(width)} ${block.repeat(Math.round(length * CHART_COLUMNS_PER_RATIO))} ${length.toFixed(2)}`;
  const bars = throughputs(series)
    .sort((a, b) => ratioOf(b) - ratioOf(a))
    .map((one) => bar(one.row, ratioOf(one), '█'));
  return ['```text', bar('throughput of Go etcd', 1, '░'), ...bars, '```'].join('\n');
}

/** A list item for each workload with a figure in which Go etcd is better. Several losses in RSS share one item. */
export function losses(series: readonly Series[]): string[] {
  const all = series.filter((one) => one.name !== 'generator' && isLoss(one));
  const rss = all.filter(({ name }) => name === 'RSS').map(ratioOf);
  const lost = rss.length > 1 ? all.filter(({ name }) => name !== 'RSS') : all;
  const items = [...new Set(lost.map(({ row }) => row))].map((row) => {
    const figures = lost.filter((one) => one.row === row);
    return `- ${row}: ${figures.map((one) => `${one.name} ${ratioOf(one).toFixed(2)}×`).join(', ')}`;
  });
  if (rss.length <= 1) return items;
  return [
    `- RSS in ${rss.length} rows: ${Math.min(...rss).toFixed(2)}–${Math.max(...rss).toFixed(2)}×`,
    ...items,
  ];
}
