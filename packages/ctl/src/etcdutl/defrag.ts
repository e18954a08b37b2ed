/** defrag: rewrites a store without its free pages. */

import { defragmentStore } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import { holdMember } from './hold.ts';
import { logInfo } from './log.ts';

export async function defrag(invocation: Invocation): Promise<void> {
  const { storeDirectory, release } = holdMember(invocation);
  try {
    const sizes = await defragmentStore(storeDirectory);
    logInfo('finished defragmenting directory', { path: storeDirectory, ...sizes });
  } catch (error) {
    throw new ExitError(
      ExitCode.Error,
      `Failed to defragment etcd data[${invocation.flags.string('data-dir')}] (${(error as Error).message})`,
    );
  } finally {
    release();
  }
}
