// `npm run bench`: measures Quorate and Go etcd in alternation.
import { spawnSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { find } from '../../test/dist/harness/tools.js';
import { conditions, measureSteal } from './conditions.ts';
import { incidents } from './incidents.ts';
import { pathOf } from './plots/picture.ts';
import { type Contender, goVersionOf, memberNode, programOf, root } from './programs.ts';
import {
  joinSeries,
  pool,
  readResults,
  roundsOf,
  type SectionResult,
  type Series,
  saveResult,
} from './results.ts';
import { type Section, sections } from './sections.ts';
import { startCluster, startServer } from './servers.ts';
import { figureTable, MIN_ROUNDS } from './tables.ts';
import type { AnyWorkload, Figure } from './workload.ts';

const PORT = Number(process.env['BENCH_PORT'] ?? 27_100);

const HELP = `Usage: npm run bench -- [SECTION...] [OPTION...]

Sections: ${sections.map(({ id, onDemand }) => (onDemand ? `${id}*` : id)).join(', ')}
Those marked * run only when named. New rounds are added to the stored rounds of the same product code, if the machine is the same.
The section kubernetes needs kube-apiserver. The first run fetches the Node.js of the download.

  --seconds S, --rounds R   Length of a timed run (2), and number of rounds (${MIN_ROUNDS})
  --show                    Print every stored figure of the sections without measuring
  --render                  Regenerate docs/reference/BENCHMARKS.md, the plots and the README's table without measuring
  BENCH_GIGABYTES           Store size of huge-store (20), which needs 2.5 times that on disk, and of archive (2)
  BENCH_MILLIONS            Store sizes of scale, separated by commas (5)
  BENCH_PORT                First port (27100)
  QUORATE_TOOLS             Folder (.cache/tools) with Go etcd as etcd-newest, or else it is built from test/peers/go,
                            and with one that has the v2 API as etcd-v2, or else /usr/bin/etcd is used

With these, or with a workload's name in place of a section, results are printed but not saved:

  --no-write
  --against PATH            Compare with another Quorate's bin/etcd, such as the last release's, in place of Go etcd
  --only quorate|go-etcd    Measure one system
  TEST_ONLY                 Regular expression that selects phases of stalls, or rows of production, growth or
                            interfaces, such as '^keys: KV/Range.*JSON' or '^input-(1kb|tiny): etcdutl'
  BENCH_HISTORIES           Seeds or names of the store histories
                            (survivors,objects,growing,burst,late-burst,rare-burst,reader,1,2,3)
  BENCH_MEGABYTES           Their live data, separated by commas (100)
  BENCH_PERIODS             Their number of compactions (6)
  BENCH_INCIDENT_SECONDS    Length of a fault in incidents (20), whose workloads are
                            ${Object.keys(incidents).join(', ')}
  BENCH_QUORATE             Path of another Quorate's bin/etcd
  BENCH_NODE                Path of a Node.js for the members, in place of the release archives'
  BENCH_NODE_FLAGS          Node.js flags for the members, such as --cpu-prof
  BENCH_STALLS              A file to which the members append each stall of 10 ms, with its cause`;

function parseCommandLine() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        seconds: { type: 'string', default: '2' },
        rounds: { type: 'string', default: String(MIN_ROUNDS) },
        against: { type: 'string' },
        show: { type: 'boolean', default: false },
        only: { type: 'string' },
        'no-write': { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
        render: { type: 'boolean', default: false },
      },
    });
  } catch (error) {
    return usageError((error as Error).message);
  }
}

const { values, positionals } = parseCommandLine();
const seconds = Number(values.seconds);
const rounds = Number(values.rounds);
const isExperiment =
  values['no-write'] ||
  values.only !== undefined ||
  values.against !== undefined ||
  [
    'TEST_ONLY',
    'BENCH_HISTORIES',
    'BENCH_MEGABYTES',
    'BENCH_PERIODS',
    'BENCH_INCIDENT_SECONDS',
    'BENCH_QUORATE',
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
  if ('runWith' in workload) return workload.runWith(contender, seconds);
  if ('runCluster' in workload) {
    const cluster = await startCluster(contender, PORT, workload);
    return workload.runCluster(cluster, seconds).finally(cluster.dispose);
  }
  const server = await startServer(contender, PORT, workload);
  return workload.run(server, seconds).finally(server.dispose);
}

/** One of the systems that are compared. */
interface Side {
  readonly label: string;
  readonly column: 'quorate' | 'go';
  readonly contender: Contender;
  /** The bin/etcd of every Quorate member that the workload starts. */
  readonly quorate: string;
}

const own: Side = {
  label: 'Quorate',
  column: 'quorate',
  contender: 'quorate',
  quorate: programOf('quorate'),
};

