// Generates the README's table of incidents, so that its figures come from the results too.
import type { Results, Series } from './results.ts';
import { brief, median } from './statistics.ts';

const TABLE = /(?<=^<!-- incidents: .*-->\n)[\s\S]*?(?=^<!-- end of incidents -->$)/m;

function incidentTable(series: readonly Series[]): string {
  const percent = (rounds: readonly number[]): string =>
    rounds.length === 0 ? '–' : `${brief(median(rounds))} %`;
  const rows = series
    .filter(({ name }) => name === 'failed')
    .map(
      ({ row, quorate, go }) =>
        `| ${row[0]?.toUpperCase()}${row.slice(1)} | ${percent(quorate)} | ${percent(go)} |`,
    );
  return `
This is the share of requests that fail during [an incident](docs/reference/BENCHMARKS.md#incidents), with three members and etcd's unmodified Go client:

| Incident | Quorate | Go etcd |
|---|---|---|
${rows.join('\n')}

`;
}

/** The README with the measured incidents between its markers, or with nothing there if none were measured. */
export function renderReadme(readme: string, { incidents }: Results): string {
  if (!TABLE.test(readme)) throw new Error('README.md has no markers for the table of incidents');
  return readme.replace(TABLE, () => (incidents === undefined ? '' : incidentTable(incidents.series)));
}
