/** convert: rewrites the store of a stopped member in the current format. */

import { convertStore } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { holdMember } from './hold.ts';

export async function convert(invocation: Invocation): Promise<void> {
  const format = invocation.flags.int('store-format');
  if (format !== 2)
    throw badArgs('--store-format must be 2; to write format 1, use the etcdutl of Quorate 0.10');
  const { storeDirectory, release } = holdMember(invocation);
  try {
    const previous = await convertStore(storeDirectory);
    stdout.write(`Converted the store from format ${previous} to format ${format}\n`);
  } catch (error) {
    throw new ExitError(ExitCode.Error, `cannot convert ${storeDirectory}: ${(error as Error).message}`);
  } finally {
    release();
  }
}
