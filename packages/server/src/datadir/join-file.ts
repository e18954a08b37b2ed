// The files of an unfinished join. They are in the data directory, and not in the member's record, because they must outlive a
// `member` that is set aside.
import { type Disk, joinPath, parentPath, readWholeFile, utf8Bytes, utf8Text } from '@quorate/base';
import { removeDurablyAsync, writeFileDurably } from '@quorate/host';
import type { DataPaths } from './data-dir.ts';

/** Every change is atomic, and durable when it returns. All methods throw DiskError: an unreadable file is not a missing one. */
export class JoinFile {
  readonly path: string;
  readonly #disk: Disk;

  constructor(
    disk: Disk,
    { dataDir }: Pick<DataPaths, 'dataDir'>,
    name: 'self-heal-peers' | `joining-${string}`,
  ) {
    this.path = joinPath(dataDir, name);
    this.#disk = disk;
  }

  exists(): boolean {
    return this.#disk.stat(this.path) !== undefined;
  }

  /** Undefined if the file is missing. */
  read(): string | undefined {
    return this.exists() ? utf8Text(readWholeFile(this.#disk, this.path)) : undefined;
  }

  /** The lines that are not empty; none if the file is missing. */
  lines(): string[] {
    return (this.read() ?? '').split('\n').filter(Boolean);
  }

  write(text: string): void {
    writeFileDurably(this.#disk, this.path, text === '' ? [] : [utf8Bytes(text)]);
  }

  remove(): void {
    if (!this.exists()) return;
    this.#disk.remove(this.path);
    this.#disk.syncDirectory(parentPath(this.path));
  }

  async removeInBackground(): Promise<void> {
    if (this.exists()) await removeDurablyAsync(this.#disk, this.path);
  }
}
