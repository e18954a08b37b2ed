// What `etcdctl doctor` needs to know about a member's automatic actions.
import type { MemberApi } from '../../../contracts/member-api.ts';
import type { Exposition } from './exposition.ts';

export function addUpkeepMetrics(page: Exposition, member: MemberApi): void {
  page.gauge(
    'quorate_defrag_may_merge_pages',
    'Whether a compaction may have left partly empty pages since the last requested defragmentation.',
    () => Number(member.mayMergePages),
  );
  page.gauges(
    'quorate_postponed_seconds',
    'How long an automatic action has waited, once the wait lasts.',
    () => member.waits.lasting().map(({ seconds, ...labels }) => [labels, seconds]),
  );
}
