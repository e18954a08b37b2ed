// The file `member/go-disputes`: the members whose keys differed from this one's while they ran Go etcd. Switching such a member to
// Quorate does not make its data more credible, so it keeps sharing the one vote of the Go members.
import { hex64 } from '@quorate/base';
import type { SideFile } from '../datadir/side-files.ts';

/** @throws DiskError */
export function isDisputed(file: SideFile, id: bigint): boolean {
  return file.lines().includes(hex64(id));
}

/** @throws DiskError (rejects) */
export async function recordDispute(file: SideFile, id: bigint, differs: boolean): Promise<void> {
  if (isDisputed(file, id) === differs) return;
  const others = file.lines().filter((line) => line !== hex64(id));
  await file.writeInBackground([...others, ...(differs ? [hex64(id)] : []), ''].join('\n'));
}
