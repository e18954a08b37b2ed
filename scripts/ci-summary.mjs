// The end of `.ci/run`: judges each step by its exit code and its log.
// A step reports counts as Node's test runner does, or as `N passed, N failed[, N skipped]`; without any it is one check.
// It names a failure in a line `FAILED: NAME`, and a skip in a line `SKIPPED: NAME # REASON`.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const [results, logs, skipsFail] = process.argv.slice(2);
const read = (...path) => (existsSync(join(...path)) ? readFileSync(join(...path), 'utf8') : '');
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

const allowedSkips = read('.ci', 'allowed-skips.txt')
  .split('\n')
  .filter((line) => line.trim() !== '' && !line.startsWith('#'))
  .map((line) => {
    const [name, reason] = line.split(' # ');
    if (!reason?.trim()) throw new Error(`.ci/allowed-skips.txt: give a reason after " # ": ${line}`);
    return name.trim();
  });

function judge(step) {
  const log = read(logs, `${step}.log`);
  const captures = (pattern) => [...log.matchAll(pattern)].map((match) => match[1]);
  const count = (...patterns) => sum(patterns.flatMap(captures).map(Number));
  const [code, seconds] = read(results, `${step}.ended`).trim().split(' ');
  const passed = count(/^[#ℹ] pass (\d+)$/gm, /^(\d+) passed, \d+ failed(?:, \d+ skipped)?$/gm);
  const skipped = count(/^[#ℹ] (?:skipped|todo) (\d+)$/gm, /^\d+ passed, \d+ failed, (\d+) skipped$/gm);
  const failures = captures(/^FAILED: (.*)$/gm);
  const failed =
    count(/^[#ℹ] (?:fail|cancelled) (\d+)$/gm, /^\d+ passed, (\d+) failed(?:, \d+ skipped)?$/gm) ||
    failures.length ||
    (code === '0' ? 0 : 1);
  if (failed > 0 && failures.length === 0) failures.push(code ? `exit code ${code}` : 'it did not finish');

  const skips = captures(/^SKIPPED: (.*)$/gm);
  const unlisted = skips.filter((skip) => !allowedSkips.some((name) => skip.startsWith(`${name} # `)));
  if (skipped > skips.length) unlisted.push(`${skipped - skips.length} checks that the step does not name`);
  const hasCounts = /^([#ℹ] pass \d+|\d+ passed, \d+ failed.*)$/m.test(log);
  if (hasCounts && passed + failed + skips.length + skipped === 0) failures.push('it ran no check');

  const cpuTimes = [...read(results, `${step}.cpu`).matchAll(/(\d+)m(\d+[.,]\d+)s/g)];
  return {
    step,
    seconds: seconds ?? '?',
    cpuSeconds: Math.round(sum(cpuTimes.map(([, m, s]) => 60 * Number(m) + Number(s.replace(',', '.'))))),
    passed: hasCounts || failed > 0 ? passed : 1,
    failed: (failed || failures.length) + (skipsFail === 'true' ? unlisted.length : 0),
    skipped: Math.max(skipped, skips.length),
    failures,
    unlisted,
  };
}

const steps = read(results, 'started').split('\n').filter(Boolean).map(judge);
const row = (name, ...cells) =>
  console.log(name.padEnd(22) + cells.map((cell) => `${cell}`.padStart(9)).join(''));
row('step', 'seconds', 'CPU', 'passed', 'failed', 'skipped');
for (const one of steps) row(one.step, one.seconds, one.cpuSeconds, one.passed, one.failed, one.skipped);
for (const { step, failures, unlisted } of steps) {
  if (failures.length + unlisted.length > 0) console.log(`\n${step} (${join(logs, `${step}.log`)})`);
  for (const failure of failures) console.log(`  failed: ${failure}`);
  for (const skip of unlisted) console.log(`  skipped, but not in .ci/allowed-skips.txt: ${skip}`);
}
const [passed, failed, skipped] = ['passed', 'failed', 'skipped'].map((key) =>
  sum(steps.map((one) => one[key])),
);
console.log(`\n${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exitCode = failed > 0 ? 1 : 0;
