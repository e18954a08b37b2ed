// Runs power cuts in namespaces of their own. However that process ends, the kernel then kills its members, unmounts their
// images and detaches the loop devices.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Child } from '../harness/child.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { command, temporaryDirectory } from '../harness/process.ts';
import { random } from '../harness/random.ts';
import { missing } from '../harness/tools.ts';
import { isRoot } from '../robustness/commands.ts';
import type { Cut } from './cut.ts';
import type { Speed } from './disk.ts';

/** Why power cuts cannot run here, or false. */
export const noPowerCuts: string | false =
  (!(isRoot && existsSync('/dev/loop-control')) && 'needs root and loop devices') ||
  noIsolation ||
  missing('strace', 'mkfs.ext4', 'e2fsck');

export interface PowerCuts {
  readonly members: number;
  readonly speed: Speed;
  /** In this order, on the same data. Each join makes the cluster larger. */
  readonly cuts: readonly Cut[];
  /** Whether the cuts begin on a store with thousands of scattered free pages. */
  readonly isFragmented?: boolean;
  /** Whether the members are a pair with a directory as its witness. */
  readonly hasWitness?: boolean;
  /** More flags for every member. */
  readonly flags?: readonly string[];
  /** The `bin/etcd` of another build. */
  readonly etcd?: string;
}

/** @returns a line for each cut. @throws Error if an acknowledged write is lost, or a member does not recover */
export async function runPowerCuts(options: PowerCuts): Promise<string> {
  const directory = temporaryDirectory();
  try {
    const job = JSON.stringify({ flags: [], etcd: command('etcd'), ...options, directory: directory.path });
    const worker = fileURLToPath(new URL('./worker.js', import.meta.url));
    const env = { TEST_SEED: String(Math.floor(random() * 1e9)) };
    const child = new Child(isolated(process.execPath, [worker, job]).flat(), { env });
    const output = (await child.exited).replace(/^TEST_SEED=.*\n/, '').trim();
    if ((await child.ended) !== 0) throw new Error(output);
    return output;
  } finally {
    directory.dispose();
  }
}
