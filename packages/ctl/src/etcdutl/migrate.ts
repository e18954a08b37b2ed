/**
 * migrate: sets the storage version of a stopped member. Quorate's store has one layout for all versions, so only the
 * version recorded in it changes. Go etcd checks that version in the snapshots and exports of the store.
 */
import { API_VERSION } from '@quorate/base';
import { setStorageVersion } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { holdMember } from './hold.ts';
import { logInfo } from './log.ts';

const OLDEST_TARGET = '3.5';

export async function migrate(invocation: Invocation): Promise<void> {
  const target = targetVersion(invocation);
  const { storeDirectory, release } = holdMember(invocation);
  try {
    const version = `${target}.0`;
    const previous = await setStorageVersion(storeDirectory, version);
    if (previous === version) logInfo('storage version up-to-date', { 'storage-version': target });
    else
      logInfo('updated storage version', { 'old-storage-version': previous, 'new-storage-version': version });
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
