// The last steps of an import or undo: show the edits, get consent, and write them with compare-and-swap.

import {
  type CommitError,
  commitTxns,
  describeEdit,
  type Edit,
  formatCount,
  type KeySpace,
  plural,
  recognizeKubernetes,
  splitIntoTxns,
  summarizeEdits,
} from '@quorate/admin';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { ApiError } from '../../api/http.ts';
import { openKeySpace } from '../../api/key-space.ts';
import { PAGE_ROWS } from '../../limits.ts';
import { Shared, useShared } from '../../state.ts';
import { Button, Checkbox } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { Bar, Notice } from '../../ui/layout.tsx';
import { Diff } from './diff.tsx';
import { EditsWarning } from './recipe-warning.tsx';

export interface Review {
  readonly title: string;
  /** Called again if a key changes before it is written. */
  plan(space: KeySpace): Promise<{ readonly edits: readonly Edit[]; readonly notes?: ComponentChildren }>;
}

function EditList({ edits }: { readonly edits: readonly Edit[] }): VNode {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const lines = edits.slice(0, limit).flatMap((edit) => {
    const [heading, ...changes] = describeEdit(edit);
    const [before, after] = [edit.before?.value ?? '', edit.after ?? ''];
    const title = <b key={edit.key}>{heading}</b>;
    if ([before, after].some(recognizeKubernetes))
      return [title, <Diff key={`0 ${edit.key}`} before={before} after={after} />];
    return [
      title,
      ...changes.map((line, index) => (
        <span key={`${index} ${edit.key}`} class={line.trimStart().startsWith('+') ? 'good' : 'bad'}>
          {line}
        </span>
      )),
    ];
  });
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
    isDestructive: edits.some(({ after }) => after === undefined),
    async submit(_, { signal: open }) {
      if (edits.length === 0) return;
      try {
        const revision = await commitTxns(openKeySpace(open), txns, (count) => written.set(count));
        toast.set(`Wrote ${plural(edits.length, 'change')}, up to revision ${revision}`);
      } catch (error) {
        const { cause, message, written: count } = error as CommitError;
        const state = `${formatCount(count)} of ${plural(edits.length, 'change')} confirmed.`;
        if (open.aborted) return toast.set(`Stopped. ${state}`);
        if (cause === undefined) return reviewEdits(review, open, state);
        throw new ApiError(
          cause instanceof ApiError ? cause.kind : 'other',
          `${message.replace(/\.$/, '')}; ${state}`,
        );
      }
    },
  });
}
