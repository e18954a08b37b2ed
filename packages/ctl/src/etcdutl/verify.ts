/** verify: reports the damage in a stopped member's files. */

import { verifyMember } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { holdMember } from './hold.ts';
import { logWarning } from './log.ts';
import { checkFormat, printRecord } from './print.ts';

export async function verify(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  checkFormat(flags);
  const member = holdMember(invocation);
  const { store, problems } = await verifyMember(member).finally(member.release);
  if (store === undefined || problems.length > 0) throw new ExitError(ExitCode.Error, problems.join('\n'));
  const { format, revisions, appliedIndex } = store;
  if (format === 1) logWarning('store format 1 has no checksums: only its structure was verified');
  if (flags.string('write-out') === 'simple') {
    stdout.write(`OK: store format ${format}, revisions: ${revisions}\n`);
    return;
  }
  printRecord(flags, [
    { title: 'store format', field: 'Store format', jsonName: 'storeFormat', value: format },
    { title: 'revisions', field: 'Revisions', jsonName: 'revisions', value: revisions },
    { title: 'applied index', field: 'Applied index', jsonName: 'appliedIndex', value: appliedIndex },
  ]);
}
