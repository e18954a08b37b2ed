// A reporter for Node's test runner: lists the failed tests with their errors and the skipped tests, in the form that
// scripts/check/ci-summary.mjs reads, and the files that took longest. It also fails a file that defines no test.
// It ends with one line for each reason to skip, such as a missing tool, and the totals.
import { relative, resolve } from 'node:path';
import { root } from '../setup.mjs';
import { installCommand } from './install-hints.mjs';

const SLOW_FILE_MS = 30_000;
const MAX_ERROR_LINES = 30;

const sourceOf = (file = root) =>
  relative(root, file)
    .replaceAll('\\', '/')
    .replace(/\/dist\/(.*)\.js$/, '/src/$1.ts');

/** The runner wraps what a test threw in an error of its own. */
function textOf(error) {
  const thrown = error?.code === 'ERR_TEST_FAILURE' ? (error.cause ?? error.message) : error;
  return String(thrown?.stack?.includes(thrown.message) ? thrown.stack : (thrown?.message ?? thrown));
}

const failure = (name, lines) => [`FAILED: ${name}`, ...lines].join('\n    ');

// biome-ignore lint/style/noDefaultExport: Node.js loads a reporter's default export.
export default async function* report(events) {
  const failures = [];
  let passed = 0;
  /** How many tests or suites were skipped for each reason. */
  const skips = new Map();
  const elapsedMs = new Map();
  /** The names of the suites around the current test. The runner reports one file at a time. */
  const path = [];
  /** The end of each file's standard error, which says why its process died. */
  const lastOutput = new Map();
  /** Errors thrown after their test had ended. The runner names no file for them, but fails it next. */
  const lateErrors = [];
  for await (const { type, data } of events) {
    if (type === 'test:diagnostic' && data.message.includes('asynchronous activity'))
      lateErrors.push(data.message);
    if (type === 'test:stderr') {
      const file = sourceOf(data.file);
      const output = [...(lastOutput.get(file) ?? []), ...data.message.trimEnd().split('\n')];
      lastOutput.set(file, output.slice(-MAX_ERROR_LINES));
    }
    if (type === 'test:start') path.splice(data.nesting, path.length, data.name);
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    const names = [...path.slice(0, data.nesting), data.name];
    // In a shared process, the outermost suite is named after the file; see groups.mjs.
    const isGrouped = data.nesting === 0 ? data.file?.endsWith('groups.mjs') : /\.test\.m?js$/.test(names[0]);
    const file = sourceOf(isGrouped ? resolve(root, names.shift()) : data.file);
    const name = `${file}: ${names.join(' > ') || 'outside its tests'}`.replaceAll('\n', ' ');
    const isEmpty = isGrouped && type === 'test:pass' && path.length === 1;
    const reason = data.skip ?? data.todo;
    const { error } = data.details;
    // The runner reports a file as a test only if its process failed, or if it reported no test itself.
    const isWholeFile = data.nesting === 0 && resolve(data.name) === data.file;
    if (isWholeFile || isEmpty) {
      const ending = error?.signal ?? (error?.exitCode ? `exit code ${error.exitCode}` : textOf(error));
      const cause = type === 'test:pass' ? 'it defines no test' : ending;
      failures.push(failure(`${file}: ${cause}`, [...lateErrors.splice(0), ...(lastOutput.get(file) ?? [])]));
      process.exitCode = 1;
    } else if (type === 'test:fail' && error?.failureType !== 'subtestsFailed')
      failures.push(failure(name, textOf(error).split('\n').slice(0, MAX_ERROR_LINES)));
    else if (reason !== undefined) {
      const why = reason === true ? 'no reason given' : reason;
      skips.set(why, (skips.get(why) ?? 0) + 1);
      if (process.env.TEST_VERBOSE === '1') yield `SKIPPED: ${name} # ${why}\n`;
    } else if (type === 'test:pass' && data.details.type !== 'suite') passed++;
    if (data.nesting === 0) elapsedMs.set(file, (elapsedMs.get(file) ?? 0) + data.details.duration_ms);
  }
  const slowFiles = [...elapsedMs].filter(([, ms]) => ms >= SLOW_FILE_MS).sort(([, a], [, b]) => b - a);
  for (const [file, ms] of slowFiles) yield `slow: ${file}, ${Math.round(ms / 1000)} s\n`;
  for (const text of failures) yield `${text}\n`;
  for (const [why, count] of skips) {
    const command = installCommand(why);
    yield `Skipped ${count}: ${why}${command ? `; run "${command}"` : ''}\n`;
  }
  const skipped = [...skips.values()].reduce((sum, count) => sum + count, 0);
  yield `Tests: ${passed} passed, ${failures.length} failed, ${skipped} skipped\n`;
}
