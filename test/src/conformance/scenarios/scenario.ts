// A scenario is a sequence of checks with real programs. It stops at the first failure. It runs in its own network,
// mount and process namespaces, so it may use fixed ports and need not stop what it starts.
import assert from 'node:assert/strict';
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, sleep } from '../../harness/cluster.ts';
import { type CommandOptions, runCommand } from '../run-command.ts';

const WAIT_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 250;

/** Starts the line that a scenario prints before each check. */
export const CHECK_PREFIX = 'check: ';

export interface Scenario {
  readonly title: string;
  /** Names or paths of the programs without which it is skipped. */
  readonly programs: readonly string[];
  /** Runs with an empty scratch directory as the working directory. */
  run(): Promise<void>;
}

/** Begins a check, which passes when the next one begins or the scenario returns. */
export function check(name: string): void {
  console.log(`${CHECK_PREFIX}${name}`);
}

/** Runs a program that must succeed. @returns its standard output */
export async function run(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await runCommand(file, args, { timeoutMs: WAIT_TIMEOUT_MS, ...options });
  assert.equal(code, 0, `${file} ${args.join(' ')}\n${stdout}${stderr}`);
  return stdout.trim();
}

/** Starts a server. Its output goes to NAME.log, whose last lines are shown if the scenario fails. */
export function start(
  name: string,
  [file = '', ...args]: readonly string[],
  options: SpawnOptions = {},
): ChildProcess {
  const log = openSync(`${name}.log`, 'a');
  const child = spawn(file, args, { ...options, stdio: ['ignore', log, log] });
  closeSync(log);
  child.once('exit', (code, signal) => assert.ok(child.killed, `${name} exited with ${code ?? signal}`));
  return child;
}

export async function stop(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  child.kill(signal);
  await once(child, 'exit');
}

/** Repeats an attempt until it does not throw. */
export async function retry<T>(attempt: () => Promise<T> | T): Promise<T> {
  let attempts = 0;
  const { value } = await eventually('timed out', WAIT_TIMEOUT_MS, async () => {
    if (attempts++ > 0) await sleep(POLL_INTERVAL_MS);
    return { value: await attempt() };
  });
  return value;
}

/** Waits until a URL responds with success. @returns the body */
export function whenOk(url: string): Promise<string> {
  return retry(async () => {
    const response = await fetch(url, { signal: AbortSignal.timeout(WAIT_TIMEOUT_MS) });
    const body = await response.text();
    assert.ok(response.ok, `${url}: ${response.status} ${body}`);
    return body;
  });
}

/** Writes JSON documents, which are also YAML, to the scratch directory. @returns the absolute path */
export function writeDocuments(name: string, ...documents: readonly object[]): string {
  writeFileSync(name, documents.map((document) => JSON.stringify(document)).join('\n---\n'));
  return join(process.cwd(), name);
}
