/** The last steps of apply and undo: show the edits, get consent, and write them. */
import {
  type CommitError,
  commitTxns,
  describeEdit,
  type Edit,
  isTooLarge,
  type KeySpace,
  OversizedKeysError,
  plural,
  splitIntoTxns,
  summarizeEdits,
} from '@quorate/admin';
import { confirm } from '../cli/confirm.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { Progress } from '../cli/progress.ts';
import { explainError } from '../v3/explain-error.ts';

/** @throws ExitError */
export async function reviewAndCommit(space: KeySpace, edits: readonly Edit[], flags: Flags): Promise<void> {
  const maxOps = flags.int('max-txn-ops');
  if (maxOps < 1) throw badArgs('--max-txn-ops must be at least 1');
  if (edits.length === 0) {
    stdout.write('No changes.\n');
    return;
  }
  for (const edit of edits) stdout.write(`${describeEdit(edit).join('\n')}\n`);
  stdout.write(`${summarizeEdits(edits)}.\n`);
  const txns = splitIntoTxns(edits, maxOps);
  if (txns.length > 1 && !flags.bool('batches')) {
    const problem = `the change needs ${txns.length} transactions, so readers would see it half done; pass --batches to accept that`;
    if (!flags.bool('dry-run')) throw new ExitError(ExitCode.Error, problem);
    stdout.write(`Note: ${problem}.\n`);
  }
  if (flags.bool('dry-run')) return;
  if (!flags.bool('yes')) confirm('Write these changes?');

  const progress = new Progress('Writing', (count) => plural(count, 'key'));
  const revision = await commitTxns(space, txns, (written) => progress.update(written, edits.length), {
    maySplit: flags.bool('batches'),
  })
    .catch(({ cause, message, written }: CommitError) => {
      const reason = cause === undefined ? message : explainError(cause);
      const state = `${written} of ${plural(edits.length, 'change')} confirmed`;
      if (cause instanceof OversizedKeysError) throw new ExitError(ExitCode.Error, `${message}; ${state}`);
      const advice = isTooLarge(cause)
        ? 'pass --batches to write it in parts'
        : 'run the command again to continue';
      throw new ExitError(ExitCode.Error, `${reason}; ${state}; ${advice}`);
    })
    .finally(() => progress.clear());
  stdout.write(`Wrote ${plural(edits.length, 'change')}, up to revision ${revision}.\n`);
}
