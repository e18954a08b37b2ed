// Notices that somebody has deleted or replaced the files of the running member. See DESIGN.md.
import { readdir, stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { FatalError, joinPath } from '@quorate/base';
import { isGone, LmdbBackend, snapFileIndex, storeFilePath, WalFileCheck } from '@quorate/storage';
import { REPLACE_ADVICE } from '../../datadir/loss-advice.ts';
import type { MemberContext } from '../member-parts.ts';

const CHECK_INTERVAL_MS = 1000;

type Parts = Pick<
  MemberContext,
  'wal' | 'backend' | 'snapshotter' | 'cluster' | 'lifecycle' | 'logger' | 'hasRealFiles'
>;

interface FileHooks {
  /** The index of the snapshot from which the next start continues. */
  snapshotIndex(): number;
  /** @returns whether it has begun one */
  takeSnapshot(): boolean;
  fail(cause: unknown): void;
}

export class FileWatch {
  /** Only a sole voter runs on in this state. It appends no writes, and takes no snapshots. */
  isLost = false;
  readonly #parts: Parts;
  readonly #hooks: FileHooks;
  readonly #walCheck: WalFileCheck;
  /** Set if a path is relative, and so means nothing once an application has changed its directory. */
  readonly #workingDirectory: string | undefined;
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  /** A disk that hangs holds one check, and no further ones. */
  #isChecking = false;

  constructor(parts: Parts, hooks: FileHooks) {
    this.#parts = parts;
    this.#hooks = hooks;
    this.#walCheck = new WalFileCheck(parts.wal);
    const isRelative = [parts.wal, parts.snapshotter].some(({ directory }) => !isAbsolute(directory));
    this.#workingDirectory = isRelative ? process.cwd() : undefined;
  }

  tick(nowMs: number): void {
    if (this.#isChecking || nowMs < this.#nextCheckMs || !this.#parts.hasRealFiles) return;
    this.#nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    this.#isChecking = true;
    void this.#check()
      .catch((error: NodeJS.ErrnoException) => {
        if (error.syscall === undefined) throw error;
        this.#parts.logger.debug('cannot check the files of this member', { error: error.message });
      })
      .finally(() => {
        this.#isChecking = false;
      });
  }

  /** A new segment or snapshot may meet the loss before a check does, and must not take the last copy with it. */
  writeFailed(error: unknown): void {
    if (this.#parts.hasRealFiles && isGone(error) && this.#appliesNow) this.#lost((error as Error).message);
    else this.#hooks.fail(error);
  }

  get #appliesNow(): boolean {
    return (
      this.#parts.lifecycle.isRunning &&
      (this.#workingDirectory === undefined || this.#workingDirectory === process.cwd())
    );
  }

  async #check(): Promise<void> {
    const { wal, backend, logger } = this.#parts;
    let path = await this.#walCheck.findLost();
    // A writer that waits for space answers nothing.
    if (
      path === undefined &&
      this.#appliesNow &&
      backend instanceof LmdbBackend &&
      (this.isLost || !backend.isOutOfSpace)
    )
      path = (await backend.isFileLost()) ? storeFilePath(backend.directory) : undefined;
    if (!this.#appliesNow || wal.failure !== undefined) return;
    if (path !== undefined) return this.#lost(path);
    this.isLost = false;
    const index = this.#hooks.snapshotIndex();
    if ((await this.#canStartFrom(index)) || !this.#appliesNow || index !== this.#hooks.snapshotIndex())
      return;
    if (this.#hooks.takeSnapshot())
      logger.warn(
        'a snapshot file or WAL segment that the next start needs was deleted; taking a new snapshot',
      );
  }

  async #canStartFrom(index: number): Promise<boolean> {
    if (!(await this.#walCheck.reachesBackTo(index))) return false;
    if (index === 0) return true;
    const { directory } = this.#parts.snapshotter;
    const name = (await readdir(directory)).find((one) => snapFileIndex(one) === index);
    return name !== undefined && (await stat(joinPath(directory, name))).size > 0;
  }

  #lost(detail: string): void {
    const { cluster, lifecycle, logger } = this.#parts;
    const problem = 'the files of this member were deleted or replaced while it ran';
    if (!lifecycle.isReady || cluster.votingMembers().some(({ id }) => id !== cluster.localId)) {
      this.#hooks.fail(
        new FatalError(`${problem} (${detail}). If they were moved, put them back. ${REPLACE_ADVICE}`),
      );
    } else if (!this.isLost) {
      this.isLost = true;
      logger.error(
        `${problem}, so it refuses writes. It may hold the last copy: run "etcdctl snapshot save" before you stop it, and then "etcdutl snapshot restore"`,
        { detail },
      );
    }
  }
}
