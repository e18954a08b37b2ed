// A Kubernetes object as read-only YAML.
import type { Bytes } from '@quorate/admin';
import type { DecodeOptions, Token } from '@quorate/admin/kubernetes';
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { lazyModule } from '../../hooks.ts';
import { Button } from '../../ui/controls.tsx';
import { Notice } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { renderTokens } from './tokens.tsx';

export const useDecoder = lazyModule('Kubernetes decoder', () => import('@quorate/admin/kubernetes'));

const PARTS = [
  ['hidden', 'secret data'],
  ['folded', 'managedFields'],
] as const;

interface Concealment {
  readonly options: DecodeOptions;
  toggle(kind: 'folded' | 'hidden'): void;
  /**
   * The Show and Hide buttons for secret data and managedFields. Each appears if its part is shown, or has a placeholder in
   * `tokens`.
   */
  buttons(tokens: readonly Token[]): VNode;
}

export function useConcealment(): Concealment {
  const [open, setOpen] = useState({ folded: false, hidden: false });
  return useMemo(() => {
    const toggle: Concealment['toggle'] = (kind) => setOpen({ ...open, [kind]: !open[kind] });
    return {
      options: { managedFields: open.folded ? 'show' : 'fold', hidesSecrets: !open.hidden },
      toggle,
      buttons: (tokens) => (
        <div class="object-bar">
          <span class="grow muted nowrap">Read-only</span>
          {PARTS.filter(([kind]) => open[kind] || tokens.some((token) => token.kind === kind)).map(
            ([kind, name]) => (
              <Button key={kind} kind="quiet" onClick={() => toggle(kind)}>
                {open[kind] ? 'Hide' : 'Show'} {name}
              </Button>
            ),
          )}
        </div>
      ),
    };
  }, [open]);
}

export function KubernetesObject({
  value,
  revision,
}: {
  readonly value: Bytes;
  readonly revision: number;
}): VNode {
  const decoder = useDecoder();
  const { options, toggle, buttons } = useConcealment();
  const content = useMemo(() => {
    const { tokens = [], problem } = decoder.data?.decodeKubernetes(value, { ...options, revision }) ?? {};
    if (problem !== undefined)
      return (
        <Notice tone="info" title="The object cannot be shown">
          {problem}
        </Notice>
      );
    return (
      <div class="object">
        {buttons(tokens)}
        <pre class="value">{renderTokens(tokens, toggle)}</pre>
      </div>
    );
  }, [decoder.data, value, revision, options]);
  return <Show of={decoder}>{() => content}</Show>;
}
