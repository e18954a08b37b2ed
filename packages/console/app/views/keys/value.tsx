// A value as a Kubernetes object, JSON, text or hex.

import { type Bytes, hexDump, recognizeKubernetes, toDisplayText, toText } from '@quorate/admin';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { indentJson, isJson } from '../../../src/model/json.ts';
import type { Entry } from '../../api/key-store.ts';
import { KubernetesObject } from './kubernetes.tsx';
import { renderTokens, textOf } from './tokens.tsx';

export type Format = 'YAML' | 'JSON' | 'Text' | 'Hex';

function storedFormats(value: Bytes): Format[] {
  const text = toText(value);
  if (text === undefined || text.includes('\0')) return ['Hex', 'Text'];
  return /^\s*[{[]/.test(text) && isJson(text) ? ['JSON', 'Text', 'Hex'] : ['Text', 'Hex'];
}

/** The formats that can show a value, the most suitable first. */
export function formatsOf(value: Bytes): Format[] {
  return recognizeKubernetes(value) ? ['YAML', ...storedFormats(value)] : storedFormats(value);
}

export function indented(value: Bytes): string {
  return storedFormats(value)[0] === 'JSON' ? textOf(indentJson(toText(value)!)) : toDisplayText(value);
}

export function Value({ entry, format }: { readonly entry: Entry; readonly format: Format }): VNode {
  const { value, modified } = entry;
  return useMemo(() => {
    if (format === 'YAML') return <KubernetesObject value={value} revision={modified} />;
    if (format === 'JSON') return <pre class="value">{renderTokens(indentJson(toText(value)!))}</pre>;
    const text = format === 'Hex' ? hexDump(value) : toDisplayText(value);
    return <pre class={`value ${format.toLowerCase()}`}>{text || <i class="muted">Empty value</i>}</pre>;
  }, [value, modified, format]);
}
