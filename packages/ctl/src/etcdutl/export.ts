/** export: writes the store of a stopped member to a snapshot file. */

import { exportSnapshot } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { holdMember } from './hold.ts';
import { logInfo } from './log.ts';
import { terminal } from './terminal.ts';

export async function exportStore(invocation: Invocation): Promise<void> {
  const [path] = invocation.args;
  if (path === undefined || invocation.args.length > 1) throw badArgs('export requires exactly one argument');
  const member = holdMember(invocation);
  try {
    await exportSnapshot(member, { path, skipLogCheck: invocation.flags.bool('skip-log-check') }, terminal);
  } finally {
    member.release();
  }
  logInfo('an export holds the v3 data only; "etcdctl snapshot save" also saves the v2 keys');
  stdout.write(`Snapshot saved at ${path}\n`);
}
