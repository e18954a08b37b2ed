// The end of `.ci/run`: judges each step by its exit code and its log.
// A step reports counts as Node's test runner does, or as `N passed, N failed[, N skipped]`; without any it is one check.
// It names a failure in a line `FAILED: NAME`, with the error indented below it, and a skip in a line `SKIPPED: NAME # REASON`.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

// Some readers see only the end of the output, so the report must stay short however much has failed.
const MAX_LISTED_PER_STEP = 10;
const MAX_LINES_PER_ERROR = 14;
const MAX_ERROR_LINES = 60;
const MAX_LINE_CHARACTERS = 240;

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

/** The informative lines of an error. Only the first stack frame outside Node.js is kept. */
function errorLines(text) {
  const isFrame = (line = '') => /^\s+at .*(:\d+\)?|\))( \{)?$/.test(line);
  return stripVTControlCharacters(text)
    .split('\n')
    .filter((line) => line.trim() !== '' && !(isFrame(line) && /node:|<anonymous>\)/.test(line)))
    .filter((line, at, lines) => !(isFrame(line) && isFrame(lines[at - 1])));
}

function judge(step) {
  const log = read(logs, `${step}.log`);
  const captures = (pattern) => [...log.matchAll(pattern)].map((match) => match[1]);
  const count = (...patterns) => sum(patterns.flatMap(captures).map(Number));
  const [code, seconds] = read(results, `${step}.ended`).trim().split(' ');
  const passed = count(/^[#ℹ] pass (\d+)$/gm, /^(\d+) passed, \d+ failed(?:, \d+ skipped)?$/gm);
  const skipped = count(/^[#ℹ] (?:skipped|todo) (\d+)$/gm, /^\d+ passed, \d+ failed, (\d+) skipped$/gm);
  const failures = [...log.matchAll(/^FAILED: (.*)((?:\n {4}.*)*)/gm)].map(([, name, error]) => ({
    name,
    lines: errorLines(error.replaceAll('\n    ', '\n')),
  }));
  const failed =
    count(/^[#ℹ] (?:fail|cancelled) (\d+)$/gm, /^\d+ passed, (\d+) failed(?:, \d+ skipped)?$/gm) ||
    failures.length ||
    (code === '0' ? 0 : 1);
  if (failed > 0 && failures.length === 0) {
    const name = code ? `exit code ${code}` : 'it did not finish';
    failures.push({ name, lines: errorLines(log), isWholeLog: true });
  }

  const skips = captures(/^SKIPPED: (.*)$/gm);
  const unlisted = skips.filter((skip) => !allowedSkips.some((name) => skip.startsWith(`${name} # `)));
  if (skipped > skips.length) unlisted.push(`${skipped - skips.length} checks that the step does not name`);
  const hasCounts = /^([#ℹ] pass \d+|\d+ passed, \d+ failed.*)$/m.test(log);
  if (hasCounts && passed + failed + skips.length + skipped === 0)
    failures.push({ name: 'it ran no check', lines: [] });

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

/** An error is explained by its first lines. In a whole log, the explanation may equally be at the end. */
function excerpt({ lines, isWholeLog }, count) {
  if (!isWholeLog || lines.length <= count) return lines.slice(0, count);
  return [...lines.slice(0, Math.floor(count / 2)), '…', ...lines.slice(-Math.ceil(count / 2))];
}

function printLine(line) {
  console.log(line.length > MAX_LINE_CHARACTERS ? `${line.slice(0, MAX_LINE_CHARACTERS)}…` : line);
}

function printList(items, print) {
  for (const item of items.slice(0, MAX_LISTED_PER_STEP)) print(item);
  if (items.length > MAX_LISTED_PER_STEP) printLine(`  and ${items.length - MAX_LISTED_PER_STEP} more`);
}

const steps = read(results, 'started').split('\n').filter(Boolean).map(judge);
const row = (name, ...cells) =>
  console.log(name.padEnd(22) + cells.map((cell) => `${cell}`.padStart(9)).join(''));
row('step', 'seconds', 'CPU', 'passed', 'failed', 'skipped');
for (const one of steps) row(one.step, one.seconds, one.cpuSeconds, one.passed, one.failed, one.skipped);
const listed = sum(steps.map(({ failures }) => Math.min(failures.length, MAX_LISTED_PER_STEP)));
const linesPerError = Math.min(MAX_LINES_PER_ERROR, Math.ceil(MAX_ERROR_LINES / listed));
for (const { step, failures, unlisted } of steps) {
  if (failures.length + unlisted.length > 0) console.log(`\n${step} (${join(logs, `${step}.log`)})`);
  printList(failures, (failure) => {
    printLine(`  failed: ${failure.name}`);
    for (const line of excerpt(failure, linesPerError)) printLine(`      ${line}`);
  });
  // In full, because the list needs the exact name.
  printList(unlisted, (skip) => console.log(`  skipped, but not in .ci/allowed-skips.txt: ${skip}`));
}
const [passed, failed, skipped] = ['passed', 'failed', 'skipped'].map((key) =>
  sum(steps.map((one) => one[key])),
);
console.log(`\n${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exitCode = failed > 0 ? 1 : 0;
