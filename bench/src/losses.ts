// The part of the benchmark page that lists the losses which none of its questions covers.
import { questions } from './questions.ts';
import { findSeries, type Results, type Series } from './results.ts';
import { advantageOf, comparison, isPaired, markOfFewRounds } from './tables.ts';

function item(id: string, row: string, losses: readonly Series[]): string {
  const figures = losses.map((one) => `${one.name} ${comparison(one)}`);
  return `- \`${id}\`, ${row}${markOfFewRounds(losses)}: ${figures.join(', ')}`;
}

export function otherLosses(results: Results): string[] {
  const shown = new Set(
    questions.flatMap(({ figures }) => figures.flatMap(([id, pattern]) => findSeries(results, id, pattern))),
  );
  const items = Object.entries(results).flatMap(([id, { series }]) => {
    const losses = series.filter((one) => !shown.has(one) && isPaired(one) && advantageOf(one).high < 1);
    const ofRow = (row: string): Series[] => losses.filter((one) => one.row === row);
    return [...new Set(losses.map(({ row }) => row))].map((row) => item(id, row, ofRow(row)));
  });
  if (items.length === 0) return [];
  return [
    '## Other losses',
    'Go etcd also won these measures in every round. "Generator" is the CPU use of the load generator, which grows with the throughput.',
    '<details><summary>List</summary>',
    items.join('\n'),
    '</details>',
  ];
}
