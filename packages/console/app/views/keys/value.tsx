// A value as text, JSON, Kubernetes fields or hex, and the difference between two values.

import { type Bytes, escapeLines, hexDump, toDisplayText, toText } from '@quorate/admin';
import { diffLines } from 'diff';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { indentJson, isJson, type JsonToken } from '../../../src/model/json.ts';
import { kubernetesFields } from '../../../src/model/kubernetes.ts';
import { DIFF_TIMEOUT_MS, MAX_HIGHLIGHTED_TOKENS } from '../../limits.ts';

export type Format = 'Fields' | 'JSON' | 'Text' | 'Hex';

/** The formats that can show a value, the most suitable first. */
export function formatsOf(value: Bytes): Format[] {
  if (kubernetesFields(value) !== undefined) return ['Fields', 'Hex', 'Text'];
  const text = toText(value);
  if (text === undefined || text.includes('\0')) return ['Hex', 'Text'];
  return /^\s*[{[]/.test(text) && isJson(text) ? ['JSON', 'Text', 'Hex'] : ['Text', 'Hex'];
}

/** Undefined for a value without a known structure. */
function tokensOf(value: Bytes): JsonToken[] | undefined {
  return kubernetesFields(value) ?? (formatsOf(value)[0] === 'JSON' ? indentJson(toText(value)!) : undefined);
}

export function indented(value: Bytes): string {
  return (
    tokensOf(value)
      ?.map(({ text }) => text)
      .join('') ?? toDisplayText(value)
  );
}

export function Value({ value, format }: { readonly value: Bytes; readonly format: Format }): VNode {
  const content = useMemo(() => {
    if (value === '') return <i class="muted">Empty value</i>;
    if (format === 'Hex' || format === 'Text')
      return format === 'Hex' ? hexDump(value) : toDisplayText(value);
    const tokens = tokensOf(value)!;
    if (tokens.length > MAX_HIGHLIGHTED_TOKENS) return indented(value);
    return tokens.map(({ kind, text }, index) => (
      <span key={index} class={`json-${kind}`}>
        {text}
      </span>
    ));
  }, [value, format]);
  return <pre class={`value ${format.toLowerCase()}`}>{content}</pre>;
}

function renderDiff(before: Bytes, after: Bytes): VNode[] {
  // Indenting would hide a change of white space alone, and plain text a change of line endings.
  const changesEndings = before && after && before.includes('\r') !== after.includes('\r');
  const forms = changesEndings ? [escapeLines] : [indented, toDisplayText, escapeLines];
  const show = forms.find((form) => form(before) !== form(after)) ?? indented;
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
