/**
 * snapshot save: a member's database in a file, checked against the hash the member sends along. Unless it is a rescue,
 * the file has every acknowledged write. A failure leaves an earlier file as it was.
 */

import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { renameDurablyAsync, writeFileDurablyAsync } from '@quorate/host';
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
    const hash = createHash('sha256');
    let tail: Buffer = Buffer.alloc(0);
    let size = 0;
    for await (const { blob, remainingBytes } of client.maintenance.snapshot({ ...settings, metadata })) {
      await file.writeFile(blob);
      size += blob.length;
      progress.update(size, size + remainingBytes);
      // The last 32 bytes are the hash of all preceding bytes, and may span chunks.
      const unread = Buffer.concat([tail, blob]);
      const known = Math.max(0, unread.length - HASH_BYTES);
      hash.update(unread.subarray(0, known));
      tail = Buffer.from(unread.subarray(known));
    }
    if (size % 512 !== HASH_BYTES) throw new Error(`sha256 checksum not found [bytes: ${size}]`);
    if (!hash.digest().equals(tail)) throw new Error('the snapshot does not match its sha256 checksum');
  };
  const verify = async (partial: string): Promise<void> => {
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
