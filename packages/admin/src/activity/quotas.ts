// Formats a prefix quota for `etcdctl top --space` and the console.
import { formatCount, formatSize } from '../format.ts';
import type { PrefixQuota } from './activity.ts';

/** A quota counts as nearly full from this share of its limit. The alert uses the same threshold. */
export const NEARLY_FULL_SHARE = 0.9;

/** The used share of whichever limit is closer to being reached. It exceeds 1 if the prefix is over its quota. */
export function usedShare({ keys, bytes, maxKeys, maxBytes }: PrefixQuota): number {
  return Math.max(maxKeys && keys / maxKeys, maxBytes && bytes / maxBytes);
}

/** Rounded down, so that only a full prefix has 100%. */
export function formatPercent(share: number): string {
  return `${Math.floor(100 * share + 1e-9)}%`;
}

export function describeQuota(
  quota: PrefixQuota,
): Record<'used' | 'size' | 'keys' | 'exceeded' | 'mode', string> {
  const { keys, bytes, maxKeys, maxBytes } = quota;
  return {
    used: formatPercent(usedShare(quota)),
    size: formatSize(bytes) + (maxBytes > 0 ? ` of ${formatSize(maxBytes)}` : ''),
    keys: formatCount(keys) + (maxKeys > 0 ? ` of ${formatCount(maxKeys)}` : ''),
    exceeded: formatCount(quota.exceededWrites),
    mode: quota.isEnforced ? 'enforce' : 'warn',
  };
}
