// What `etcdctl doctor` needs to know about a member's automatic actions.
import type { HasUpkeep } from '../../../contracts/upkeep.ts';
import type { Exposition } from './exposition.ts';

export function addUpkeepMetrics(page: Exposition, member: HasUpkeep): void {
  page.gauges(
    'quorate_postponed_seconds',
    'How long an automatic action has waited, once the wait lasts.',
    () => (member.waits?.lasting() ?? []).map(({ seconds, ...labels }) => [labels, seconds]),
  );
}
