// One member's backups in a directory that others may share. All I/O is asynchronous, so a slow backup disk does not
// stall the member, and a file gets its final name only after it has been verified.
import { type FileHandle, mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import {
  measureSpace,
  namedPath,
  rm,
  syncHandle,
  TaskThread,
  workerUrl,
  writeFileDurablyAsync,
} from '@quorate/host';
import type { StoreFile } from '../../peer/snapshot-files/store-source.ts';
import type { VerifyTasks } from './backup-verify-worker.ts';
import { SHARED_DISK_SPARE_BYTES, SYNC_BYTES, WRITE_BYTES } from './limits.ts';

const PARTIAL = '.part';
const STAMP = /^(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)\.db$/;

export interface Backup {
  readonly path: string;
  readonly wallMs: number;
}

export class BackupDirectory {
  readonly #pinnedPath: string;
  /**
   * `#pinnedPath` resolved to an ordinary path at the start of the current backup. A backup may outlast the member, and
   * `#pinnedPath` is valid only while the member runs.
   */
  #path: string;
  readonly #prefix: string;
  readonly #dataDirectories: readonly string[];
  /** Each file's history by its path, so that a file is read only once. Undefined for one that could not be read. */
  #histories = new Map<string, string | undefined>();

  /** @param dataDirectories the directories whose disk a backup must not fill */
  constructor(path: string, prefix: string, dataDirectories: readonly string[]) {
    this.#pinnedPath = path;
    this.#path = namedPath(path);
    this.#prefix = prefix;
    this.#dataDirectories = dataDirectories;
  }

  /** Creates the directory, and removes what an interrupted backup left. @returns the backups, oldest first */
  async prepare(): Promise<Backup[]> {
    this.#path = namedPath(this.#pinnedPath);
    await mkdir(this.#path, { recursive: true, mode: 0o700 });
    const backups: Backup[] = [];
    for (const name of (await readdir(this.#path)).sort()) {
      const isPartial = name.endsWith(PARTIAL);
      const stamp = STAMP.exec(name.slice(this.#prefix.length, isPartial ? -PARTIAL.length : undefined));
      const wallMs = Date.parse(stamp?.slice(1).join(':') ?? '');
      if (!name.startsWith(this.#prefix) || Number.isNaN(wallMs)) continue;
      const path = join(this.#path, name);
      if (isPartial) await rm(path, { force: true });
      else backups.push({ path, wallMs });
    }
    return backups;
  }

  /**
   * The backups that were saved in `history`. A member that is restored, or founds its cluster again, keeps its IDs and so its
   * file names, but the earlier files may be the last copy of other data.
   */
  async ofHistory(backups: Backup[], history: string, signal: AbortSignal): Promise<Backup[]> {
    const known = new Map(backups.map(({ path }) => [path, this.#histories.get(path)]));
    const unread = [...known.keys()].filter((path) => known.get(path) === undefined);
    if (unread.length > 0) {
      const found = await inThread(signal, (thread) => thread.call('histories', [unread]));
      for (const [at, path] of unread.entries()) known.set(path, found[at]);
    }
    this.#histories = known;
    return backups.filter(({ path }) => known.get(path) === history);
  }

  /** Writes and closes the snapshot. @returns the path of the durable file @throws Error (rejects), leaving no partial file */
  async add(snapshot: StoreFile, wallMs: number, signal: AbortSignal): Promise<string> {
    const path = join(this.#path, `${this.#prefix}${new Date(wallMs).toISOString().replaceAll(':', '')}.db`);
    const close = (): void => snapshot.close();
    signal.addEventListener('abort', close);
    try {
      signal.throwIfAborted();
      await this.#checkRoom(snapshot.sizeBytes);
      await writeFileDurablyAsync(path, (file) => writeSnapshot(snapshot, file), {
        temporary: path + PARTIAL,
        exclusive: true,
        verify: async (partial) => {
          close();
          this.#histories.set(path, await inThread(signal, (thread) => thread.call('verify', [partial])));
        },
      });
      return path;
    } finally {
      signal.removeEventListener('abort', close);
      close();
    }
  }

  async #checkRoom(sizeBytes: number): Promise<void> {
    const [own, ...others] = await Promise.all(
      [this.#path, ...this.#dataDirectories].map(async (path) => (await stat(path)).dev),
    );
    const neededBytes = sizeBytes + (others.some((device) => device === own) ? SHARED_DISK_SPARE_BYTES : 0);
    const { freeBytes } = await measureSpace(this.#path);
    if (freeBytes >= neededBytes) return;
    throw new Error(
      `not enough disk space in ${this.#path}: ${neededBytes} bytes are needed, ${freeBytes} are free`,
    );
  }
}

async function writeSnapshot(snapshot: StoreFile, file: FileHandle): Promise<void> {
  let unsyncedBytes = 0;
  for (
    let piece = await snapshot.read(WRITE_BYTES);
    piece.length > 0;
    piece = await snapshot.read(WRITE_BYTES)
  ) {
    await file.writeFile(piece);
    unsyncedBytes += piece.length;
    if (unsyncedBytes < SYNC_BYTES) continue;
    await syncHandle(file, 'data');
    unsyncedBytes = 0;
  }
  await file.writeFile(await snapshot.digest());
}

async function inThread<T>(
  signal: AbortSignal,
  work: (thread: TaskThread<VerifyTasks>) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const thread = new TaskThread<VerifyTasks>('backup', workerUrl('backup-verify-worker', import.meta.url));
  const close = (): void => void thread.close();
  signal.addEventListener('abort', close);
  try {
    return await work(thread);
  } finally {
    signal.removeEventListener('abort', close);
    await thread.close();
  }
}
