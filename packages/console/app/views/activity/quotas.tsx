// The usage of the prefixes that have quotas.
import { describeQuota, NEARLY_FULL_SHARE, type PrefixQuota, unescapeBytes, usedShare } from '@quorate/admin';
import type { VNode } from 'preact';
import { link } from '../../state.ts';
import { Badge, Bar, Card } from '../../ui/layout.tsx';
import { TopRows } from './top-rows.tsx';

function QuotaCells({ quota }: { readonly quota: PrefixQuota }): VNode {
  const { used, size, keys, exceeded } = describeQuota(quota);
  const share = usedShare(quota);
  return (
    <>
      <td>
        <a class="mono" href={link('keys', 'v3', { prefix: unescapeBytes(quota.name) })}>
          {quota.name}
        </a>{' '}
        {!quota.isEnforced && <Badge>Warn only</Badge>}
      </td>
      <td class="nowrap">{size}</td>
      <td class="nowrap">{keys}</td>
      <td>{exceeded}</td>
      <td class="share">
        {used} <Bar share={share} tone={share >= 1 ? 'bad' : share >= NEARLY_FULL_SHARE ? 'warn' : 'info'} />
      </td>
    </>
  );
}

export function Quotas({ quotas }: { readonly quotas: readonly PrefixQuota[] }): VNode | null {
  if (quotas.length === 0) return null;
  return (
    <Card title="Prefix quotas">
      <TopRows
        columns={['Prefix', 'Size', 'Keys', 'Writes over the quota', 'Used']}
        rows={quotas.toSorted((a, b) => usedShare(b) - usedShare(a))}
        empty=""
      >
        {(quota) => <QuotaCells quota={quota} />}
      </TopRows>
    </Card>
  );
}
