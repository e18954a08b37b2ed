// The file `member/catch-up`. It exists while the WAL may lack entries that this member has acknowledged, and holds the highest
// such index, or 0 if that is unknown because a torn tail was truncated.
import {
  type Disk,
  FatalError,
  joinPath,
  readWholeFile,
  utf8Bytes,
  utf8Text,
  writeFileDurably,
} from '@quorate/base';

export const doubtPath = (memberDir: string): string => joinPath(memberDir, 'catch-up');

export class LogDoubt {
  readonly path: string;
  readonly #disk: Disk;
  readonly #memberDir: string;
  #index: number | undefined;

  /** @throws FatalError */
  constructor(disk: Disk, memberDir: string) {
    this.path = doubtPath(memberDir);
    this.#disk = disk;
    this.#memberDir = memberDir;
    this.#guarded(() => {
      if (disk.stat(this.path) === undefined) return;
      this.#index = Number.parseInt(utf8Text(readWholeFile(disk, this.path)), 10) || 0;
    });
  }

  /** Undefined if there is no doubt. */
  get index(): number | undefined {
    return this.#index;
  }

  /** @throws FatalError */
  raise(index: number): void {
    this.#index = Math.max(index, this.#index ?? 0);
    this.#guarded(() => writeFileDurably(this.#disk, this.path, [utf8Bytes(`${this.#index}\n`)]));
  }

  /** @throws FatalError */
  clear(): void {
    if (this.#index === undefined) return;
    this.#index = undefined;
    this.#guarded(() => {
      this.#disk.removeTree(this.path);
      this.#disk.syncDirectory(this.#memberDir);
    });
  }

  #guarded(work: () => void): void {
    try {
      work();
    } catch (cause) {
      throw new FatalError(`cannot access ${this.path}: ${(cause as Error).message}`, { cause });
    }
  }
}
