// The state of each member's scheduled backups and archive.

import { formatCount, formatDuration, restorePointAgeSeconds } from '@quorate/admin';
import type { VNode } from 'preact';
import type { Cluster, Member } from '../../api/cluster.ts';
import { Card, Table } from '../../ui/layout.tsx';

const gauge = ({ metrics }: Member, name: string): number | undefined =>
  metrics?.samples(`quorate_${name}`)[0]?.value;

function describeBackup(member: Member, nowSeconds: number): string | undefined {
  const last = gauge(member, 'backup_last_success_timestamp_seconds');
  if (last === undefined) return undefined;
  // The time of the backup comes from the member's clock.
  const ageSeconds = nowSeconds + (member.clockOffsetMs?.[0] ?? 0) / 1000 - last;
  return last === 0 ? 'None yet' : `${formatDuration(Math.max(0, ageSeconds))} ago`;
}

function describeArchive(member: Member): string | undefined {
  if (member.metrics === undefined || gauge(member, 'archive_lag_seconds') === undefined) return undefined;
  const ageSeconds = restorePointAgeSeconds(member.metrics);
  const shared = gauge(member, 'archive_other_clusters') ? ', shared with another cluster' : '';
  if (ageSeconds === Number.POSITIVE_INFINITY) return `Nothing can be restored${shared}`;
  if (ageSeconds >= 1) return `${formatDuration(ageSeconds)} behind${shared}`;
  return `${gauge(member, 'archive_is_uploader') ? 'Up to date' : 'Standing by'}${shared}`;
}

function Cell({
  text,
  failures,
}: {
  readonly text: string | undefined;
  readonly failures: number | undefined;
}): VNode {
  return (
    <td>
      {text ?? <span class="muted">Off</span>}
      {Boolean(failures) && (
        <span class="muted"> · {formatCount(failures!)} failed since the member started</span>
      )}
    </td>
  );
}

export function Backups({ data: { members, timeSeconds } }: { readonly data: Cluster }): VNode {
  const rows = members
    .map((member) => ({
      member,
      backup: describeBackup(member, timeSeconds),
      archive: describeArchive(member),
    }))
    .filter(({ backup, archive }) => backup ?? archive);
  const subject = members.every(({ metrics }) => metrics)
    ? 'No member'
    : 'No member that this page can reach';
  return (
    <Card title="Backups">
      {rows.length === 0 ? (
        <p class="padded muted">
          {subject} has <code>--archive-url</code> or <code>--backup-dir</code>.
        </p>
      ) : (
        <Table columns={['Member', 'Last scheduled backup', 'Archive']}>
          {rows.map(({ member, backup, archive }) => (
            <tr key={member.ID}>
              <td>
                <b>{member.name}</b>
              </td>
              <Cell text={backup} failures={gauge(member, 'backup_failures_total')} />
              <Cell text={archive} failures={gauge(member, 'archive_failures_total')} />
            </tr>
          ))}
        </Table>
      )}
    </Card>
  );
}
