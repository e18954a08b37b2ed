// The small files that a member keeps beside its WAL and its store. This module owns their names, their places and their I/O; the
// callers own what is in them. ../lifecycle/DESIGN.md says what a copy, a restore, a rollback and a missing file do to each.
import { type Disk, joinPath, parentPath, readWholeFile, utf8Bytes, utf8Text } from '@quorate/base';
import { removeDurablyAsync, replaceSmallFile, writeFileDurably } from '@quorate/host';
import type { DataPaths } from './data-dir.ts';

/**
 * What each file describes, which decides where it is and how long it lives.
 * - `log`: one WAL. It is in `member`, travels with a copy, and is discarded when another WAL is created.
 * - `work`: an unfinished change of the member's files. It is in `member`, travels with a copy, and goes when the change ends.
 * - `join`: an unfinished join. It is in the data directory, because it must outlive a `member` that is set aside.
 * - `disk`: the file system. It is not copied.
 */
export const SIDE_FILES = {
  // The storage package encodes this one, because `etcdutl snapshot restore` writes it without loading a server.
  history: 'log',
  terms: 'log',
  superseded: 'log',
  'catch-up': 'log',
  home: 'log',
  forced: 'log',
  'recovered-from': 'log',
  'recovery-points': 'log',
  'former-peers': 'log',
  'go-disputes': 'log',
  witness: 'log',
  // Binary, so the archive reads and writes it.
  'archive-point': 'log',
  recovering: 'work',
  'refill.json': 'work',
  'self-heal-peers': 'join',
  joining: 'join',
  reserve: 'disk',
} as const;

export type SideFileName = keyof typeof SIDE_FILES;
type Place = Pick<DataPaths, 'memberDir'>;

/** Every change is atomic, and durable when it returns. All methods throw DiskError: an unreadable file is not a missing one. */
export class SideFile {
  readonly path: string;
  readonly #disk: Disk;

  constructor(disk: Disk, path: string) {
    this.path = path;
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

  /** For a serving member, which a frozen disk must not block. Calls must not overlap. */
  writeInBackground(text: string): Promise<void> {
    return replaceSmallFile(this.#disk, this.path, utf8Bytes(text));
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

export function sidePath({ memberDir }: Place, name: SideFileName): string {
  return joinPath(SIDE_FILES[name] === 'join' ? parentPath(memberDir) : memberDir, name);
}

/** @param suffix for `joining`, whose contents are in its name */
export function sideFile(disk: Disk, place: Place, name: SideFileName, suffix = ''): SideFile {
  return new SideFile(disk, sidePath(place, name) + suffix);
}

/** The names of the files that describe one of these things. */
export function sideFilesOf(...subjects: readonly (typeof SIDE_FILES)[SideFileName][]): SideFileName[] {
  return (Object.keys(SIDE_FILES) as SideFileName[]).filter((name) => subjects.includes(SIDE_FILES[name]));
}
