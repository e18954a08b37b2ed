// The difference between two values.
import { type Bytes, escapeLines, plural, recognizeKubernetes, toDisplayText } from '@quorate/admin';
import { diffLines } from 'diff';
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { DIFF_CONTEXT_LINES, DIFF_TIMEOUT_MS } from '../../limits.ts';
import { Show } from '../../ui/load-state.tsx';
import { useConcealment, useDecoder } from './kubernetes.tsx';
import { indented } from './value.tsx';

interface DiffProps {
  readonly before: Bytes;
  readonly after: Bytes;
  /** After this time, the whole value counts as replaced. */
  readonly timeoutMs?: number;
}

interface UnchangedProps {
  readonly text: string;
  /** How many lines always show at each end. */
  readonly head: number;
  readonly tail: number;
}

function Unchanged({ text, head, tail }: UnchangedProps): VNode {
  const [isOpen, setOpen] = useState(false);
  const lines = text.split('\n');
  const skipped = lines.length - head - tail;
  if (isOpen || head + tail === 0 || skipped <= DIFF_CONTEXT_LINES) return <span>{text}</span>;
  return (
    <>
      <span>{lines.slice(0, head).join('\n')}</span>
      <button type="button" class="info" onClick={() => setOpen(true)}>
        Show {plural(skipped, 'unchanged line')}
      </button>
      <span>{lines.slice(head + skipped).join('\n')}</span>
    </>
  );
}

function renderDiff(before: string, after: string, timeout: number): VNode {
  const [old = '', current = ''] = [before, after].map((text) => text && `${text}\n`);
  const parts = diffLines(old, current, { timeout }) ?? [
    { value: old, added: false, removed: true },
    { value: current, added: true, removed: false },
  ];
  return (
    <pre class="diff">
      {parts.map(({ value, added, removed }, index) => {
        const marked = (mark: string): string => value.slice(0, -1).replace(/^/gm, `${mark} `);
        if (added)
          return (
            <ins key={index} class="good">
              {marked('+')}
            </ins>
          );
        if (removed)
          return (
            <del key={index} class="bad">
              {marked('-')}
            </del>
          );
        const context = (neighbor: number): number => (parts[neighbor] ? DIFF_CONTEXT_LINES : 0);
        return (
          <Unchanged key={index} text={marked(' ')} head={context(index - 1)} tail={context(index + 1)} />
        );
      })}
    </pre>
  );
}

/** It never falls back to the stored bytes, which would show a Secret's data. */
function ObjectDiff({ before, after, timeoutMs }: Required<DiffProps>): VNode {
  const decoder = useDecoder();
  const { options, buttons } = useConcealment();
  const content = useMemo(() => {
    if (decoder.data === undefined) return null;
    const old = decoder.data.decodeKubernetes(before, options);
    const current = decoder.data.decodeKubernetes(after, { ...options, previous: before });
    return (
      <div class="object">
        {buttons([old, current].flatMap((decoded) => decoded?.tokens ?? []))}
        {renderDiff(old?.text ?? indented(before), current?.text ?? indented(after), timeoutMs)}
        {before !== after && old?.text === current?.text && (
          <p class="note">The stored bytes differ in a way that this view cannot show.</p>
        )}
      </div>
    );
  }, [decoder.data, before, after, options]);
  return <Show of={decoder}>{() => content}</Show>;
}

export function Diff({ before, after, timeoutMs = DIFF_TIMEOUT_MS }: DiffProps): VNode {
  return useMemo(() => {
    if ([before, after].some(recognizeKubernetes))
      return <ObjectDiff before={before} after={after} timeoutMs={timeoutMs} />;
    // Use the first form in which the values differ. Indenting would hide a change of white space alone, and plain text a change
    // of line endings.
    const mixesEndings = [before, after].some((value) => value.includes('\r') && /(?<!\r)\n/.test(value));
    const changesEndings =
      before && after && (mixesEndings || before.includes('\r') !== after.includes('\r'));
    const forms = changesEndings ? [escapeLines] : [indented, toDisplayText, escapeLines];
    const show = forms.find((form) => form(before) !== form(after)) ?? indented;
    return renderDiff(show(before), show(after), timeoutMs);
  }, [before, after]);
}
