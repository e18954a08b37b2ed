/** Reports what a snapshot file holds of the v2 API. */

import { countV2Backup, missingV2Text, v2BackupOf } from '@quorate/recovery';
import type { Flags } from '../cli/flag-set.ts';
import { stderr } from '../cli/output.ts';
import type { Column } from './print.ts';

/**
 * The v2 columns of `snapshot status`. In the simple format they are printed to stderr instead, because scripts split it by
 * position.
 */
export function reportV2(path: string, flags: Flags): Column[] {
  const saved = v2BackupOf(path);
  if (saved === undefined) return [];
  if (typeof saved === 'string') {
    stderr.write(`Warning: ${missingV2Text[saved]}\n`);
    return [];
  }
  const { keys, users } = countV2Backup(saved);
  const columns: Column[] = [
    { title: 'v2 keys', field: 'V2 keys', jsonName: 'v2Keys', value: keys },
    { title: 'v2 users', field: 'V2 users', jsonName: 'v2Users', value: users },
  ];
  if (flags.string('write-out') !== 'simple') return columns;
  stderr.write(`${columns.map(({ title, value }) => `${title}: ${value}`).join(', ')}\n`);
  return [];
}
