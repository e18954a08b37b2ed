// Generates the README's plot and table, so that its figures come from the results too.
import { image, type Picture } from './plots/picture.ts';
import { ratioPlot } from './plots/ratios.ts';
import { findSeries, markOfEarlierVersion, type Results, type Series } from './results.ts';
import { brief, median } from './statistics.ts';
import { markOfFewRounds, noteOnFewRounds, outcomeOf, table } from './tables.ts';

/** Label, section, and a pattern for `row: figure`. Measure these sections together, so that the table has one build and machine. */
const ROWS: readonly (readonly [string, string, RegExp])[] = [
  ['Small puts from 1000 clients', 'production', /^put 256 B \(100 .*: throughput$/],
  ['4 KiB gets from 1000 clients', 'production', /^get 4 KiB \(100 .*: throughput$/],
  ['Small puts from one client, through a follower', 'production', /^put 256 B to a follower.*: throughput$/],
  ['The first 50 000 small puts on new members', 'production', /^first 50000 puts.*: throughput$/],
  ["A member's RSS after those puts", 'production', /^first 50000 puts.*: RSS$/],
  ['p99 put from 1000 clients on new members with slow disks', 'slow-disk', /^first 60000 puts.*: p99$/],
];

const BETWEEN_MARKERS = /(?<=^<!-- speed: .*-->\n)[\s\S]*?(?=^<!-- end of speed -->$)/m;

function cells(label: string, series: Series | undefined): string[] {
  if (series === undefined) return [label, 'not measured', 'not measured', '–'];
  const unit = series.unit.startsWith('/') ? series.unit : ` ${series.unit}`;
  const figures = [series.quorate, series.go].map((rounds) => brief(median(rounds)) + unit);
  return [label + markOfFewRounds([series]), ...figures, outcomeOf(series)];
}

export function summaryPlot(results: Results): Picture[] {
  return ratioPlot(
    'Summary',
    ROWS.flatMap(([label, id, pattern]) =>
      findSeries(results, id, pattern)
        .slice(0, 1)
        .map((series) => ({ label, series })),
    ),
  );
}

/** The README with the measured figures between its markers. */
export function renderReadme(readme: string, results: Results): string {
  if (!BETWEEN_MARKERS.test(readme)) throw new Error('README.md has no markers for the table of speed');
  const series = ROWS.map(([, id, pattern]) => findSeries(results, id, pattern)[0]);
  const rows = ROWS.map(([label, id], at) => cells(label + markOfEarlierVersion(results[id]), series[at]));
  const paragraphs = [
    ...summaryPlot(results).map((picture) => image(picture, 'docs/reference/')),
    table(['', 'Quorate', 'Go etcd', 'Result'], rows),
    ...noteOnFewRounds(series.filter((one) => one !== undefined)),
  ];
  return readme.replace(BETWEEN_MARKERS, () => `\n${paragraphs.join('\n\n')}\n\n`);
}
