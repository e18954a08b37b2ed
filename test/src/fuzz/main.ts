// `npm run fuzz -- [TARGETS]`: see scripts/test/fuzz.mjs.
import { fork } from 'node:child_process';
import { parseArgs } from 'node:util';
import { mapConcurrently } from '../harness/worker-pool.ts';
import { writeFailure } from './corpus.ts';
import type { FuzzFigures, FuzzOrder, FuzzOutcome } from './protocol.ts';
import { targetNames } from './targets/index.ts';

const DEFAULT_INPUTS = 100_000;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    inputs: { type: 'string' },
    minutes: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    seed: { type: 'string', default: '1' },
    save: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
    failures: { type: 'string', default: 'fuzz-failures' },
  },
});
const targets = (await targetNames()).filter(
  (name) =>
    positionals.length === 0 ||
    positionals.some((wanted) => name === wanted || name.startsWith(`${wanted}-`)),
);
if (targets.length === 0) {
  console.error(`no such target; there are ${(await targetNames()).join(', ')}`);
  process.exit(1);
}
if (options.list) {
  console.log(targets.join('\n'));
  process.exit(0);
}
const inputs = Number(options.inputs ?? (options.minutes === undefined ? DEFAULT_INPUTS : Infinity));

console.log(
  `${'target'.padEnd(24)}${'inputs'.padStart(12)}${'inputs/s'.padStart(10)}${'/CPU s'.padStart(9)}${'corpus'.padStart(8)}${'blocks'.padStart(8)}` +
    `${'worst ms'.padStart(10)}${'worst MiB'.padStart(11)}${'peak MiB'.padStart(10)}`,
);
await mapConcurrently(targets, Number(options.jobs), async (target) => tell(target, await runApart(target)));

function runApart(target: string): Promise<FuzzOutcome> {
  const child = fork(new URL('./job.js', import.meta.url), { serialization: 'advanced' });
  const order: Omit<FuzzOrder, 'shared'> = {
    target,
    seed: Number(options.seed),
    inputs,
    milliseconds: Number(options.minutes ?? Infinity) * 60_000,
    explore: true,
    save: options.save,
  };
  return new Promise((resolve, reject) => {
    child.once('message', (outcome) => resolve(outcome as FuzzOutcome));
    child.once('exit', (code, signal) =>
      reject(new Error(`the process that fuzzes ${target} ended: ${signal ?? code}`)),
    );
    child.send(order);
  });
}

function tell(target: string, { figures, finding }: FuzzOutcome): void {
  if (figures !== undefined) console.log(line(figures));
  if (finding === undefined) return;
  const path = writeFailure(options.failures, target, finding.input, finding.report);
  console.log(`${target}: ${finding.report}input: ${path}`);
  process.exitCode = 1;
}

function line(figures: FuzzFigures): string {
  const mebibytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(2);
  return (
    figures.target.padEnd(24) +
    String(figures.inputs).padStart(12) +
    (figures.inputs / figures.seconds).toFixed(0).padStart(10) +
    (figures.inputs / figures.cpuSeconds).toFixed(0).padStart(9) +
    String(figures.corpus).padStart(8) +
    String(figures.blocks).padStart(8) +
    figures.worstMs.toFixed(2).padStart(10) +
    mebibytes(figures.worstBytes).padStart(11) +
    mebibytes(figures.peakBytes).padStart(10)
  );
}
