// Checks that an output is complete as it arrives, so that a failure is never timed as a success.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { type Contents, PREFIX } from './inputs.ts';

const COMMAND_TIMEOUT_MS = 600_000;

export interface Expected {
  readonly marker: string;
  /** How often the marker occurs. Default: once. */
  readonly count?: number;
  readonly minBytes?: number;
  /** The output never ends, so it is read only until it is complete. */
  readonly isEndless?: boolean;
}

const MARKERS = { text: PREFIX, json: `"key":"${btoa(PREFIX)}` };
export type Encoding = keyof typeof MARKERS;

export function everyKey({ keys, valueBytes }: Contents, encoding: Encoding): Expected {
  return { marker: MARKERS[encoding], count: keys, minBytes: keys * valueBytes };
}

export function everyEvent(contents: Contents, encoding: Encoding): Expected {
  return { ...everyKey(contents, encoding), count: contents.events, isEndless: true };
}

/** @throws Error (rejects) if the output is not as expected */
export async function checkOutput(output: AsyncIterable<Buffer>, expected: Expected): Promise<void> {
  const { count = 1, minBytes = 0, isEndless = false } = expected;
  const marker = Buffer.from(expected.marker);
  const overlap = marker.length - 1;
  let [found, bytes] = [0, 0];
  let tail = Buffer.alloc(0);
  for await (const chunk of output) {
    const seam = Buffer.concat([tail, chunk.subarray(0, overlap)]);
    for (const part of [seam, chunk])
      for (let at = part.indexOf(marker); at >= 0; at = part.indexOf(marker, at + marker.length)) found++;
    const last = chunk.length < overlap ? seam : chunk;
    tail = Buffer.from(last.subarray(Math.max(0, last.length - overlap)));
    bytes += chunk.length;
    if (isEndless && found >= count && bytes >= minBytes) break;
  }
  if (found !== count || bytes < minBytes)
    throw new Error(`expected ${JSON.stringify(expected)}, but found ${found} in ${bytes} bytes`);
}

export async function elapsedMs(work: () => PromiseLike<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

export interface CommandOptions {
  readonly stdin?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs a command until it exits, or its endless output is complete. Without `expected`, it checks only the exit code. */
export async function commandMs(
  [program = '', ...args]: readonly string[],
  expected?: Expected,
  { stdin, env }: CommandOptions = {},
): Promise<number> {
  const startMs = performance.now();
  const child = spawn(program, args, {
    env: { PATH: process.env['PATH'], ...env },
    timeout: COMMAND_TIMEOUT_MS,
  });
  const [exited, errors] = [once(child, 'exit'), text(child.stderr)];
  // `etcdctl watch` does not read it, and may be killed first.
  child.stdin.on('error', () => {}).end(stdin);
  try {
    await (expected === undefined ? text(child.stdout) : checkOutput(child.stdout, expected));
    if (expected?.isEndless !== true && (await exited)[0] !== 0) throw new Error('the exit code is not 0');
    return performance.now() - startMs;
  } catch (cause) {
    child.kill('SIGKILL');
    throw new Error(`${[program, ...args].join(' ')} failed: ${await errors}`, { cause });
  } finally {
    child.kill('SIGKILL');
    await exited;
  }
}
