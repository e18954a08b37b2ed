// Renders measurements as Markdown: in full for the terminal, and in brief for the page.
import { advantageOf, ratioOf, type Series } from './results.ts';
import { brief, median } from './statistics.ts';

/** With fewer cells filled, figures are listed in one column instead. */
const MIN_FILLED_SHARE = 0.6;

export function table(head: readonly string[], rows: readonly string[][]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

function value(rounds: readonly number[]): string {
  return rounds.length === 0 ? '–' : brief(median(rounds));
}

function ratioWithRange(series: Series): string {
  if (Number.isNaN(ratioOf(series))) return '–';
  const ratios = series.quorate.map((own, round) => own / (series.go[round] as number));
  const range = ` (${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)})`;
  return `${ratioOf(series).toFixed(2)}${ratios.length > 1 ? range : ''}`;
}

/** One line for each figure. */
export function figureTable(series: readonly Series[]): string {
  return table(
    ['workload', 'figure', 'unit', 'Quorate', 'Go etcd', 'ratio'],
    series.map((one) => [
      one.row,
      one.name,
      one.unit,
      value(one.quorate),
      value(one.go),
      ratioWithRange(one),
    ]),
  );
}

export interface TableStyle {
  readonly withoutRatios: boolean;
}

function cell(series: Series, { withoutRatios }: TableStyle, unit = ''): string {
  const own = `${value(series.quorate)}${unit === '' || unit === '/s' ? unit : ` ${unit}`}`;
  if (series.go.length === 0) return own;
  // A count, such as that of elections, has no ratio to zero.
  const other =
    withoutRatios || median(series.go) === 0 ? `Go: ${value(series.go)}` : `${ratioOf(series).toFixed(2)}×`;
  return advantageOf(series) < 1 ? `**${own} (${other})**` : `${own} (${other})`;
}

/** One line for each workload: Quorate's figures and their ratios, bold where Go etcd is better. */
export function workloadTable(series: readonly Series[], style: TableStyle): string {
  const heading = ({ name, unit }: Series): string => (unit === '' ? name : `${name} (${unit})`);
  const columns = [...new Set(series.map(heading))];
  const rows = [...new Set(series.map(({ row }) => row))].map(
    (row) => [row, series.filter((one) => one.row === row)] as const,
  );
  if (series.length < MIN_FILLED_SHARE * rows.length * columns.length) {
    const list = (own: Series[]): string =>
      own.map((one) => `${one.name} ${cell(one, style, one.unit)}`).join(', ');
    return table(
      ['workload', 'figures'],
      rows.map(([row, own]) => [row, list(own)]),
    );
  }
  const cells = (own: Series[]): string[] =>
    columns
      .map((column) => own.find((one) => heading(one) === column))
      .map((one) => (one ? cell(one, style) : ''));
  return table(
    ['workload', ...columns],
    rows.map(([row, own]) => [row, ...cells(own)]),
  );
}
