// The file `member/home`: where this member last served. Its first line is how the file system identifies the directory. One that
// was renamed, or mounted on another host, keeps that identity. A copy does not, and its original may still be in use. The second
// line has the peer URLs on which the flags and the cluster last agreed.
import { DiskError, FatalError } from '@quorate/base';
import { isSameDirectory } from '../../datadir/directory-identity.ts';
import { sideFile } from '../../datadir/side-files.ts';
import type { HealParts } from '../parts.ts';

type Parts = Pick<HealParts, 'disk' | 'paths' | 'logger' | 'identifyDirectory'>;

/** False for data of 0.3 or earlier, which has no record. @throws FatalError */
export function isCopy(parts: Parts): boolean {
  return !isSameDirectory(recordedIdentity(parts), parts.identifyDirectory?.(parts.paths.memberDir) ?? '');
}

function recordedIdentity(parts: Parts): string {
  try {
    return fileOf(parts).lines()[0] ?? '';
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    throw new FatalError(`cannot access data directory: ${cause.message}`, { cause });
  }
}

/** Empty if they are not recorded. */
export function homeUrls(parts: Parts): string[] {
  return fileOf(parts).lines()[1]?.split(',') ?? [];
}

/** Calls must not overlap. @param agreedUrls undefined to keep the recorded ones */
export async function recordHome(parts: Parts, agreedUrls: readonly string[] | undefined): Promise<void> {
  const directory = parts.identifyDirectory?.(parts.paths.memberDir);
  if (directory === undefined) return;
  try {
    const text = `${directory}\n${agreedUrls ?? homeUrls(parts)}\n`;
    if (text !== fileOf(parts).read()) await fileOf(parts).writeInBackground(text);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    parts.logger.warn('self-heal: cannot record the identity of the data directory', {
      error: error.message,
    });
  }
}

const fileOf = ({ disk, paths }: Parts) => sideFile(disk, paths, 'home');
