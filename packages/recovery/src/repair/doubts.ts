/** Words the doubts of an incomplete repair: the sentences in the report that say what may be missing or wrong. */

import { isUtf8 } from 'node:buffer';
import { StringSet } from '@quorate/base';
import type { BucketName, RevisionRange, Salvage } from '@quorate/storage';

const MAX_LISTED_KEYS = 100;

export const RESYNC_ADVICE: string =
  'If another member is undamaged, start it and then this one, which resyncs a damaged store. If this one cannot start, ' +
  'give it --self-heal, or replace it with "etcdctl member remove" and "etcdctl member add"';

const BUCKET_DOUBTS: Partial<Record<BucketName, string>> = {
  alarm: 'Alarms may be missing.',
  auth: 'The setting that enables authentication is unreadable.',
  authRoles: 'Roles may be missing or outdated.',
  authUsers: 'Users may be missing or outdated.',
  cluster: 'The record of a downgrade in progress may be missing.',
  lease: 'Leases may be missing. A key whose lease is missing does not expire.',
  meta: 'The store does not say which entries it has applied, so the WAL was not replayed onto it. The latest changes to leases and users may be missing.',
};

export function rangesText(ranges: readonly RevisionRange[]): string {
  const text = ({ first, last }: RevisionRange): string =>
    last === Number.POSITIVE_INFINITY
      ? `${first} and later`
      : first >= last
        ? `${first}`
        : `${first} to ${last}`;
  return ranges.map(text).join(', ');
}

/** A key that is not UTF-8 is shown in hexadecimal. */
export function keysText(keys: readonly Buffer[], limit = MAX_LISTED_KEYS): string {
  const text = (key: Buffer): string =>
    isUtf8(key) ? JSON.stringify(String(key)) : `0x${key.toString('hex')}`;
  const names = [...new StringSet(keys.map(text))];
  const more = names.length > limit ? ` and ${names.length - limit} more` : '';
  return names.slice(0, limit).join(', ') + more;
}

/** The doubts about a salvaged store. Damage to the member records causes none, because the v2 store also has the members. */
export function salvageDoubts({ doubtful, damagedKeys, damagedBuckets }: Salvage): string[] {
  const doubts = damagedBuckets.flatMap((bucket) => BUCKET_DOUBTS[bucket] ?? []);
  if (doubtful.length === 0) return doubts;
  return [
    `Revisions in doubt: ${rangesText(doubtful)}. A key that was last changed in them may be missing, have an earlier value, or be back after a delete.`,
    ...(damagedKeys.length > 0
      ? [`Damaged records appear to be of these keys: ${keysText(damagedKeys)}.`]
      : []),
    ...doubts,
  ];
}

export const laterRevisionsDoubt = (revision: number, reason: string): string =>
  `Revisions in doubt: ${revision + 1} and later. ${reason}`;
