// Runs of the robustness suite by hand and in CI: `npm run robustness`.
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { EVERY_PAIR, parseFeatures, SWITCHES } from '../features/features.ts';
import { type MemberKind, programOf } from '../harness/cluster.ts';
import { missing } from '../harness/tools.ts';
import { FAULT_KINDS, type FaultKind } from './faults.ts';
import { type RunResult, runRobustness } from './run.ts';

const TIMELINE_LINES = 60;

const HELP = `npm run robustness -- [options]
  --minutes M     duration (default 1)
  --members N     cluster size (default 3)
  --witness       run a pair whose witness is a bucket
  --seed S        seed of the features, faults and operations
  --features a,b  turn on only these: ${SWITCHES.join(' ')} audit=LEVEL;
                  or all, none, or pairs for ${EVERY_PAIR.length} runs that cover every pair
  --go N          run N of the members with Go etcd
  --mixed         run one member in three with Go etcd
  --newer-go      use etcd-newest from the tools folder, and skip the v2 API
  --faults a,b    inject only these: ${FAULT_KINDS.join(' ')}
  --network W     namespaces or loopback (default: namespaces where the machine allows them)
  --small-limits  run builds with small limits, and fail unless they reach the marks of real members
  --trace         print the timeline as it runs
  --keep          keep the timeline, logs and data of a passed run too
`;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '1' },
    members: { type: 'string', default: '3' },
    witness: { type: 'boolean', default: false },
    seed: { type: 'string' },
    go: { type: 'string' },
    mixed: { type: 'boolean', default: false },
    'newer-go': { type: 'boolean', default: false },
    features: { type: 'string' },
    faults: { type: 'string' },
    network: { type: 'string', default: 'auto' },
    'small-limits': { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function fail(message: string): never {
  process.stderr.write(`${message}\n${HELP}`);
  process.exit(2);
}

function isFault(name: string): name is FaultKind {
  return (FAULT_KINDS as readonly string[]).includes(name);
}

if (values.help) {
  process.stdout.write(HELP);
  process.exit(0);
}
const count = values.witness ? 2 : Number(values.members);
const goCount = values.go !== undefined ? Number(values.go) : values.mixed ? Math.ceil(count / 3) : 0;
const seed = values.seed !== undefined ? Number(values.seed) : randomInt(1e9);
const faults = values.faults?.split(',') ?? FAULT_KINDS;
const { network } = values;
if (!(count >= 1 && count <= 9) || !(goCount >= 0 && goCount <= count))
  fail('--members must be from 1 to 9, and --go at most that');
if (values.witness && goCount > 0) fail('--witness excludes Go members');
if (!Number.isSafeInteger(seed)) fail('--seed must be an integer');
if (!faults.every(isFault)) fail(`unknown fault in ${faults.join()}`);
if (network !== 'auto' && network !== 'namespaces' && network !== 'loopback')
  fail(`unknown network ${network}`);
const runs =
  values.features === 'pairs'
    ? EVERY_PAIR
    : [
        values.features === undefined
          ? undefined
          : (parseFeatures(values.features) ?? fail(`unknown feature in ${values.features}`)),
      ];
const goKind: MemberKind = values['newer-go'] ? 'newer-go' : 'go';
if (goCount > 0 && missing(...programOf(goKind))) fail('Go etcd is not installed');

const kinds: MemberKind[] = Array.from({ length: count }, (_, at) => (at < goCount ? goKind : 'ours'));
// Mounts and other resources must be cleaned up, so an interrupt ends the run early but gracefully.
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interrupted.abort());

for (const [at, features] of runs.entries()) {
  process.stdout.write(`seed ${seed + at}: ${kinds.join(' + ')}, ${values.minutes} minutes\n`);
  const result = await runRobustness({
    kinds,
    seed: seed + at,
    features,
    durationMs: Number(values.minutes) * 60_000,
    faults,
    network,
    smallLimits: values['small-limits'],
    witness: values.witness,
    keep: values.keep,
    signal: interrupted.signal,
    ...(values.trace ? { onTrace: (line: string) => process.stdout.write(`${line}\n`) } : {}),
  });
  tell(result);
  if (result.violation !== undefined) process.exitCode = 1;
  else if (values['small-limits']) await requireMarks(result);
  if (interrupted.signal.aborted) break;
}
process.exit();

async function requireMarks({ builds }: RunResult): Promise<void> {
  const { requiredMarks } = await import(
    new URL('../../../scripts/test/simulation-plan.mjs', import.meta.url).href
  );
  const reached = builds.flatMap((build) => build.marks());
  for (const mark of requiredMarks({ isReal: true })) {
    if (reached.includes(mark)) continue;
    process.stdout.write(`FAILED: no member reached the mark "${mark}"\n`);
    process.exitCode = 1;
  }
}

function tell({
  network: where,
  counts,
  faultKinds,
  worstGap,
  gapsOverThreeSeconds,
  ...rest
}: RunResult): void {
  const lines = [
    `features: ${rest.features}`,
    `network: ${where}; faults: ${faultKinds.join(' ')}`,
    ...[...counts].sort().map(([name, number]) => `  ${name.padEnd(34)} ${number}`),
    `longest time without a write while there was a quorum: ${worstGap.ms.toFixed(0)} ms (at ${(worstGap.atMs / 1000).toFixed(1)} s, this process up to ${worstGap.lateMs.toFixed(0)} ms late itself); ${gapsOverThreeSeconds} over 3 s on a machine that kept up`,
  ];
  if (rest.violation !== undefined) {
    lines.push(...rest.timeline.slice(-TIMELINE_LINES), '');
    lines.push(...rest.builds.map(({ limits }) => `small limits: ${JSON.stringify(limits)}`));
  }
  if (rest.kept !== undefined) lines.push(`timeline, logs and data: ${rest.kept}`);
  if (rest.violation === undefined) lines.push(`passed: seed ${rest.seed}`);
  else {
    const { checker, message, atMs } = rest.violation;
    lines.push(
      `FAILED: seed ${rest.seed}: ${checker} at ${(atMs / 1000).toFixed(3)} s`,
      message.replace(/^/gm, '    '),
    );
  }
  process.stdout.write(`${lines.join('\n')}\n`);
}
