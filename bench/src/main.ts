// `npm run bench`: measures Quorate and Go etcd in alternation.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { QUORATE_VERSION } from '@quorate/base';
import { renderChart } from './chart.ts';
import { incidents } from './incidents.ts';
import { renderPage } from './page.ts';
import { type Contender, goVersionOf, memberNode, nodeVersionOf, root } from './programs.ts';
import { renderReadme } from './readme.ts';
import { readResults, type SectionResult, type Series, saveResult } from './results.ts';
import { type Section, sections } from './sections.ts';
import { startCluster, startServer } from './servers.ts';
import { figureTable } from './tables.ts';
import type { AnyWorkload, Figure } from './workload.ts';

const PORT = Number(process.env['BENCH_PORT'] ?? 27_100);

const HELP = `Usage: npm run bench -- [SECTION...] [OPTION...]

Sections: ${sections.map(({ id, onDemand }) => (onDemand ? `${id}*` : id)).join(', ')}
Those marked * run only when named. The results of other sections are kept.

  --seconds S, --rounds R   Length of a timed run (2), and number of rounds (3)
  --render                  Regenerate docs/reference/BENCHMARKS.md and the README's tables without measuring
  BENCH_GIGABYTES           Store size of huge-store (20), which needs 2.5 times that on disk, and of archive (2)
  BENCH_MILLIONS            Store sizes of scale (1,2,5,10)
  BENCH_PORT                First port (27100)
  QUORATE_NEWER_GO_ETCD     Path of Go etcd (built from test/peers/go)
  GO_ETCD                   Path of a Go etcd with the v2 API (/usr/bin/etcd)

With these, or with a workload's name in place of a section, results are printed but not saved:

  --no-write
  --only quorate|go-etcd    Measure one system
  BENCH_ROWS                Regular expression that selects rows of production
  BENCH_PHASES              Phases of stalls, separated by commas
  BENCH_INCIDENT_SECONDS    Length of a fault in incidents (20), whose workloads are
                            ${Object.keys(incidents).join(', ')}
  BENCH_INCIDENT_LOAD       Path of bench/loadgen/incident built with another Go client
  BENCH_QUORATE             Path of another Quorate's bin/etcd
  BENCH_STEADY_ONLY         If set, kube-nodes does not search for the highest rate
  BENCH_NODE                Path of a Node.js for the members, in place of the release archives'
  BENCH_NODE_FLAGS          Node.js flags for the members, such as --cpu-prof
  BENCH_STALLS              A file to which the members append each stall of 10 ms, with its cause`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '3' },
    only: { type: 'string' },
    'no-write': { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
    render: { type: 'boolean', default: false },
  },
});
const seconds = Number(values.seconds);
const rounds = Number(values.rounds);
const isExperiment =
  values['no-write'] ||
  values.only !== undefined ||
  [
    'BENCH_ROWS',
    'BENCH_PHASES',
    'BENCH_INCIDENT_SECONDS',
    'BENCH_INCIDENT_LOAD',
    'BENCH_QUORATE',
    'BENCH_STEADY_ONLY',
    'BENCH_NODE',
    'BENCH_NODE_FLAGS',
    'BENCH_STALLS',
  ].some((name) => name in process.env);

function usageError(message: string): never {
  console.error(message);
  process.exit(2);
}

function sectionNamed(name: string): Section {
  for (const section of sections) {
    if (section.id === name) return section;
    const workloads = section.workloads.filter((workload) => workload.name === name);
    if (workloads.length > 0) return { ...section, workloads };
  }
  return usageError(`unknown section "${name}"; choose from ${sections.map(({ id }) => id).join(', ')}`);
}

async function runOnce(workload: AnyWorkload, contender: Contender): Promise<Figure[]> {
  // The previous run's dirty pages must not slow down this one.
  spawnSync('sync');
  if ('runWith' in workload) return workload.runWith(contender);
  if ('runCluster' in workload) {
    const cluster = await startCluster(contender, PORT, workload);
    return workload.runCluster(cluster, seconds).finally(cluster.dispose);
  }
  const server = await startServer(contender, PORT, workload);
  return workload.run(server, seconds).finally(server.dispose);
}

