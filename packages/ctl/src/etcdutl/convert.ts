/** convert: rewrites the store of a stopped member in the current format. */

import { convertStore } from '@quorate/recovery';
import { currentStoreFormat } from '@quorate/storage';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { holdMember } from './hold.ts';

export async function convert(invocation: Invocation): Promise<void> {
  const format = invocation.flags.int('store-format');
  if (format !== currentStoreFormat)
    throw badArgs(
      `--store-format must be ${currentStoreFormat}; to go back to an earlier release, replace the member, or restore a snapshot with that release's etcdutl`,
    );
  const { storeDirectory, release } = holdMember(invocation);
  try {
    const previous = await convertStore(storeDirectory);
    stdout.write(
      previous === format
        ? `Rewrote the store, which already had format ${format}\n`
        : `Converted the store from format ${previous} to format ${format}\n`,
    );
  } catch (error) {
    throw new ExitError(ExitCode.Error, `cannot convert ${storeDirectory}: ${(error as Error).message}`);
  } finally {
    release();
  }
}
