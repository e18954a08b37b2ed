// The prefix quotas of this member, for both reports of the Activity service.
import type { ActivityQuota } from '@quorate/proto';
import type { MemberApi } from '../../../contracts/member-api.ts';

const orZero = (limit: number): number => (Number.isFinite(limit) ? limit : 0);

export function reportQuotas({ prefixQuotas }: Pick<MemberApi, 'prefixQuotas'>): ActivityQuota[] {
  if (prefixQuotas === undefined) return [];
  return prefixQuotas.states().map(({ prefix, used, limit, exceededWrites }) => ({
    prefix,
    keys: used.keys,
    bytes: used.bytes,
    maxKeys: orZero(limit.keys),
    maxBytes: orZero(limit.bytes),
    exceededWrites,
    warnOnly: !prefixQuotas.isEnforced,
  }));
}