async function measure(workload: AnyWorkload, contenders: readonly Contender[]): Promise<Series[]> {
  const all = new Map<string, Series>();
  for (let round = 0; round < (workload.once === true ? 1 : rounds); round++) {
    for (const contender of round % 2 === 0 ? contenders : [...contenders].reverse()) {
      console.error(`${workload.name}: round ${round + 1}, ${contender}`);
      for (const { row = workload.name, name, unit, value } of await runOnce(workload, contender)) {
        const series = all.get(`${row}: ${name}`) ?? { row, name, unit, quorate: [], go: [] };
        series[contender === 'quorate' ? 'quorate' : 'go'].push(Number(value.toPrecision(4)));
        all.set(`${row}: ${name}`, series);
      }
    }
  }
  return [...all.values()];
}

function conditions(
  goVersion: string | undefined,
  node: string,
): Pick<SectionResult, 'date' | 'commit' | 'software' | 'machine'> {
  const git = (...args: string[]): string | undefined =>
    spawnSync('git', [...args, '--', 'packages'], { cwd: root, encoding: 'utf8' }).stdout?.trim();
  const commit = `${git('log', '-1', '--format=%h') || 'unknown'}${git('status', '--short') ? ', modified' : ''}`;
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB`;
  return {
    date: new Date().toISOString().slice(0, 10),
    commit,
    software: `Quorate ${QUORATE_VERSION}${goVersion === undefined ? '' : `, Go etcd ${goVersion}`}`,
    machine: `${availableParallelism()} cores (${cpus()[0]?.model.trim()}), ${memory}, Node.js ${nodeVersionOf(node)}`,
  };
}

function writePage(): void {
  const results = readResults();
  writeFileSync(join(root, 'docs', 'reference', 'BENCHMARKS.md'), renderPage(results));
  writeFileSync(join(root, 'docs', 'reference', 'benchmarks.svg'), renderChart(results));
  const readme = join(root, 'README.md');
  writeFileSync(readme, renderReadme(readFileSync(readme, 'utf8'), results));
}

async function runSection(section: Section): Promise<void> {
  const { id, title, baseline, needs, workloads } = section;
  if (needs !== undefined && spawnSync(needs, ['--help']).error !== undefined) {
    console.error(`${id}: skipped, because ${needs} is not on the PATH`);
    return;
  }
  if (section.nodeMajor !== undefined && section.nodeMajor !== Number.parseInt(process.versions.node, 10)) {
    console.error(`${id}: skipped, because this is not Node.js ${section.nodeMajor}`);
    return;
  }
  const goVersion = baseline && goVersionOf(baseline);
  const lacksBaseline = baseline !== undefined && goVersion === undefined;
  if (lacksBaseline) console.error(`${id}: Go etcd is not installed; measuring Quorate without saving`);
  const available: Contender[] = baseline && goVersion ? ['quorate', baseline] : ['quorate'];
  const contenders = available.filter((name) => name.startsWith(values.only ?? ''));
  const series: Series[] = [];
  for (const workload of workloads) series.push(...(await measure(workload, contenders)));
  console.log(`\n${title}\n${figureTable(series)}\n`);
  if (isExperiment || lacksBaseline || !sections.includes(section)) return;
  saveResult(id, {
    ...conditions(goVersion, workloads[0]?.node ?? memberNode),
    command: `npm run bench -- ${id} --seconds ${seconds} --rounds ${rounds}`,
    workloads: workloads.map(({ name, what, once }) => `**${name}**${once ? ' (one round)' : ''}: ${what}`),
    series,
  });
  writePage();
}

if (!(seconds > 0 && Number.isInteger(rounds) && rounds > 0))
  usageError('--seconds must be a positive number and --rounds a positive integer');
if (![undefined, 'quorate', 'go-etcd'].includes(values.only)) usageError('--only must be quorate or go-etcd');
// Exit handlers stop the servers and remove their data.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const selected =
  positionals.length > 0 ? positionals.map(sectionNamed) : sections.filter(({ onDemand }) => !onDemand);
if (values.help) console.log(HELP);
else if (values.render) writePage();
else for (const section of selected) await runSection(section);
