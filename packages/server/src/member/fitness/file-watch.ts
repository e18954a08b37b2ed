// Notices that the files of the running member are missing or replaced, and that they are back. See DESIGN.md.

import { FatalError, joinPath } from '@quorate/base';
import { probeNames, probeSize } from '@quorate/host';
import { isGone, LmdbBackend, snapFileIndex, storeFilePath, WalFileCheck } from '@quorate/storage';
import {
  contentsAt,
  FILES_LOST,
  FilesLostError,
  judgeRestart,
  lostFilesText,
  NEEDS_RESTART,
  RESTART_AFTER_MS,
} from '../../datadir/restart-verdict.ts';
import type { MemberContext } from '../member-parts.ts';

const CHECK_INTERVAL_MS = 1000;
/** The delay before a leader without files transfers leadership. By then, a peer that has lost the same volume has noticed too. */
const HAND_OVER_AFTER_MS = 1500;
/** Writes wait for this long, and are then refused, before their clients time out. */
const HOLD_WRITES_MS = 3000;

type Parts = Pick<
  MemberContext,
  | 'wal'
  | 'backend'
  | 'snapshotter'
  | 'cluster'
  | 'node'
  | 'lifecycle'
  | 'logger'
  | 'hasRealFiles'
  | 'anchoredDisk'
  | 'clock'
>;

interface FileHooks {
  /** The index of the snapshot from which the next start continues. */
  snapshotIndex(): number;
  /** @returns whether a snapshot was started */
  takeSnapshot(): boolean;
  /**
   * Whether another member leads a quorum of healthy voters. If this member
   * restarted empty, they would tell it that its cluster exists.
   */
  othersServe(): boolean;
  fail(cause: unknown): void;
}

export class FileWatch {
  readonly #parts: Parts;
  readonly #hooks: FileHooks;
  readonly #walCheck: WalFileCheck;
  #loss: { readonly sinceMs: number; readonly detail: string; needsRestart?: boolean } | undefined;
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  #checkedBytes = 0;
  /** Only one check runs at a time, so a hung disk blocks at most one. */
  #isChecking = false;
  #hasWarned = false;

