// A program that a test runs in the background. If the test file fails, the output of each is kept in .cache/test-logs.
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isHung, reportedBug } from './member-checks.ts';
import { command, tool } from './tools.ts';

const RESPONSE_TIMEOUT_MS = 30_000;
const OUTPUT_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 10;
const LOGS = fileURLToPath(new URL('../../../.cache/test-logs', import.meta.url));

export interface ChildOptions {
  /** Added to this process's environment. Undefined removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string;
  readonly onOutput?: (text: string) => void;
  /** Keeps standard input open for `type`, and gives the program a process group of its own, as a terminal would. */
  readonly isInteractive?: boolean;
}

const children: Child[] = [];

// A member's fault fails the file here, because an error in an `after` hook would skip the rest of the cleanup.
process.on('exit', (code) => {
  const faulty = children.filter(({ fault }) => fault !== undefined);
  for (const { commandLine, fault } of faulty) console.error(`${commandLine}\n${fault}`);
  if (faulty.length > 0) process.exitCode = code || 1;
  else if (code === 0 || children.length === 0) return;
  const directory = join(LOGS, `${basename(process.argv[1] ?? '', '.js')}-${process.pid}`);
  mkdirSync(directory, { recursive: true });
  for (const [at, { commandLine, output }] of children.entries()) {
    writeFileSync(join(directory, `${at + 1}.log`), `${commandLine}\n${output}`);
  }
  console.error(`The output of ${children.length} programs is kept in ${directory}`);
});

/** The running programs whose command line names a path. */
export function childrenUsing(path: string): Child[] {
  return children.filter(({ running, commandLine }) => running && commandLine.includes(path));
}

export class Child {
  readonly commandLine: string;
  /** Standard output and standard error so far. */
  output = '';
  stdout = '';
  stderr = '';
  /** Resolves with the exit code, or the signal that ended the program. */
  readonly ended: Promise<number | NodeJS.Signals>;
  /** Resolves with the whole output. */
  readonly exited: Promise<string>;
  /** Matches the log lines of a bug that the test provokes. */
  expectedBug: RegExp | undefined;
  readonly #process: ChildProcess;
  #isClosed = false;
  #isFrozen = false;
  #hasHung = false;

  constructor(
    [file, ...args]: readonly string[],
    { env, cwd, onOutput, isInteractive = false }: ChildOptions = {},
  ) {
    const child = spawn(file as string, args, {
      cwd,
      env: { ...process.env, ...env },
      stdio: [isInteractive ? 'pipe' : 'ignore', 'pipe', 'pipe'],
      detached: isInteractive,
    });
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream]?.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        this[stream] += text;
        onOutput?.(text);
      });
    }
    this.commandLine = [file, ...args].join(' ');
    this.#process = child;
    this.ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => resolve(code ?? (signal as NodeJS.Signals)));
    });
    this.exited = new Promise((resolve) => {
      child.once('close', () => {
        this.#isClosed = true;
        resolve(this.output);
      });
    });
    children.push(this);
  }

  get pid(): number {
    return this.#process.pid as number;
  }

  get running(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  get wasSignaled(): boolean {
    return this.#process.killed;
  }

  /** Why this program fails its test file, if so. The bugs of earlier releases do not. */
  get fault(): string | undefined {
    if (this.#hasHung) return 'did not respond at the end of its test';
    const bug = this.commandLine.includes(tool('quorate-'))
      ? undefined
      : reportedBug(this.output, this.expectedBug);
    return bug && `logged a bug: ${bug}`;
  }

  type(text: string): void {
    assert.ok(this.#process.stdin, `not interactive: ${this.commandLine}`);
    this.#process.stdin.write(text);
  }

  signal(signal: NodeJS.Signals): void {
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') this.#isFrozen = signal === 'SIGSTOP';
    this.#process.kill(signal);
  }

  end(signal: NodeJS.Signals): Promise<number | NodeJS.Signals> {
    this.signal(signal);
    return this.ended;
  }

  /** @returns the whole output */
  readonly kill = (): Promise<string> => {
    this.signal('SIGKILL');
    return this.exited;
  };

  /** Kills it at the end of its test. A member of this build must still respond, unless `signal` has frozen it. */
  async dispose(timeoutMs: number = RESPONSE_TIMEOUT_MS): Promise<void> {
    if (this.running && !this.#isFrozen && this.commandLine.includes(command('etcd')))
      this.#hasHung ||= await isHung(this.pid, this.commandLine, timeoutMs);
    await this.end('SIGKILL');
  }

  /** Waits for a condition. @throws Error with the output if the program exits first, or takes too long and is killed */
  async waitFor(
    what: string,
    condition: () => boolean | Promise<boolean>,
    timeoutMs = OUTPUT_TIMEOUT_MS,
  ): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (!(await condition())) {
      if (this.#isClosed)
        throw new Error(`exit ${await this.ended}: ${this.output}\nwhile waiting for ${what}`);
      if (performance.now() > deadlineMs) {
        this.signal('SIGKILL');
        throw new Error(`timed out waiting for ${what}: ${this.commandLine}\n${this.output}`);
      }
      await sleep(POLL_INTERVAL_MS);
    }
  }

  prints(text: string, timeoutMs?: number): Promise<void> {
    return this.waitFor(`"${text}"`, () => this.output.includes(text), timeoutMs);
  }
}
