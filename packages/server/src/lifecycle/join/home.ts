// The record's `home`: where this member last served. A directory that was renamed, or mounted on another host, keeps its identity
// in the file system. A copy does not, and its original may still be in use.
import { DiskError } from '@quorate/base';
import type { MemberOrigin } from '../../contracts/healing.ts';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { isSameDirectory } from '../../datadir/directory-identity.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { readRecordIfIntact, updateRecordInBackground } from '../../datadir/record.ts';
import type { MemberRecord } from '../../datadir/record-fields.ts';
import type { RouteParts } from '../parts.ts';

type Parts = Pick<RouteParts, 'disk' | 'paths' | 'logger' | 'identifyDirectory'>;

/** A damaged record is left for the start to report. */
const homeOf = ({ disk, paths }: Parts): MemberRecord['home'] => readRecordIfIntact(disk, paths)?.home;

/** See `MemberOrigin`. Go etcd records no home, and releases up to 0.10 did so only with --self-heal. @throws FatalError */
function judgeDirectory(parts: Parts): MemberOrigin['directory'] {
  const home = reportingDiskErrors(() => homeOf(parts));
  if (home === undefined) return 'unknown';
  if (home.directory === '') return undefined;
  const present = parts.identifyDirectory?.(parts.paths.memberDir) ?? '';
  return isSameDirectory(home.directory, present) ? 'original' : 'copy';
}

/** A clone of a whole volume has its original's identity, so at another peer URL only --self-heal's own evidence tells it from a move. */
export function judgeHome(parts: RouteParts): MemberOrigin['directory'] {
  const directory = judgeDirectory(parts);
  const hasMoved = directory === 'original' && !sharesUrl(homeUrls(parts), parts.peerURLs);
  return hasMoved && !parts.mayReplace ? 'unknown' : directory;
}

/** @throws FatalError */
export function isCopy(parts: Parts): boolean {
  return judgeDirectory(parts) === 'copy';
}

/** Empty if they are not recorded. */
export function homeUrls(parts: Parts): string[] {
  return [...(homeOf(parts)?.peerURLs ?? [])];
}

/** Calls must not overlap. @param agreedUrls undefined to keep the recorded ones */
export async function recordHome(parts: Parts, agreedUrls: readonly string[] | undefined): Promise<void> {
  const directory = parts.identifyDirectory?.(parts.paths.memberDir);
  if (directory === undefined) return;
  try {
    const recorded = homeOf(parts);
    const home = { directory, peerURLs: agreedUrls ?? recorded?.peerURLs ?? [] };
    if (JSON.stringify(home) !== JSON.stringify(recorded))
      await updateRecordInBackground(parts.disk, parts.paths, { home });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    parts.logger.warn('self-heal: cannot record the identity of the data directory', {
      error: error.message,
    });
  }
}
