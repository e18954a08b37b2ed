// Turns the rounds of a figure into a median, a range and a verdict, in Markdown.
import type { Series } from './results.ts';
import { brief, median } from './statistics.ts';

/** One of two equal systems wins all of five rounds once in 16 runs, and all of three once in 4. */
export const MIN_ROUNDS = 5;
const ABOUT_EQUAL_PERCENT = 15;

export function table(head: readonly string[], rows: readonly string[][]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

function range(rounds: readonly number[], format: (value: number) => string): string {
  const [low, high] = [Math.min(...rounds), Math.max(...rounds)].map(format);
  return low === high ? '' : ` (${low}–${high})`;
}

function medianAndRange(rounds: readonly number[]): string {
  return rounds.length === 0 ? '–' : brief(median(rounds)) + range(rounds, brief);
}

function formatRatio(ratio: number): string {
  if (ratio === Number.POSITIVE_INFINITY) return '∞';
  if (ratio < 0.01) return String(Number(ratio.toPrecision(1)));
  return ratio.toFixed(ratio < 2 ? 2 : ratio < 10 ? 1 : 0);
}

/** Quorate ÷ the other system, round by round. */
function ratiosOf({ quorate, go }: Series): number[] {
  return quorate.map((own, round) => (own === go[round] ? 1 : own / (go[round] as number)));
}

export function isPaired({ quorate, go }: Series): boolean {
  return quorate.length > 0 && go.length === quorate.length;
}

/** How many times better Quorate was: the median ratio and its range, inverted where less is better. */
export function advantageOf(series: Series): { low: number; middle: number; high: number } {
  const ratios = ratiosOf(series);
  const [low, middle, high] = [Math.min(...ratios), median(ratios), Math.max(...ratios)];
  const isHigherBetter = series.unit.endsWith('/s') || series.unit === '% of anonymous';
  return isHigherBetter ? { low, middle, high } : { low: 1 / high, middle: 1 / middle, high: 1 / low };
}

/** Quorate is better or worse only if it was in every round. */
export function outcomeOf(series: Series): 'equal' | 'about equal' | 'varies' | 'better' | 'worse' {
  const ratios = ratiosOf(series);
  if (ratios.every((ratio) => ratio === 1)) return 'equal';
  // As printed, so that 1.00× is neither a win nor a loss.
  const percent = ratios.map((ratio) => Math.round(100 * ratio));
  if (Math.min(...percent) <= 100 && Math.max(...percent) >= 100)
    return Math.abs(median(percent) - 100) <= ABOUT_EQUAL_PERCENT ? 'about equal' : 'varies';
  return advantageOf(series).middle > 1 ? 'better' : 'worse';
}

/** The median ratio and its range, in bold if Quorate is worse. */
export function comparison(series: Series): string {
  if (!isPaired(series)) return '–';
  const [ratios, outcome] = [ratiosOf(series), outcomeOf(series)];
  if (outcome === 'equal') return outcome;
  const text = `${formatRatio(median(ratios))}×${range(ratios, formatRatio)}`;
  if (outcome === 'better') return text;
  return outcome === 'worse' ? `**${text}**` : `${outcome}: ${text}`;
}

function tooFewRounds(series: readonly Series[]): number[] {
  const counts = series.map(({ quorate, go }) => Math.max(quorate.length, go.length));
  return [...new Set(counts)].filter((count) => count < MIN_ROUNDS).sort();
}

export function markOfFewRounds(series: readonly Series[]): string {
  return tooFewRounds(series).length > 0 ? ' †' : '';
}

/** The paragraph that explains the mark, if any of the figures has it. */
export function noteOnFewRounds(series: readonly Series[]): string[] {
  const counts = tooFewRounds(series).join(' or ');
  return counts === ''
    ? []
    : [`† From only ${counts} round${counts === '1' ? '' : 's'}, so it may not repeat.`];
}

function heading({ name, unit }: Series): string {
  return unit === '' ? name : `${name} (${unit})`;
}

/** One line for each figure. */
export function figureTable(series: readonly Series[], opponent = 'Go etcd'): string {
  const columns = series.some(({ go }) => go.length > 0) ? 4 : 2;
  const rows = series.map((one) =>
    [
      `${one.row}: ${heading(one)}${markOfFewRounds([one])}`,
      medianAndRange(one.quorate),
      medianAndRange(one.go),
      comparison(one),
    ].slice(0, columns),
  );
  return [table(['', 'Quorate', opponent, 'Ratio'].slice(0, columns), rows), ...noteOnFewRounds(series)].join(
    '\n\n',
  );
}

function cell(series: Series | undefined): string {
  if (series === undefined) return '';
  if (series.go.length === 0) return medianAndRange(series.quorate);
  return `${brief(median(series.quorate))} / ${brief(median(series.go))}<br>${comparison(series)}`;
}

/** One line for each workload, with a column for each of its figures. */
export function workloadTable(series: readonly Series[]): string {
  const columns = [...new Set(series.map(heading))];
  const rows = [...new Set(series.map(({ row }) => row))].map((row) => {
    const own = series.filter((one) => one.row === row);
    return [
      row + markOfFewRounds(own),
      ...columns.map((column) => cell(own.find((one) => heading(one) === column))),
    ];
  });
  return [table(['Quorate / Go etcd', ...columns], rows), ...noteOnFewRounds(series)].join('\n\n');
}