function opponentOf({ id, baseline }: Section): (Side & { readonly goVersion?: string }) | undefined {
  if (values.against !== undefined)
    return { ...own, label: 'Other Quorate', column: 'go', quorate: resolve(values.against) };
  if (baseline === undefined) return undefined;
  const goVersion = goVersionOf(baseline);
  if (goVersion !== undefined)
    return { ...own, label: 'Go etcd', column: 'go', contender: baseline, goVersion };
  if (find(programOf(baseline)) !== undefined) usageError(`${programOf(baseline)} is not a Go etcd`);
  console.error(`${id}: Go etcd is not installed; measuring Quorate without saving`);
  return undefined;
}

/** The systems run each workload back to back, and take turns to go first. */
async function measureRound(
  workloads: readonly AnyWorkload[],
  sides: readonly Side[],
  round: number,
): Promise<Series[]> {
  const series: Series[] = [];
  for (const workload of workloads) {
    for (const { label, column, contender, quorate } of round % 2 === 0 ? sides : sides.toReversed()) {
      console.error(`${workload.name}: round ${round + 1}, ${label}`);
      // Through the environment, because an incident starts its members from another process.
      process.env['BENCH_QUORATE'] = quorate;
      for (const { row = workload.name, name, unit, value } of await runOnce(workload, contender))
        series.push({
          row,
          name,
          unit,
          quorate: [],
          go: [],
          [column]: [Number(value.toPrecision(4))],
        });
    }
  }
  return series;
}

async function writePage(): Promise<void> {
  // The plotting library takes seconds to load.
  const { pictures, renderPage } = await import('./page.ts');
  const { renderReadme } = await import('./readme.ts');
  const results = readResults();
  const reference = join(root, 'docs', 'reference');
  writeFileSync(join(reference, 'BENCHMARKS.md'), renderPage(results));
  for (const picture of pictures(results)) writeFileSync(join(reference, pathOf(picture)), picture.draw());
  const readme = join(root, 'README.md');
  writeFileSync(readme, renderReadme(readFileSync(readme, 'utf8'), results));
}

/** A section that was asked for by name must not be missing from a successful run. */
function skipSection(id: string, reason: string): void {
  console.error(`${id}: skipped, because ${reason}`);
  if (positionals.length > 0) process.exitCode = 1;
}

async function runSection(section: Section): Promise<void> {
  const { id, baseline, needs, workloads } = section;
  if (needs !== undefined && spawnSync(needs, ['--help']).error !== undefined) {
    skipSection(id, `${needs} is not on the PATH`);
    return;
  }
  const opponent = opponentOf(section);
  const sides = (opponent ? [own, opponent] : [own]).filter(({ contender }) =>
    contender.startsWith(values.only ?? ''),
  );
  const maySave =
    !isExperiment && sections.includes(section) && (baseline === undefined || opponent !== undefined);
  const stored = maySave
    ? pool(readResults()[id], {
        ...conditions(opponent?.goVersion, memberNode),
        command: `npm run bench -- ${id} --seconds ${seconds}`,
        workloads: workloads.map(({ name, what }) => `**${name}**: ${what}`),
        series: [],
      })
    : undefined;
  if (maySave && stored === undefined)
    console.error(
      `${id}: measuring without saving, because this code has stored rounds from another machine or other settings`,
    );
  let series: Series[] = [];
  const stealPercent: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const steal = measureSteal();
    const due = workloads.filter(({ isOncePerRun }) => isOncePerRun !== true || round === 0);
    series = joinSeries([...series, ...(await measureRound(due, sides, roundsOf(stored) + round))]);
    stealPercent.push(steal());
    if (stored === undefined) continue;
    saveResult(id, pool(stored, { ...stored, stealPercent, series }) as SectionResult);
    await writePage();
  }
  console.log(`\n${id}\n${figureTable(series, opponent?.label)}\n`);
  console.log(`Steal time in each round (%): ${stealPercent.join(', ')}\n`);
  if (stored !== undefined)
    console.log(
      `Saved with ${roundsOf(stored)} earlier rounds. To see them all: npm run bench -- ${id} --show\n`,
    );
}

function showStored(): void {
  for (const { id } of positionals.length > 0 ? selected : sections)
    console.log(`${id}\n${figureTable(readResults()[id]?.series ?? [])}\n`);
}

if (!(seconds > 0 && Number.isInteger(rounds) && rounds > 0))
  usageError('--seconds must be a positive number and --rounds a positive integer');
if (![undefined, 'quorate', 'go-etcd'].includes(values.only)) usageError('--only must be quorate or go-etcd');
if (
  values.against !== undefined &&
  (!statSync(values.against, { throwIfNoEntry: false })?.isFile() || values.only !== undefined)
)
  usageError("--against must be the path of a Quorate's bin/etcd, and excludes --only");
// Exit handlers stop the servers and remove their data.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));

const selected =
  positionals.length > 0 ? positionals.map(sectionNamed) : sections.filter(({ onDemand }) => !onDemand);
if (values.help) console.log(HELP);
else if (values.render) await writePage();
else if (values.show) showStored();
else for (const section of selected) await runSection(section);
