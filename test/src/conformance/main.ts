import { parseArgs } from 'node:util';
import type { TestMember } from '../harness/cluster.ts';
import { startMember, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, GO_ETCDCTL, missing } from '../harness/tools.ts';
import { etcdE2e } from './etcd-e2e.ts';
import { etcdRobustness } from './etcd-robustness.ts';
import { etcdSuites } from './etcd-suites.ts';
import { ERLANG_CLIENT, foreignClients } from './foreign-clients.ts';
import { h2spec } from './h2spec.ts';
import { httpTools } from './http-tools.ts';
import { randomRequests } from './random/random-requests.ts';
import { printSuite, type SuiteResult } from './report.ts';
import { runScenario, SCENARIO_SUITES } from './scenarios/suites.ts';
import { bothEtcdctls, etcdctlOnBoth } from './side-by-side.ts';

const { values: options, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    requests: { type: 'string', default: '4000' },
    rounds: { type: 'string', default: '1' },
    only: { type: 'string', default: '.' },
    server: { type: 'string', default: 'quorate' },
    tools: { type: 'string', default: 'go' },
    jobs: { type: 'string', default: '2' },
  },
});
const SUITES = [
  'etcdctl',
  'random',
  'small-limits',
  'clients',
  'eetcd',
  'http',
  'h2spec',
  'e2e',
  'etcd37',
  'robustness',
  ...Object.keys(SCENARIO_SUITES),
];
const unknown = wanted.find((suite) => !SUITES.includes(suite));
if (unknown !== undefined) {
  console.error(`unknown suite '${unknown}'; the suites are ${SUITES.join(', ')}`);
  process.exit(2);
}
const wants = (suite: string): boolean => wanted.length === 0 || wanted.includes(suite);
const results: SuiteResult[] = [];

function record(...suites: readonly SuiteResult[]): void {
  for (const suite of suites) {
    printSuite(suite);
    results.push(suite);
  }
}

/** Runs a function against a fresh member. */
async function withMember<T>(
  use: (member: TestMember) => Promise<T>,
  args: readonly string[] = [],
  kind: 'ours' | 'go' = 'ours',
): Promise<T> {
  const directory = temporaryDirectory();
  const member = await startMember({
    dataDir: `${directory.path}/data`,
    args: ['--log-level', 'warn', ...args],
    kind,
    quiet: true,
  });
  try {
    const result = await use(member);
    if (!member.running) throw new Error(`the member ended on its own:\n${member.log.slice(-2000)}`);
    return result;
  } finally {
    await member.end('SIGTERM');
    directory.dispose();
  }
}

if (wants('etcdctl')) {
  if (missing(GO_ETCD, GO_ETCDCTL)) {
    record({
      suite: "Debian's etcdctl",
      checks: [],
      skipped: 'etcd-server and etcd-client are not installed',
    });
  } else {
    await withMember((member) =>
      withMember(async (go) => record(...(await etcdctlOnBoth(member, go))), [], 'go'),
    );
    await withMember((one) => withMember(async (other) => record(...(await bothEtcdctls(one, other)))));
  }
}
for (const suite of ['random', 'small-limits'].filter(wants)) {
  for (let round = 0; round < Number(options.rounds); round++) {
    const smallLimits = suite === 'small-limits';
    record(await randomRequests(Number(options.seed) + round, Number(options.requests), { smallLimits }));
  }
}
if (wants('clients')) record(...(await withMember(({ clientPort }) => foreignClients(clientPort))));
if (wanted.includes('eetcd')) {
  const kind = options.server === 'go' ? 'go' : 'ours';
  record(...(await withMember(({ clientPort }) => foreignClients(clientPort, [ERLANG_CLIENT]), [], kind)));
}
if (wants('http')) record(...(await withMember(({ clientPort }) => httpTools(clientPort))));
if (wants('h2spec')) {
  // One of its cases opens one stream more than the limit allows: without a limit it would never end.
  record(await withMember(({ clientPort }) => h2spec(clientPort), ['--max-concurrent-streams', '100']));
}
if (wants('e2e')) record(await etcdE2e(options.server === 'go' ? 'go' : 'quorate', new RegExp(options.only)));
if (wanted.includes('etcd37')) {
  const tools = options.tools === 'go' ? 'go' : 'quorate';
  record(await etcdSuites({ only: new RegExp(options.only), tools, jobs: Number(options.jobs) }));
}
if (wanted.includes('robustness')) record(await etcdRobustness(new RegExp(options.only)));
for (const scenario of (wanted.length === 0 ? ['shedding'] : wanted).flatMap(
  (suite) => SCENARIO_SUITES[suite] ?? [],
)) {
  if (new RegExp(options.only).test(scenario.title)) record(await runScenario(scenario));
}

const checks = results.flatMap((suite) => suite.checks);
const failed = checks.filter(({ ok }) => !ok).length;
const skipped = results.flatMap((suite) => suite.skipped ?? suite.skippedChecks ?? []).length;
console.log(`${checks.length - failed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exitCode = failed === 0 ? 0 : 1;
