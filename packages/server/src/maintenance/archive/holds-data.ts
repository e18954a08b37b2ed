import { access, constants } from 'node:fs/promises';
import { parseArchiveUrl } from '../../config/archive-settings.ts';
import { isComplete } from './catalog.ts';
import { readOutline } from './listing/outline.ts';
import { makeDirectory } from './stores/directory-store.ts';
import { openObjectStore } from './stores/open-store.ts';

/**
 * Whether the archive has a complete base snapshot, of any cluster. It needs no decryption key.
 * @throws ArchiveError (rejects) if the archive cannot be listed, which does not mean that it is empty
 */
export async function archiveHoldsData(url: string, signal?: AbortSignal): Promise<boolean> {
  const { spans } = await readOutline(openObjectStore(url, signal), { logs: 'none' });
  return spans.some(({ bases }) => bases.some(isComplete));
}

/**
 * Like `archiveHoldsData`, for a member that is about to found a cluster. A directory counts as empty only if the member could
 * begin an archive in it. Otherwise it may be a mount point without its volume.
 *
 * @throws Error (rejects) if it cannot tell whether the archive holds data
 */
export async function inspectBeforeFounding(url: string, signal: AbortSignal): Promise<boolean> {
  if (await archiveHoldsData(url, signal)) return true;
  const location = parseArchiveUrl(url);
  if (location.kind !== 'file') return false;
  try {
    await makeDirectory(location.path);
    await access(location.path, constants.W_OK);
  } catch (cause) {
    throw new Error(
      `${location.path} is missing or cannot be written (${(cause as NodeJS.ErrnoException).code}). Mount its volume or, for a new archive, create it for this member's user`,
      { cause },
    );
  }
  return false;
}
