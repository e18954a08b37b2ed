// Generates docs/reference/BENCHMARKS.md. Every figure in its plots and tables comes from the results.

import { otherLosses } from './losses.ts';
import { image, type Picture } from './plots/picture.ts';
import { ratioPlot } from './plots/ratios.ts';
import { type Question, questions } from './questions.ts';
import { summaryPlot } from './readme.ts';
import {
  findSeries,
  markOfEarlierVersion,
  type Results,
  roundsOf,
  type SectionResult,
  type Series,
} from './results.ts';
import { figureTable, table, workloadTable } from './tables.ts';

const SUMMARY = `**A Quorate member handles requests on one core, while Go etcd uses all cores.** Here the members and the load generator
share one machine, so throughput mostly reflects CPU cost. With many cores, Go etcd's keeps growing after Quorate's has stopped.

Figures are medians of the rounds, with their range. The plots show how many times better one system was. In the tables, a ratio
is Quorate ÷ Go etcd within one round. It is **bold** if Go etcd was better in every round.
If the rounds disagree, it is "about equal" when its median is within 15 % of 1, and otherwise it "varies".`;

const METHOD = `## Method

In a round, the two systems run a workload one after the other, each on new members on loopback, with fsync enabled. They take turns to go first.
\`bench/results.json\` has every round. Clients wait for each response,
except at a steady rate, where a request is timed from its scheduled start.

The rows with one client vary most, because a virtual machine's speed changes between the turns of a round.
Each round records its steal time: the share of CPU time that the host withheld.

\`npm run bench -- SECTION...\` measures, and regenerates this page, the plots and the README's table. It needs Linux and \`go\`, and \`v2\` needs etcd 3.4.
Most sections take 2 to 20 minutes, and \`incidents\` takes 50. \`--show\` prints every stored figure, and \`--help\` lists the other sections and options.

Compare absolute figures only within a section.`;

type Measured = readonly [id: string, SectionResult];

function seriesOf({ figures }: Question, results: Results): Series[] {
  return figures.flatMap(([id, pattern, label = '$']) =>
    findSeries(results, id, pattern).map((one) => ({ ...one, row: label.replace('$', one.row) })),
  );
}

function ratiosOf(question: Question, results: Results): Picture[] {
  const { title, layout, ratios } = question;
  if (ratios === 'none') return [];
  const lines = seriesOf(question, results).map((series) =>
    layout === 'workloads'
      ? { series, label: series.row, column: series.name }
      : { series, label: `${series.row}: ${series.name}` },
  );
  return ratioPlot(title, lines);
}

function picturesOf(question: Question, results: Results): Picture[] {
  return [...(question.overview?.(results) ?? []), ...ratiosOf(question, results)];
}

/** Names the sections of a table, and says which of them are not of this version. */
function sources(ids: readonly string[], results: Results): string {
  const list = (some: readonly string[]): string => some.map((id) => `\`${id}\``).join(', ');
  const earlier = ids.filter((id) => markOfEarlierVersion(results[id]) !== '');
  const current = ids.filter((id) => !earlier.includes(id));
  const parts = [list(current), earlier.length > 0 ? `${list(earlier)} on [another build](#method)` : ''];
  return `The rows come from ${parts.filter((part) => part !== '').join(', and from ')}.`;
}

function answer(question: Question, results: Results): string[] {
  const { title, text, layout, figures } = question;
  const series = seriesOf(question, results);
  if (series.length === 0) return [];
  const ids = [...new Set(figures.map(([id]) => id))].filter((id) => id in results);
  const images = picturesOf(question, results).map((picture) => image(picture));
  const rows = layout === 'workloads' ? workloadTable(series) : figureTable(series);
  const shown = images.length === 0 ? [rows] : ['<details><summary>Table</summary>', rows, '</details>'];
  return [`## ${title}`, ...images, `${text}\n${sources(ids, results)}`, ...shown];
}

function sectionLabel([id, result]: Measured): string {
  const { stealPercent = [] } = result;
  const highest = Math.max(0, ...stealPercent);
  return `\`${id}\` (${roundsOf(result)}${highest > 0 ? `, up to ${highest} % steal time` : ''})`;
}

/** One row for the sections that share their builds and machine. */
function conditions(measured: readonly Measured[]): string {
  const setupOf = ([, { software, machine }]: Measured): string => `${software} | ${machine}`;
  const rows = [...new Set(measured.map(setupOf))].sort().map((setup) => {
    const here = measured.filter((one) => setupOf(one) === setup);
    const dates = new Set(here.map(([, { date }]) => date).sort());
    return [setup, [...dates].join(', '), here.map(sectionLabel).join(', ')];
  });
  return table(['Builds', 'Machine', 'Date', 'Sections (rounds)'], rows);
}

export function renderPage(results: Results): string {
  const answers = questions.flatMap((question) => answer(question, results));
  const images = summaryPlot(results).map((picture) => image(picture));
  return `${['# Benchmarks', ...images, SUMMARY, ...answers, ...otherLosses(results), METHOD, conditions(Object.entries(results))].join('\n\n')}\n`;
}

/** Every plot that the page shows. The README shows the first. */
export function pictures(results: Results): Picture[] {
  return [...summaryPlot(results), ...questions.flatMap((question) => picturesOf(question, results))];
}
