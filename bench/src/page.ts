// Generates docs/BENCHMARKS.md. Every measured figure on the page comes from the results.
import type { Results, SectionResult } from './results.ts';
import { type Section, sections } from './sections.ts';
import { chart, figureTable, headlineTable, losses } from './tables.ts';

const INTRODUCTION = `# Benchmarks

\`npm run bench\` generates this page from \`bench/results.json\`. Ratios are Quorate ÷ Go etcd: above 1 is better for
rates, and below 1 is better for time and memory. The range in parentheses spans the individual rounds.

**A Quorate member handles requests on one core, while Go etcd uses all cores.** Here all members and the load
generator share one machine, so the results mostly reflect CPU cost per request. With many cores for each member,
expect Go etcd's throughput to keep growing after Quorate's has stopped.`;

const METHOD = `## Method

- Each round starts new servers on loopback, with fsync enabled. The two systems alternate, and the one that goes first
  changes every round. Figures are medians. A failed request aborts the run.
- Load is closed-loop: a client sends its next request when it has a response. Timed runs follow a warm-up.
- \`production\` and \`watchers\` use \`bench/loadgen\`, built on \`go.etcd.io/etcd/client/v3\`. The generator column shows
  the cores that it took from the servers. \`kubernetes\` needs \`kube-apiserver\` on the PATH. The other sections use
  Quorate's own client.
- CPU time and resident memory (RSS) come from \`/proc\`, so the benchmarks need Linux. RSS includes mapped files.

\`npm run bench -- SECTION...\` measures the named sections and keeps the results of the others.

| option or variable | effect |
| --- | --- |
| \`--seconds S\`, \`--rounds R\` | Length of a timed run, and number of rounds. |
| \`--no-write\` | Print the results without saving them. |
| \`--render\` | Regenerate this page without measuring. |
| \`--only quorate\`, \`--only go-etcd\` | Measure one system. Not saved. |
| a workload's name in place of a section | Measure one workload. Not saved. |
| \`BENCH_ROWS\` | Regular expression that selects rows of \`production\`. Not saved. |
| \`BENCH_QUORATE\` | Path of another Quorate's \`bin/etcd\`. Not saved. |
| \`BENCH_NODE_FLAGS\` | Node.js flags for the members, such as \`--perf-basic-prof\`. Not saved. |
| \`BENCH_MILLIONS\` | Store sizes of \`scale\`. Default: \`1,2,5,10\`. |
| \`BENCH_PORT\` | First port. Default: 27100. |
| \`QUORATE_NEWER_GO_ETCD\` | Path of Go etcd. Default: built from \`test/peers/go\`. |
| \`GO_ETCD\` | Path of a Go etcd with the v2 API. Default: \`/usr/bin/etcd\`. |`;

function renderSection({ id, title, note }: Section, result: SectionResult): string {
  const { series, workloads, command, conditions } = result;
  return [
    `## ${title}`,
    ...(note === undefined ? [] : [note]),
    ...(id === 'production'
      ? ['Pairs are Quorate / Go etcd.', headlineTable(series), chart(series)]
      : [figureTable(series)]),
    workloads.map((text) => `- ${text}.`).join('\n'),
    `Measured with \`${command}\` on ${conditions}.`,
  ].join('\n\n');
}

export function renderPage(results: Results): string {
  const measured = sections.flatMap((section) => {
    const result = results[section.id];
    return result === undefined ? [] : [renderSection(section, result)];
  });
  const lost = sections.flatMap(({ id }) => losses(results[id]?.series ?? []));
  const missing = sections
    .filter(({ id }) => results[id] === undefined)
    .map(({ id, title }) => `- ${title}: \`npm run bench -- ${id}\``);
  const list = (title: string, items: readonly string[]): string[] =>
    items.length === 0 ? [] : [`## ${title}`, items.join('\n')];
  const parts = [
    INTRODUCTION,
    ...measured.slice(0, 1),
    ...list('Where Go etcd is better', lost),
    ...measured.slice(1),
    ...list('Not measured', missing),
    METHOD,
  ];
  return `${parts.join('\n\n')}\n`;
}
