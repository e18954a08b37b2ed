/** The end of `snapshot save --consistency s`. It needs much of a member's code, which other downloads should not load. */
import { renameDurablyAsync } from '@quorate/host';
import { finishRescue, writeSnapshotFile } from '@quorate/recovery';
import { terminal } from '../../etcdutl/terminal.ts';

/** Applies the log entries that a member without its files has sent. If that fails, the download is kept: it may be the last copy. */
export async function finishDownload(partial: string, path: string): Promise<void> {
  const observer = { ...terminal, info: () => {} };
  try {
    await finishRescue(partial, { observer, near: path, skipDamagedRevisions: false }, (finished) =>
      writeSnapshotFile(partial, finished, observer),
    );
  } catch (cause) {
    const kept = `${path}.unfinished`;
    await renameDurablyAsync(partial, kept, { allowUnsyncedDirectory: true });
    throw new Error(
      `the member's data is in ${kept}, for "etcdutl snapshot restore", but ${(cause as Error).message}`,
      { cause },
    );
  }
}
