// quorate_prefix_quota_*. A member without prefix quotas has none of them.
import type { MemberApi } from '../../../contracts/member-api.ts';
import type { PrefixQuotaState } from '../../../contracts/prefix-quota.ts';
import type { Exposition, Sample } from './exposition.ts';

export function addPrefixQuotaMetrics(
  page: Exposition,
  member: MemberApi & { readonly auth?: { readonly enabled: boolean } },
): void {
  const quotas = member.prefixQuotas;
  if (quotas === undefined) return;
  // The metrics page needs no login, so while auth is enabled the label is the quota's position in --prefix-quota instead of its
  // prefix.
  const labelled = (): (PrefixQuotaState & { label: string })[] =>
    quotas
      .states()
      .map((state, at) => ({ ...state, label: member.auth?.enabled === false ? state.name : `#${at + 1}` }));
  const amounts = (column: 'used' | 'limit') => (): Sample[] =>
    labelled().flatMap((state) =>
      (['keys', 'bytes'] as const)
        .filter((resource) => Number.isFinite(state[column][resource]))
        .map((resource): Sample => [{ prefix: state.label, resource }, state[column][resource]]),
    );
  page.gauges(
    'quorate_prefix_quota_used',
    'Live keys under a prefix that has a quota, and the bytes of their keys and values.',
    amounts('used'),
  );
  page.gauges('quorate_prefix_quota_limit', 'The limits of --prefix-quota.', amounts('limit'));
  page.counters(
    'quorate_prefix_quota_exceeded_total',
    'Writes through this member that exceeded a prefix quota. In warn mode they were accepted.',
    () =>
      labelled().map(({ label, exceededWrites }) => [
        { prefix: label, mode: quotas.isEnforced ? 'enforce' : 'warn' },
        exceededWrites,
      ]),
  );
}
