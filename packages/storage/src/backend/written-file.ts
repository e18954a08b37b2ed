// Tells the writer thread whether somebody has deleted, replaced or overwritten the store's file.
import { closeSync, existsSync, fstatSync, openSync, statSync } from 'node:fs';
import { FatalError } from '@quorate/base';
import { readNewestMeta } from '../pages/packer.ts';

/** Whether a failed call proves that a path leads to no file. Any other failure proves nothing. */
export function isGone(error: unknown): boolean {
  // Under Jest, Node.js's errors are not instances of this context's Error.
  if (typeof error !== 'object' || error === null) return false;
  const { code = '', cause } = error as NodeJS.ErrnoException;
  return ['ENOENT', 'ENOTDIR', 'ESTALE'].includes(code) || isGone(cause);
}

/**
 * Opens for reading, by path, a file that another thread has open, because Deno's threads share no descriptors.
 * @throws FatalError
 */
export function openSameFile(path: string, inode: bigint): number {
  if (existsSync(path)) {
    const named = openSync(path, 'r');
    if (fstatSync(named, { bigint: true }).ino === inode) return named;
    closeSync(named);
  }
  throw new FatalError(`${path} was deleted or replaced while it was being opened`);
}

export class WrittenFile {
  readonly path: string;
  readonly descriptor: number;
  /** Whether the inode number can identify the file. Some file systems report different ones for an open file and its path. */
  readonly #hasIdentity: boolean;
  #transaction = 0;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.descriptor = descriptor;
    try {
      this.#hasIdentity = this.#isAtPath();
    } catch (error) {
      if (isGone(error)) throw error;
      this.#hasIdentity = true;
    }
    this.committed();
  }

  isLost(): boolean {
    try {
      return !this.#isAtPath() && this.#hasIdentity;
    } catch (error) {
      return isGone(error);
    }
  }

  committed(): void {
    this.#transaction = this.#newestTransaction();
  }

  /**
   * Checks that the file was not overwritten with an earlier copy. A commit onto that copy would record an applied index whose
   * writes the file lacks.
   * @throws FatalError
   */
  expectOwnContents(): void {
    if (this.#newestTransaction() >= this.#transaction) return;
    throw new FatalError(
      `${this.path} was emptied, or overwritten with an earlier copy, while it was in use`,
    );
  }

  #isAtPath(): boolean {
    const [named, open] = [
      statSync(this.path, { bigint: true }),
      fstatSync(this.descriptor, { bigint: true }),
    ];
    return named.ino === open.ino && named.dev === open.dev;
  }

  #newestTransaction(): number {
    try {
      return fstatSync(this.descriptor).size === 0 ? 0 : readNewestMeta(this.descriptor).transaction;
    } catch {
      // A damaged or unreadable meta page is reported by whatever needs it.
      return this.#transaction;
    }
  }
}
