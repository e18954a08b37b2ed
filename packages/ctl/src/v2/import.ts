/** import: writes the keys of an old snapshot to a running cluster. It can be repeated after a failure. */

import { readFileSync } from 'node:fs';
import { type V2Client, V2Error } from '@quorate/client';
import { localAdvice } from '../cli/advice.ts';
import { stdout } from '../cli/output.ts';
import { Progress } from '../cli/progress.ts';
import { IMPORT_MIN_TTL_SECONDS } from '../limits.ts';
import { plainFailure, type V2Context, V2Exit } from './context.ts';
import { readOldSnapshot, type SnapshotNode } from './old-snapshot.ts';

/** The v2 error for a set on an existing directory. */
const NOT_A_FILE = 102;

export async function importSnapshot(context: V2Context): Promise<void> {
  const path = context.flags.string('snap');
  const concurrency = context.flags.int('c');
  if (path === '') throw plainFailure('no snapshot file provided (use --snap)');
  if (concurrency < 1) throw plainFailure('-c must be at least 1');
  const levels = readLevels(path);
  const total = levels.flat().filter(({ value }) => value !== undefined).length;
  const client = await context.client();
  stdout.write(`starting to import snapshot ${path} with ${concurrency} clients\n`);
  const progress = new Progress('Importing keys', String);
  let done = 0;
  const work = async (queue: SnapshotNode[]): Promise<void> => {
    for (let node = queue.pop(); node !== undefined; node = queue.pop()) {
      try {
        await write(client, node, context);
      } catch (error) {
        queue.length = 0;
        const what = `${JSON.stringify(node.key)} after ${done} of ${total} keys`;
        throw plainFailure(
          `failed to import ${what}: ${(error as Error).message}; the import can be repeated`,
          V2Exit.ServerError,
        );
      }
      if (node.value !== undefined) progress.update(++done, total);
    }
  };
  try {
    for (const level of levels) {
      const queue = level.toReversed();
      await Promise.all(Array.from({ length: Math.min(concurrency, level.length) }, () => work(queue)));
    }
  } finally {
    progress.clear();
  }
  stdout.write(`finished importing ${total} keys\n`);
}

function readLevels(path: string): SnapshotNode[][] {
  try {
    return readOldSnapshot(readFileSync(path));
  } catch (error) {
    throw plainFailure(
      `cannot read snapshot file ${path}: ${(error as Error).message}\n` +
        `import reads etcd 0.4 snapshots and v2 .snap files; for a v3 snapshot use ${localAdvice('etcdutl', ['snapshot', 'restore', '--', path])}`,
    );
  }
}

async function write(
  client: V2Client,
  { key, value, expiresMs }: SnapshotNode,
  context: V2Context,
): Promise<void> {
  const ttl =
    expiresMs === undefined
      ? 0
      : Math.max(IMPORT_MIN_TTL_SECONDS, Math.ceil((expiresMs - Date.now()) / 1000));
  const dir = value === undefined;
  try {
    await client.keys.set(key, value ?? '', { dir, ttl }, context.limited);
  } catch (error) {
    // An existing directory keeps its contents and its TTL.
    if (!(dir && error instanceof V2Error && error.errorCode === NOT_A_FILE)) throw error;
  }
}
