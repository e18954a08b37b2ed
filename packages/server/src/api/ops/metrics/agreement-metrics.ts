// quorate_history_* and quorate_digest_*: whether the peers have this member's history and data.
import { hex64 } from '@quorate/base';
import type { Agreement, GoComparisons } from '../../../contracts/agreement.ts';
import type { MembershipApi } from '../../../contracts/member-api.ts';
import type { Exposition } from './exposition.ts';

export function addAgreementMetrics(
  page: Exposition,
  agreement: Agreement,
  membership: MembershipApi,
  goDifferences: ReadonlyMap<bigint, boolean>,
): void {
  page.gauges('quorate_go_member_differs', "Whether a Go etcd member's keys differ from this member's.", () =>
    // A removed member's result stays in the map until the next comparison, which can be minutes away.
    membership
      .members()
      .filter(({ id }) => goDifferences.has(id))
      .map(({ id }) => [{ member: hex64(id) }, Number(goDifferences.get(id))]),
  );
  page.gauges('quorate_history_info', "The ID of the cluster's history, and how it began.", () => {
    const { id, kind } = agreement.history() ?? {};
    return id === undefined || kind === undefined ? [] : [[{ history_id: id, kind }, 1]];
  });
  page.gauge(
    'quorate_history_foreign_peers',
    'Members that are kept out because they have another history.',
    () => membership.members().filter(({ id }) => agreement.isForeign(id)).length,
  );
  page.gauges('quorate_digest_peers', 'Peers by the result of the last comparison of digests.', () => {
    const { equal, different } = agreement.digests();
    return [
      [{ result: 'equal' }, equal.length],
      [{ result: 'different' }, different.length],
    ];
  });
}

/** These have no samples until the member has compared itself with a Go member. */
export function addGoComparisonMetrics(page: Exposition, totals: GoComparisons): void {
  const results = ['agreed', 'differed', 'inconclusive'] as const;
  page.counters('quorate_go_comparisons_total', 'Comparisons of keys with Go etcd members, by result.', () =>
    totals.sinceMs === 0 ? [] : results.map((result) => [{ result }, totals[result]]),
  );
  page.gauges('quorate_go_comparisons_start_timestamp_seconds', 'When the first comparison ended.', () =>
    totals.sinceMs === 0 ? [] : [[{}, totals.sinceMs / 1000]],
  );
  page.gauges(
    'quorate_go_comparisons_agreed_revision',
    'The highest revision at which a comparison agreed.',
    () => (totals.agreed === 0 ? [] : [[{}, totals.revision]]),
  );
  page.gauges(
    'quorate_go_comparisons_new_revisions',
    'Revisions that were written after this member had caught up, and that a comparison has confirmed.',
    () => (totals.agreed === 0 ? [] : [[{}, totals.newRevisions]]),
  );
}