  constructor(parts: Parts, hooks: FileHooks) {
    this.#parts = parts;
    this.#hooks = hooks;
    this.#walCheck = new WalFileCheck(parts.wal);
    const { anchoredDisk, wal, lifecycle } = parts;
    if (anchoredDisk === undefined || wal.end === undefined) return;
    anchoredDisk.anchor(wal.end.path, (path) => this.#lost(path));
    lifecycle.onStopping(() => anchoredDisk.stopWaiting());
  }

  /** The member then appends no writes, casts no votes and takes no snapshots. */
  get isLost(): boolean {
    return this.#loss !== undefined;
  }

  get lostSinceMs(): number | undefined {
    return this.#loss?.sinceMs;
  }

  get needsRestart(): boolean {
    return this.#loss?.needsRestart === true;
  }

  get holdsWrites(): boolean {
    return this.isLost && !this.#hasLasted(HOLD_WRITES_MS);
  }

  get shouldHandOver(): boolean {
    return this.#hasLasted(HAND_OVER_AFTER_MS);
  }

  tick(nowMs: number): void {
    const { hasRealFiles, wal } = this.#parts;
    if (this.#isChecking || !hasRealFiles) return;
    const isDue = nowMs >= this.#nextCheckMs || this.holdsWrites;
    if (!isDue && wal.bytesWritten === this.#checkedBytes) return;
    if (isDue) this.#nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    this.#checkedBytes = wal.bytesWritten;
    this.#isChecking = true;
    void (this.isLost ? this.#checkLoss(nowMs) : isDue ? this.#check() : this.#checkSegment())
      .catch((error: NodeJS.ErrnoException | undefined) => this.#checkFailed(error))
      .finally(() => {
        this.#isChecking = false;
      });
  }

  /**
   * Handles a failed write. If files are missing, the member marks them as lost instead of
   * exiting when it may hold the last copy of the data, or is already stopping.
   */
  writeFailed(error: unknown): void {
    const { hasRealFiles, lifecycle } = this.#parts;
    if (!hasRealFiles || !isGone(error)) this.#hooks.fail(error);
    else if (this.#mayHoldLastCopy || !lifecycle.isRunning) this.#lost((error as Error).message);
    else this.#hooks.fail(new FatalError(lostFilesText((error as Error).message)));
  }

  /**
   * A failed check does not mean that files are lost. System call errors can
   * occur at any time; any other error is worth one warning.
   */
  #checkFailed(error: NodeJS.ErrnoException | undefined): void {
    const level = error?.syscall !== undefined || this.#hasWarned ? 'debug' : 'warn';
    this.#hasWarned ||= level === 'warn';
    this.#parts.logger[level]('cannot check the files of this member', { error: String(error) });
  }

  get #appliesNow(): boolean {
    return this.#parts.lifecycle.isRunning;
  }

  get #mayHoldLastCopy(): boolean {
    const { cluster, lifecycle, node } = this.#parts;
    const isAlone = node.isQuorumAlone || cluster.votingMembers().every(({ id }) => id === cluster.localId);
    return lifecycle.isReady && isAlone;
  }

  #hasLasted(durationMs: number): boolean {
    return this.#loss !== undefined && this.#parts.clock.nowMs() - this.#loss.sinceMs >= durationMs;
  }

  /** One system call, which is cheap enough for every tick in which the WAL has grown. */
  async #checkSegment(): Promise<void> {
    const path = this.#parts.wal.end?.path;
    if (path !== undefined && isGone(await probeSize(path).catch((error) => error))) await this.#check();
  }

  async #findLost(): Promise<string | undefined> {
    const { backend } = this.#parts;
    const path = await this.#walCheck.findLost();
    if (path !== undefined || !this.#appliesNow || !(backend instanceof LmdbBackend)) return path;
    // Skip the store check while the store's writer is waiting for disk space, because it would not respond.
    if (backend.isOutOfSpace && !this.isLost) return undefined;
    return (await backend.isFileLost()) ? storeFilePath(backend.directory) : undefined;
  }

  /** @param nowMs the start of the check, so that a pause of the process does not count */
  async #checkLoss(nowMs: number): Promise<void> {
    const isOverdue = nowMs - (this.#loss?.sinceMs ?? nowMs) >= RESTART_AFTER_MS;
    // Checked first, or files that return between the two checks would count as replaced.
    const verdict = isOverdue ? await this.#judgeRestart() : 'wait';
    try {
      await this.#checkReturn();
    } finally {
      const loss = this.#loss;
      if (loss !== undefined && this.#appliesNow) {
        if (verdict === 'exit') this.#hooks.fail(new FilesLostError(lostFilesText(loss.detail)));
        if (verdict === 'offer' && !this.needsRestart) this.#parts.logger.error(NEEDS_RESTART);
        loss.needsRestart = verdict === 'offer';
      }
    }
  }

  async #judgeRestart(): Promise<ReturnType<typeof judgeRestart>> {
    const { anchoredDisk, wal, snapshotter } = this.#parts;
    const paths = { snapDir: snapshotter.directory, walDir: wal.directory };
    return judgeRestart({
      contents: await contentsAt(paths, { hasOwnSnapDir: anchoredDisk?.hasOwnSnapDir }),
      isWalDeleted: anchoredDisk?.isWalDeleted === true,
      isStoreDeleted: anchoredDisk?.isStoreDeleted === true,
      mayHoldLastCopy: this.#mayHoldLastCopy,
      othersServe: this.#hooks.othersServe(),
    });
  }

  async #checkReturn(): Promise<void> {
    const { anchoredDisk, wal } = this.#parts;
    const areSame = async (): Promise<boolean> =>
      (await this.#findLost()) === undefined && this.#appliesNow && wal.failure === undefined;
    if (await (anchoredDisk?.resumeIf(areSame) ?? areSame())) this.#loss = undefined;
  }

  async #check(): Promise<void> {
    const path = await this.#findLost();
    if (!this.#appliesNow || this.#parts.wal.failure !== undefined) return;
    if (path !== undefined) return this.#lost(path);
    const index = this.#hooks.snapshotIndex();
    if ((await this.#canStartFrom(index)) || !this.#appliesNow || index !== this.#hooks.snapshotIndex())
      return;
    if (this.#hooks.takeSnapshot())
      this.#parts.logger.warn(
        'a snapshot file or WAL segment that the next start needs was deleted; taking a new snapshot',
      );
  }

  async #canStartFrom(index: number): Promise<boolean> {
    if (!(await this.#walCheck.reachesBackTo(index))) return false;
    if (index === 0) return true;
    const { directory } = this.#parts.snapshotter;
    const name = (await probeNames(directory)).find((one) => snapFileIndex(one) === index);
    return name !== undefined && (await probeSize(joinPath(directory, name))) > 0;
  }

  #lost(detail: string): void {
    if (this.isLost) return;
    const { clock, logger } = this.#parts;
    this.#loss = { sinceMs: clock.nowMs(), detail };
    const outlook = this.#mayHoldLastCopy
      ? 'It may hold the last copy: run "etcdctl snapshot save --consistency s" before you stop it, and then "etcdutl snapshot restore"'
      : `After ${RESTART_AFTER_MS / 1000} s it exits or fails /livez, unless a restart might found an empty cluster`;
    logger.error(`${FILES_LOST}, so it accepts no writes until they return. ${outlook}`, { detail });
  }
}
