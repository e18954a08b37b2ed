// What `etcdctl doctor` needs to know about a member's automatic actions.
import type { HasUpkeep } from '../../../contracts/upkeep.ts';
import type { Exposition } from './exposition.ts';

export function addUpkeepMetrics(page: Exposition, member: HasUpkeep): void {
  page.gauge(
    'quorate_defrag_may_merge_pages',
    'Whether a compaction may have left partly empty pages since the last requested defragmentation.',
    () => Number(member.mayMergePages === true),
  );
  page.gauges(
    'quorate_postponed_seconds',
    'How long an automatic action has waited, once the wait lasts.',
    () => (member.waits?.lasting() ?? []).map(({ seconds, ...labels }) => [labels, seconds]),
  );
}
