// A second reporter for Node's test runner: lists the failed and skipped tests by name, in the form that
// scripts/ci-summary.mjs reads, and the files that took longest.
import { relative } from 'node:path';
import { root } from './setup.mjs';

const SLOW_FILE_MS = 30_000;

const sourceOf = (file = root) =>
  relative(root, file)
    .replaceAll('\\', '/')
    .replace(/\/dist\/(.*)\.js$/, '/src/$1.ts');

// biome-ignore lint/style/noDefaultExport: Node.js loads a reporter's default export.
export default async function* report(events) {
  const lines = [];
  const elapsedMs = new Map();
  /** The names of the suites around the current test. The runner reports one file at a time. */
  const path = [];
  for await (const { type, data } of events) {
    if (type === 'test:start') path.splice(data.nesting, path.length, data.name);
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    const file = sourceOf(data.file);
    const name = `${file}: ${[...path.slice(0, data.nesting), data.name].join(' > ')}`.replaceAll('\n', ' ');
    const reason = data.skip ?? data.todo;
    if (type === 'test:fail' && data.details.error?.failureType !== 'subtestsFailed')
      lines.push(`FAILED: ${name}`);
    else if (reason !== undefined)
      lines.push(`SKIPPED: ${name} # ${reason === true ? 'no reason given' : reason}`);
    if (data.nesting === 0) elapsedMs.set(file, (elapsedMs.get(file) ?? 0) + data.details.duration_ms);
  }
  const slowFiles = [...elapsedMs].filter(([, ms]) => ms >= SLOW_FILE_MS).sort(([, a], [, b]) => b - a);
  for (const [file, ms] of slowFiles) yield `slow: ${file}, ${Math.round(ms / 1000)} s\n`;
  for (const line of lines) yield `${line}\n`;
}
