// Colored JSON or YAML.
import type { Token } from '@quorate/admin/kubernetes';
import type { VNode } from 'preact';
import { MAX_HIGHLIGHTED_TOKENS } from '../../limits.ts';

export const textOf = (tokens: readonly Token[]): string => tokens.map(({ text }) => text).join('');

/** @param onOpen is called when the user clicks a placeholder */
export function renderTokens(
  tokens: readonly Token[],
  onOpen?: (kind: 'folded' | 'hidden') => void,
): (VNode | string)[] {
  const colored = tokens.slice(0, MAX_HIGHLIGHTED_TOKENS).map(({ kind, text }, index) =>
    kind === 'folded' || kind === 'hidden' ? (
      <button
        key={index}
        type="button"
        class="placeholder"
        title="Click to show"
        onClick={() => onOpen?.(kind)}
      >
        {text}
      </button>
    ) : (
      <span key={index} class={`json-${kind}`}>
        {text}
      </span>
    ),
  );
  return [...colored, textOf(tokens.slice(MAX_HIGHLIGHTED_TOKENS))];
}
