// A program that a test runs in the background. If the test file fails, the output of each is kept in .cache/test-logs.
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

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

process.on('exit', (code) => {
  if (code === 0 || children.length === 0) return;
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
  readonly #process: ChildProcess;
  #isClosed = false;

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

  type(text: string): void {
    assert.ok(this.#process.stdin, `not interactive: ${this.commandLine}`);
    this.#process.stdin.write(text);
  }

  signal(signal: NodeJS.Signals): void {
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
