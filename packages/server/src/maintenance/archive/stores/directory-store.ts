// An archive in a directory, which several members may share. All I/O is asynchronous.
import { randomUUID } from 'node:crypto';
import { mkdir, opendir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  measureSpace,
  nodeDisk,
  renameDurablyAsync,
  rm,
  rmdir,
  syncDirectoryAsync,
  unlink,
} from '@quorate/host';
import { ArchiveError } from '../archive-error.ts';
import { ABANDONED_FILE_MS, LIST_PAGE_NAMES, SPARE_DISK_BYTES } from '../limits.ts';
import type { ObjectStore } from './object-store.ts';

const UPLOADS = '.uploads';

export class DirectoryStore implements ObjectStore {
  readonly #root: string;
  readonly #signal: AbortSignal | undefined;
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  /** @param signal aborts listings */
  constructor(root: string, signal?: AbortSignal) {
    this.#root = root;
    this.#signal = signal;
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const path = join(this.#root, name);
    const temporary = join(this.#root, UPLOADS, randomUUID());
    try {
      await makeDirectory(dirname(temporary));
      await this.#removeAbandonedFiles();
      const { freeBytes } = await measureSpace(this.#root);
      if (freeBytes < bytes.length + SPARE_DISK_BYTES) {
        throw new Error(`less than ${SPARE_DISK_BYTES / 1e6} MB would be left free`);
      }
      await writeFile(temporary, bytes, { mode: 0o600, flush: true });
      await makeDirectory(dirname(path));
      await renameDurablyAsync(temporary, path);
    } catch (error) {
      await rm(temporary, { force: true }).catch(() => {});
      throw this.#failure(error);
    }
  }

  get(name: string): Promise<Uint8Array | undefined> {
    return readFile(join(this.#root, name)).catch((error: unknown) => this.#unlessMissing(error));
  }

  async *list(folder?: string): AsyncGenerator<readonly string[]> {
    for (const name of folder === undefined ? await this.#folders() : [folder]) {
      let page: string[] = [];
      try {
        for await (const entry of await opendir(join(this.#root, name), { bufferSize: LIST_PAGE_NAMES })) {
          if (page.push(`${name}/${entry.name}`) < LIST_PAGE_NAMES) continue;
          yield page;
          page = [];
          this.#signal?.throwIfAborted();
        }
      } catch (error) {
        this.#unlessMissing(error);
      }
      yield page;
    }
  }

  async delete(name: string): Promise<void> {
    const path = join(this.#root, name);
    await unlink(path).catch((error: unknown) => this.#unlessMissing(error));
    await rmdir(dirname(path)).catch(() => {}); // succeeds only for the folder's last object
  }

  async #folders(): Promise<string[]> {
    const entries = await readdir(this.#root, { withFileTypes: true }).catch(
      (error: unknown) => this.#unlessMissing(error) ?? [],
    );
    return entries
      .filter((entry) => entry.isDirectory() && entry.name !== 'lost+found' && !entry.name.startsWith('.'))
      .map((entry) => entry.name);
  }

  async #removeAbandonedFiles(): Promise<void> {
    if (performance.now() - this.#sweptAtMs < ABANDONED_FILE_MS) return;
    this.#sweptAtMs = performance.now();
    for (const name of await readdir(join(this.#root, UPLOADS))) {
      const path = join(this.#root, UPLOADS, name);
      const found = await stat(path).catch(() => undefined); // another member may have renamed it
      if (found !== undefined && Date.now() - found.mtimeMs > ABANDONED_FILE_MS)
        await rm(path, { force: true });
    }
  }

  #unlessMissing(error: unknown): undefined {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw this.#failure(error);
  }

  #failure(error: unknown): ArchiveError {
    return new ArchiveError('UNAVAILABLE', `archive directory ${this.#root}: ${(error as Error).message}`);
  }
}

export async function makeDirectory(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  for (let made = path; first !== undefined && made.length >= first.length; made = dirname(made)) {
    await syncDirectoryAsync(nodeDisk, dirname(made));
  }
}
