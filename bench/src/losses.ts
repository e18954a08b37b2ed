// The part of the benchmark page that lists the losses which none of its questions covers.
import { questions } from './questions.ts';
import { findSeries, type Results, type Series } from './results.ts';
import { advantageOf, comparison, isPaired, markOfFewRounds } from './tables.ts';

/** The load generator's CPU use grows with the throughput. RSS is one loss, which every workload would repeat. */
const UNLISTED = /^(generator|(peak )?RSS)$/;

function item(id: string, row: string, losses: readonly Series[]): string {
  const figures = losses.map((one) => `${one.name} ${comparison(one)}`);
  return `- \`${id}\`, ${row}${markOfFewRounds(losses)}: ${figures.join(', ')}`;
}

export function otherLosses(results: Results): string[] {
  const shown = new Set(
    questions.flatMap(({ figures }) => figures.flatMap(([id, pattern]) => findSeries(results, id, pattern))),
  );
  const items = Object.entries(results).flatMap(([id, { series }]) => {
    const losses = series.filter(
      (one) => !shown.has(one) && !UNLISTED.test(one.name) && isPaired(one) && advantageOf(one).high < 1,
    );
    const ofRow = (row: string): Series[] => losses.filter((one) => one.row === row);
    return [...new Set(losses.map(({ row }) => row))].map((row) => item(id, row, ofRow(row)));
  });
  if (items.length === 0) return [];
  return [
    '## Other losses',
    'Go etcd has the lower RSS in nearly all workloads. It also won these measures in every round.',
    '<details><summary>List</summary>',
    items.join('\n'),
    '</details>',
  ];
}
