/**
 * migrate: sets the storage version of a stopped member. Quorate's store has one layout for all versions, so only the
 * version recorded in it changes. Go etcd checks that version in the snapshots and exports of the store.
 */
import { API_VERSION, systemClock } from '@quorate/base';
import { LmdbBackend } from '@quorate/storage';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { logInfo } from './log.ts';
import { holdMember } from './stopped-member.ts';

const VERSION_KEY = Buffer.from('clusterVersion');
const OLDEST_TARGET = '3.5';

export async function migrate(invocation: Invocation): Promise<void> {
  const target = targetVersion(invocation);
  const { storeDirectory, release } = holdMember(invocation);
  try {
    // A failed commit also rejects, so the callback has nothing to add.
    const backend = new LmdbBackend({ directory: storeDirectory, clock: systemClock, onError: () => {} });
    try {
      const current = Buffer.from(backend.get('cluster', VERSION_KEY) ?? []).toString();
      if (current === `${target}.0`) {
        logInfo('storage version up-to-date', { 'storage-version': target });
        return;
      }
      backend.put('cluster', VERSION_KEY, Buffer.from(`${target}.0`));
      await backend.forceCommit();
      logInfo('updated storage version', {
        'old-storage-version': current,
        'new-storage-version': `${target}.0`,
      });
    } finally {
      await backend.close();
    }
  } finally {
    release();
  }
}

function targetVersion({ flags }: Invocation): string {
  const target = flags.string('target-version');
  if (!/^[1-9]\d*\.(?:0|[1-9]\d*)$/.test(target))
    throw badArgs(`wrong target version format, expected "X.Y", got ${JSON.stringify(target)}`);
  const compareTo = (other: string): number => target.localeCompare(other, 'en', { numeric: true });
  if (compareTo(OLDEST_TARGET) < 0)
    throw badArgs(`target version "${target}" not supported. Minimal "${OLDEST_TARGET}"`);
  if (compareTo(API_VERSION) > 0 && !flags.bool('force'))
    throw badArgs(`target version "${target}" is newer than ${API_VERSION}; pass --force to set it anyway`);
  return target;
}
