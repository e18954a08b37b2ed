/**
 * snapshot save: a member's database in a file, checked against the hash the member sends along. Unless it is a rescue,
 * the file has every acknowledged write. A failure leaves an earlier file as it was.
 */

import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { renameDurablyAsync, writeFileDurablyAsync } from '@quorate/host';
import type { SnapshotResponse } from '@quorate/proto';
import { missingV2Text, v2BackupOf } from '@quorate/recovery';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { Progress } from '../../cli/progress.ts';
import { humanBytes } from '../../go/bytes-size.ts';
import { CommandContext } from '../context.ts';
import { v2Credentials } from '../credentials.ts';
import { explainError } from '../explain-error.ts';
import { isSerializable } from '../key-requests.ts';
import { confirmCurrent, omitsV2Keys } from './snapshot-checks.ts';

const HASH_BYTES = 32;
const WRITE_BYTES = 2 ** 20;
const GO_OMITS_V2 = 'Go etcd leaves its v2 keys and users out of a snapshot';

export async function snapshotSave(invocation: Invocation): Promise<void> {
  const [path] = invocation.args;
  if (path === undefined || invocation.args.length > 1) throw badArgs('snapshot save expects one argument');
  const isRescue = isSerializable(invocation.flags);
  const context = new CommandContext(invocation);
  const endpoints = await context.endpoints();
  try {
    if (endpoints.length !== 1) {
      throw new Error(
        `snapshot must be requested to one selected node, not multiple [${endpoints.join(' ')}]`,
      );
    }
    await save(context, path, { isRescue });
  } catch (error) {
    throw new ExitError(ExitCode.Interrupted, explainError(error));
  }
  stdout.write(`Snapshot saved at ${path}\n`);
}

/** The responses' bytes in larger chunks, because each write is a trip to another thread. A chunk is valid until the next. */
async function* joined(
  responses: AsyncIterable<SnapshotResponse>,
  progress: Progress,
): AsyncGenerator<Uint8Array> {
  const chunk = Buffer.allocUnsafeSlow(WRITE_BYTES);
  let size = 0;
  for await (const { blob, remainingBytes } of responses) {
    for (let at = 0; at < blob.length;) {
      const part = blob.subarray(at, at + WRITE_BYTES - (size % WRITE_BYTES));
      chunk.set(part, size % WRITE_BYTES);
      at += part.length;
      size += part.length;
      if (size % WRITE_BYTES === 0) yield chunk;
    }
    progress.update(size, size + remainingBytes);
  }
  yield chunk.subarray(0, size % WRITE_BYTES);
}

/** A snapshot is a multiple of 512 bytes, followed by its hash. So only the last chunk holds the hash, and all of it. */
async function* verified(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (chunk.length === WRITE_BYTES) hash.update(chunk);
    else if (size % 512 !== HASH_BYTES) throw new Error(`sha256 checksum not found [bytes: ${size}]`);
    else if (!hash.update(chunk.subarray(0, -HASH_BYTES)).digest().equals(chunk.subarray(-HASH_BYTES)))
      throw new Error('the snapshot does not match its sha256 checksum');
    yield chunk;
  }
}

async function save(
  context: CommandContext,
  path: string,
  { isRescue }: { readonly isRescue: boolean },
): Promise<void> {
  const client = await context.client();
  const metadata = { ...(await v2Credentials(context.flags)), ...(isRescue && { consistency: 's' }) };
  if (!isRescue) await confirmCurrent(context);
  const progress = new Progress('Saving snapshot', humanBytes);
  const download = async (file: FileHandle): Promise<void> => {
    // A snapshot has no timeout unless --command-timeout is given on the command line.
    const settings = context.flags.changed('command-timeout') ? context.limited : { timeoutMs: 0 };
    const responses = client.maintenance.snapshot({ ...settings, metadata });
    await file.writeFile(verified(joined(responses, progress)));
  };
  const verify = async (partial: string): Promise<void> => {
    progress.clear();
    if (isRescue) await (await import('./snapshot-rescue.ts')).finishDownload(partial, path);
    const v2 = v2BackupOf(partial);
    if (v2 === 'withheld') {
      if (!isRescue) throw new Error(missingV2Text.withheld);
      // A lost v2 password must not cost the last copy of the v3 data.
      await renameDurablyAsync(partial, `${path}.v3-only`, { allowUnsyncedDirectory: true });
      throw new Error(`${missingV2Text.withheld}. Its v3 data is in ${path}.v3-only`);
    }
    if (v2 instanceof Uint8Array || !(await omitsV2Keys(context))) return;
    if (!isRescue)
      throw new Error(
        `${GO_OMITS_V2}. Save it from a Quorate member or learner, or pass --consistency s to save only the v3 data`,
      );
    stderr.write(`Warning: ${GO_OMITS_V2}\n`);
  };
  try {
    await writeFileDurablyAsync(path, download, {
      temporary: `${path}.part`,
      verify,
      allowUnsyncedDirectory: true,
    });
  } finally {
    progress.clear();
  }
}
