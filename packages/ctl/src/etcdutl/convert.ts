/** convert: rewrites the store of a stopped member in a given format. */

import { convertStore } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { holdMember } from './hold.ts';

export async function convert(invocation: Invocation): Promise<void> {
  const format = invocation.flags.int('store-format');
  if (format !== 1 && format !== 2) throw badArgs('--store-format must be 1 (Quorate 0.1) or 2');
  const { storeDirectory, release } = holdMember(invocation);
  try {
    const previous = await convertStore(storeDirectory, format);
    stdout.write(`Converted the store from format ${previous} to format ${format}\n`);
  } catch (error) {
    throw new ExitError(ExitCode.Error, `cannot convert ${storeDirectory}: ${(error as Error).message}`);
  } finally {
    release();
  }
}
