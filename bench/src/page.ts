// Generates docs/reference/BENCHMARKS.md. Every measured figure on the page comes from the results.
import type { Results, SectionResult } from './results.ts';
import { type Section, sections } from './sections.ts';
import { workloadTable } from './tables.ts';

const SUMMARY = `# Benchmarks

![Headline figures of Quorate relative to Go etcd](benchmarks.svg)

**A Quorate member handles requests on one core, while Go etcd uses all cores.** Here the members and the load generator
share one machine, so throughput mostly reflects CPU cost. With many cores, Go etcd's keeps growing after Quorate's has stopped.

Tables give Quorate's figure and, in parentheses, Quorate ÷ Go etcd. **Bold** marks where Go etcd is better.`;

const METHOD = `## Method

Each round starts new servers on loopback, with fsync enabled, and the two systems alternate. Figures are medians of the rounds, and vary by about a quarter between runs.
Those of a single client vary by up to a factor of two on this virtual machine, for both systems.
\`bench/results.json\` has every round, the commit and each workload's parameters. A failed request aborts the run. Clients wait for each
response, except at a steady rate, where a request is timed from its scheduled start. Clusters are driven by etcd's Go client,
single members by Quorate's. Resident memory (RSS) includes mapped files.

\`npm run bench -- SECTION...\` measures the named sections on Linux and regenerates this page. \`--help\` lists sections and options.
The first run downloads the Node.js of the release archives. The lists below give each section's number of rounds in parentheses.`;

type Measured = readonly [Section, SectionResult];

function renderSection([{ title, note, omits = [], withoutRatios = false }, { series }]: Measured): string {
  return `## ${title}\n\n${note}\n\n${workloadTable(
    series.filter(({ name }) => !omits.includes(name)),
    { withoutRatios },
  )}`;
}

/** States each machine once, and under it each set of versions once. */
function conditions(measured: readonly Measured[]): string[] {
  const distinct = (values: string[]): string[] => [...new Set(values)];
  const run = ([, { date, software }]: Measured): string => `${date}, ${software}`;
  const name = ([{ id }, { series }]: Measured): string =>
    `\`${id}\` (${Math.max(...series.map(({ quorate }) => quorate.length))})`;
  return distinct(measured.map(([, { machine }]) => machine)).map((machine) => {
    const here = measured.filter(([, result]) => result.machine === machine);
    const items = distinct(here.map(run)).map((label) => {
      const ids = here.filter((one) => run(one) === label).map(name);
      return `- ${label}: ${ids.join(', ')}`;
    });
    return `Measured on ${machine}:\n\n${items.join('\n')}`;
  });
}

export function renderPage(results: Results): string {
  const measured = sections.flatMap((section): Measured[] => {
    const result = results[section.id];
    return result === undefined ? [] : [[section, result]];
  });
  return `${[SUMMARY, ...measured.map(renderSection), METHOD, ...conditions(measured)].join('\n\n')}\n`;
}
