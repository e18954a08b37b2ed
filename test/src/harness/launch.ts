// Runs a program with exactly the given arguments until its test ends.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

const OUTPUT_TIMEOUT_MS = 60_000;

export interface Launched {
  /** Resolves with stdout and stderr. */
  readonly exited: Promise<string>;
  /** Waits for the text. @throws Error with the output if the program exits first or takes too long */
  prints(text: string): Promise<void>;
  kill(): Promise<string>;
}

export function launch(
  t: TestContext,
  file: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Launched {
  const child = spawn(file, args, { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
  }
  const exited = once(child, 'close').then(() => output);
  const kill = (): Promise<string> => {
    child.kill('SIGKILL');
    return exited;
  };
  t.after(kill);
  const prints = async (text: string): Promise<void> => {
    const deadlineMs = performance.now() + OUTPUT_TIMEOUT_MS;
    while (!output.includes(text)) {
      const isOver = child.stdout.closed && child.stderr.closed;
      if (isOver || performance.now() > deadlineMs)
        throw new Error(`${file} did not print "${text}":\n${output}`);
      await sleep(20);
    }
  };
  return { exited, prints, kill };
}
