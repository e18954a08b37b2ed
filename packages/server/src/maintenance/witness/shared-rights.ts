// Lets whoever may write to the witness's directory replace the objects in it, whatever the user and the umask of their creator.
import { constants, type Stats } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY, S_IRWXG, S_IRWXO, S_IWGRP, S_IWOTH } = constants;
const [PERMISSIONS, READ_BITS, ROOT_USER, UNCHANGED] = [0o7777, 0o444, 0, -1];

/**
 * Passes the rights of the directory's writers on to a folder or file that this user owns. It only adds rights, so that a default
 * ACL stays in force. It never rejects, because some file systems have no owners or modes, and need none.
 */
export async function shareLike(directory: Stats, path: string): Promise<void> {
  const user = process.geteuid?.();
  const hasOtherOwner = user === ROOT_USER && directory.uid !== ROOT_USER;
  if (user === undefined || !(hasOtherOwner || directory.mode & (S_IWGRP | S_IWOTH))) return;
  try {
    // Another writer could have put a link to one of this user's files here.
    await using entry = await open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    const found = await entry.stat();
    if (found.uid !== user || !(found.isDirectory() || found.nlink === 1)) return;
    if (hasOtherOwner) await entry.chown(directory.uid, UNCHANGED).catch(() => {});
    const rights = await rightsToAdd(directory, entry, found);
    const mode = found.mode | (found.isDirectory() ? rights : rights & READ_BITS);
    if (mode !== found.mode) await entry.chmod(mode & PERMISSIONS);
  } catch {
    // The other member reports the error of its own call if it lacks a right.
  }
}

/** Moves the entry to the directory's group if that is needed. @throws Error (rejects) if this user is not in that group */
async function rightsToAdd(directory: Stats, entry: FileHandle, found: Stats): Promise<number> {
  if (directory.mode & S_IWOTH) return S_IRWXG | S_IRWXO;
  if (!(directory.mode & S_IWGRP)) return 0;
  if (found.gid !== directory.gid) await entry.chown(UNCHANGED, directory.gid);
  return S_IRWXG;
}
