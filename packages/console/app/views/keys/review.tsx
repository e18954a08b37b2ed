// The last steps of an import or undo: show the edits, get consent, and write them with compare-and-swap.

import {
  type CommitError,
  commitTxns,
  type Edit,
  editHeading,
  formatCount,
  type KeySpace,
  plural,
  splitIntoTxns,
  summarizeEdits,
} from '@quorate/admin';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { syntaxProblems } from '../../../src/model/syntax.ts';
import { ApiError } from '../../api/http.ts';
import { openKeySpace } from '../../api/key-space.ts';
import { DIFF_TIMEOUT_MS, PAGE_ROWS } from '../../limits.ts';
import { Shared, useShared } from '../../state.ts';
import { Button, Checkbox } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { Bar, Notice } from '../../ui/layout.tsx';
import { Diff } from './diff.tsx';
import { EditsWarning } from './recipe-warning.tsx';

const SHOWN_PROBLEMS = 5;

export interface Review {
  readonly title: string;
  /** Called again if a key changes before it is written. */
  plan(space: KeySpace): Promise<{ readonly edits: readonly Edit[]; readonly notes?: ComponentChildren }>;
}

function EditList({ edits }: { readonly edits: readonly Edit[] }): VNode {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const lines = edits
    .slice(0, limit)
    .flatMap((edit) => [
      <b key={edit.key}>{editHeading(edit)}</b>,
      <Diff
        key={`0 ${edit.key}`}
        before={edit.before?.value ?? ''}
        after={edit.after ?? ''}
        timeoutMs={DIFF_TIMEOUT_MS / Math.min(edits.length, 10)}
      />,
    ]);
  return (
    <>
      <pre class="diff edits">{lines}</pre>
      {edits.length > limit && (
        <div class="row">
          <Button onClick={() => setLimit(4 * limit)}>Show more</Button>
          <span class="muted">{plural(edits.length - limit, 'more key')}</span>
        </div>
      )}
    </>
  );
}

function SyntaxWarning({ problems }: { readonly problems: readonly string[] }): VNode | null {
  if (problems.length === 0) return null;
  return (
    <>
      <Notice tone="warn" title={`Programs may fail to read ${plural(problems.length, 'value')}`}>
        {problems.slice(0, SHOWN_PROBLEMS).map((problem) => (
          <span key={problem} class="advice">
            {problem}
          </span>
        ))}
      </Notice>
      <Checkbox name="invalid" required>
        Write the invalid {problems.length === 1 ? 'value' : 'values'} anyway
      </Checkbox>
    </>
  );
}

function Progress({
  written,
  total,
}: {
  readonly written: Shared<number>;
  readonly total: number;
}): VNode | null {
  const count = useShared(written);
  return count > 0 ? <Bar share={count / total} /> : null;
}

/** @param interruption why an earlier attempt stopped */
export async function reviewEdits(review: Review, signal: AbortSignal, interruption?: string): Promise<void> {
  const { edits, notes } = await review.plan(openKeySpace(signal));
  const problems = await syntaxProblems(edits, signal);
  signal.throwIfAborted();
  const txns = splitIntoTxns(edits);
  const written = new Shared(0);
  const body = (
    <>
      {interruption && (
        <Notice tone="warn" title="A key changed after it was compared">
          {interruption} Review what remains.
        </Notice>
      )}
      {notes}
      <EditsWarning edits={edits} />
      <SyntaxWarning problems={problems} />
      <p>{edits.length === 0 ? 'No changes.' : `${summarizeEdits(edits)}.`}</p>
      {edits.length > 0 && <EditList edits={edits} />}
      {txns.length > 1 && (
        <Checkbox name="batches" required>
          Write in {txns.length} transactions. Readers will see the change half done.
        </Checkbox>
      )}
      <Progress written={written} total={edits.length} />
    </>
  );
  ask({
    title: review.title,
    body,
    verb: edits.length === 0 ? 'Close' : `Write ${plural(edits.length, 'change')}`,
    isWide: edits.length > 0,
    isInterruptible: txns.length > 1,
    isDestructive: edits.some(({ after }) => after === undefined),
    async submit(_, { signal: open }) {
      if (edits.length === 0) return;
      try {
        const revision = await commitTxns(openKeySpace(open), txns, (count) => written.set(count));
        toast.set(`Wrote ${plural(edits.length, 'change')}, up to revision ${revision}`);
      } catch (error) {
        const { cause, message, written: count } = error as CommitError;
        const state = `${formatCount(count)} of ${plural(edits.length, 'change')} confirmed.`;
        if (open.aborted && cause === open.reason) throw new Error(`Stopped. ${state}`);
        if (cause === undefined && !open.aborted) return reviewEdits(review, open, state);
        throw new ApiError(
          cause instanceof ApiError ? cause.kind : 'other',
          `${message.replace(/\.$/, '')}; ${state}`,
        );
      }
    },
  });
}
