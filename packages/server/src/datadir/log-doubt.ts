// The file `member/catch-up`. It exists while the WAL may lack entries that this member has acknowledged, and holds the highest
// such index, or 0 if that is unknown because a torn tail was truncated.

import { type Disk, FatalError } from '@quorate/base';
import { type SideFile, sideFile } from './side-files.ts';

export class LogDoubt {
  readonly path: string;
  readonly #file: SideFile;
  #index: number | undefined;

  /** @throws FatalError */
  constructor(disk: Disk, memberDir: string) {
    this.#file = sideFile(disk, { memberDir }, 'catch-up');
    this.path = this.#file.path;
    this.#guarded(() => {
      const text = this.#file.read();
      if (text !== undefined) this.#index = Number.parseInt(text, 10) || 0;
    });
  }

  /** Undefined if there is no doubt. */
  get index(): number | undefined {
    return this.#index;
  }

  /** @throws FatalError */
  raise(index: number): void {
    this.#index = Math.max(index, this.#index ?? 0);
    this.#guarded(() => this.#file.write(`${this.#index}\n`));
  }

  /** @throws FatalError */
  clear(): void {
    if (this.#index === undefined) return;
    this.#index = undefined;
    this.#guarded(() => this.#file.remove());
  }

  /** Clears `index` at once. A crash may leave the file, which only delays a vote. @throws DiskError, FatalError (rejects) */
  async clearInBackground(): Promise<void> {
    this.#index = undefined;
    await this.#file.removeInBackground();
    // The removal may have overtaken a later `raise`.
    if (this.index !== undefined) this.raise(this.index);
  }

  #guarded(work: () => void): void {
    try {
      work();
    } catch (cause) {
      throw new FatalError(`cannot access ${this.path}: ${(cause as Error).message}`, { cause });
    }
  }
}
