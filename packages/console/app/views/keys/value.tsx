// A value as text, JSON or hex, and the difference between two values.
import { diffLines } from 'diff';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { type Bytes, hexDump, toDisplayText, toText } from '../../../src/model/bytes.ts';
import { indentJson, isJson } from '../../../src/model/json.ts';
import { DIFF_TIMEOUT_MS, MAX_HIGHLIGHTED_TOKENS } from '../../limits.ts';

export type Format = 'JSON' | 'Text' | 'Hex';

/** The formats that can show a value, the most suitable first. */
export function formatsOf(value: Bytes): Format[] {
  const text = toText(value);
  if (text === undefined || text.includes('\0')) return ['Hex', 'Text'];
  return /^\s*[{[]/.test(text) && isJson(text) ? ['JSON', 'Text', 'Hex'] : ['Text', 'Hex'];
}

export function indented(value: Bytes): string {
  if (formatsOf(value)[0] !== 'JSON') return toDisplayText(value);
  return indentJson(toText(value)!)
    .map(({ text }) => text)
    .join('');
}

export function Value({ value, format }: { readonly value: Bytes; readonly format: Format }): VNode {
  const content = useMemo(() => {
    if (value === '') return <i class="muted">Empty value</i>;
    if (format !== 'JSON') return format === 'Hex' ? hexDump(value) : toDisplayText(value);
    const tokens = indentJson(toText(value)!);
    if (tokens.length > MAX_HIGHLIGHTED_TOKENS) return indented(value);
    return tokens.map(({ kind, text }, index) => (
      <span key={index} class={`json-${kind}`}>
        {text}
      </span>
    ));
  }, [value, format]);
  return <pre class={format === 'Hex' ? 'value hex' : 'value'}>{content}</pre>;
}

function renderDiff(before: Bytes, after: Bytes): VNode[] {
  // Indenting would hide a change of white space alone.
  const show = indented(before) === indented(after) ? toDisplayText : indented;
  const [old = '', current = ''] = [before, after].map((value) => value && `${show(value)}\n`);
  const parts = diffLines(old, current, { timeout: DIFF_TIMEOUT_MS }) ?? [
    { value: old, added: false, removed: true },
    { value: current, added: true, removed: false },
  ];
  return parts.map(({ value, added, removed }, index) => {
    const marked = (mark: string): string => value.slice(0, -1).replace(/^/gm, `${mark} `);
    if (added)
      return (
        <ins key={index} class="good">
          {marked('+')}
        </ins>
      );
    return removed ? (
      <del key={index} class="bad">
        {marked('-')}
      </del>
    ) : (
      <span key={index}>{marked(' ')}</span>
    );
  });
}

export function Diff({ before, after }: { readonly before: Bytes; readonly after: Bytes }): VNode {
  return <pre class="diff">{useMemo(() => renderDiff(before, after), [before, after])}</pre>;
}
