// Talks to a load generator that reads lines and prints one line of JSON for each.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

export interface Dialogue {
  read<Result>(): Promise<Result>;
  /** Sends a line and returns the result that the generator prints for it. */
  ask<Result>(line?: string): Promise<Result>;
  /** Ends the generator's input and waits until it exits. */
  stop(): Promise<unknown>;
  kill(): void;
}

export function startDialogue(program: string, args: readonly string[]): Dialogue {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const read = async <Result>(): Promise<Result> => {
    const { done, value } = await lines.next();
    if (done === true) throw new Error('the load generator has exited');
    return JSON.parse(value) as Result;
  };
  return {
    read,
    ask: (line = '') => {
      child.stdin.write(`${line}\n`);
      return read();
    },
    stop: () => {
      child.stdin.end();
      return exited;
    },
    kill: () => child.kill(),
  };
}
