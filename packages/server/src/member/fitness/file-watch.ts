// Notices that the files of the running member are missing or replaced, and that they are back. Meanwhile it keeps the
// member open, because its open files may be the last copy. See DESIGN.md.

import { type FatalError, joinPath } from '@quorate/base';
import { probeNames, probeSize } from '@quorate/host';
import { isGone, LmdbBackend, snapFileIndex, storeFilePath, WalFileCheck } from '@quorate/storage';
import { diagnosisOf } from '../../contracts/healing.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import {
  FILES_LOST,
  FilesLostError,
  FilesReturnedError,
  NEEDS_RESTART,
  RESTART_AFTER_MS,
} from '../../datadir/evidence/restart-verdict.ts';
import type { MemberContext } from '../member-parts.ts';

const CHECK_INTERVAL_MS = 1000;
/** The delay before a leader without files transfers leadership. By then, a peer that has lost the same volume has noticed too. */
const HAND_OVER_AFTER_MS = 1500;
/** Writes wait for this long, and are then refused, before their clients time out. */
const HOLD_WRITES_MS = 3000;

const SAVE_FIRST =
  'It may hold the last copy: run "etcdctl snapshot save --consistency s" before you stop it. If no member has its files, run "etcdutl snapshot restore" on the newest such snapshot';

type Parts = Pick<
  MemberContext,
  'wal' | 'backend' | 'snapshotter' | 'lifecycle' | 'logger' | 'judgeRestart' | 'anchoredDisk' | 'clock'
>;

interface FileHooks {
  /** The index of the snapshot from which the next start continues. */
  snapshotIndex(): number;
  /** @returns whether a snapshot was started */
  takeSnapshot(): boolean;
  lastEntry(): LogPosition;
  fail(cause: unknown): void;
}

interface Loss {
  readonly sinceMs: number;
  readonly detail: string;
  needsRestart?: boolean;
  /** The member has had a fatal error, so it cannot go on without opening its files again. */
  hasFailed?: boolean;
}

export class FileWatch {
  readonly #parts: Parts;
  readonly #hooks: FileHooks;
  readonly #walCheck: WalFileCheck;
  #loss: Loss | undefined;
  #isStarted = false;
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  #checkedBytes = 0;
  /** Only one check runs at a time, so a hung disk blocks at most one. */
  #isChecking = false;
  #isAsking = false;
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

  /** Until now, a fatal error fails the start. */
  start(): void {
    this.#isStarted = true;
  }

  /** The member then appends no writes, casts no votes and takes no snapshots. */
  get isLost(): boolean {
    return this.#loss !== undefined;
  }

  /** The member then takes no part in Raft, and only serves what it has. */
  get hasFailed(): boolean {
    return this.#loss?.hasFailed === true;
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
    const { anchoredDisk, wal } = this.#parts;
    if (this.#isChecking || anchoredDisk === undefined) return;
    const isDue = nowMs >= this.#nextCheckMs || this.holdsWrites;
    if (!isDue && wal.bytesWritten === this.#checkedBytes) return;
    if (isDue) this.#nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    this.#checkedBytes = wal.bytesWritten;
    this.#isChecking = true;
    void (this.#loss ? this.#checkLoss(this.#loss, nowMs) : isDue ? this.#check() : this.#checkSegment())
      .catch((error: NodeJS.ErrnoException | undefined) => this.#checkFailed(error))
      .finally(() => {
        this.#isChecking = false;
      });
  }

  /**
   * Whether a fatal error must not close the member, because its files are lost. That holds for every cause, such as a failed write,
   * a recovery that replaces its history, or its removal.
   */
  holdsBack(error: FatalError): boolean {
    const { anchoredDisk, logger } = this.#parts;
    if (anchoredDisk === undefined || !this.#isStarted) return false;
    if (error instanceof FilesLostError || error instanceof FilesReturnedError) return false;
    anchoredDisk.noticeAbsence();
    if (isGone(error)) this.#lost(error.message);
    if (this.#loss === undefined) return false;
    if (!this.hasFailed)
      logger.error(`fatal error; the member stays open. ${SAVE_FIRST}`, { error: diagnosisOf(error) });
    this.#loss.hasFailed = true;
    return true;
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
  async #checkLoss(loss: Loss, nowMs: number): Promise<void> {
    const isOverdue = nowMs - loss.sinceMs >= RESTART_AFTER_MS;
    try {
      // Checked first, or files that return between the two checks would count as a copy.
      const mayReopen = (isOverdue || this.hasFailed) && (await this.#arePathsWhole());
      if (!this.hasFailed && (await this.#haveReturned())) this.#loss = undefined;
      else if (mayReopen && this.#appliesNow)
        this.#hooks.fail(new FilesReturnedError('the files of this member are back, so it opens them again'));
    } finally {
      // Not awaited, because a silent peer must not delay the check for the files.
      if (isOverdue && this.#loss === loss && this.#appliesNow) void this.#followVerdict(loss);
    }
  }

  async #followVerdict(loss: Loss): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const verdict = await this.#parts.judgeRestart(this.#hooks.lastEntry());
    this.#isAsking = false;
    if (this.#loss !== loss || !this.#appliesNow) return;
    if (verdict === 'exit') this.#hooks.fail(new FilesLostError(loss.detail));
    if (verdict === 'offer' && !this.needsRestart) this.#parts.logger.error(NEEDS_RESTART);
    loss.needsRestart = verdict === 'offer';
  }

  /** Whether a start would find every write of this member, in its own files or in a current copy. */
  async #arePathsWhole(): Promise<boolean> {
    const { anchoredDisk, backend } = this.#parts;
    try {
      if (anchoredDisk === undefined || (await probeSize(storeFilePath(anchoredDisk.paths.backendDir))) === 0)
        return false;
      // A store that was replaced by itself may be older than the snapshot file beside it. A failed store cannot be asked.
      const mayAskStore = anchoredDisk.hasOwnSnapDir && !this.hasFailed && backend instanceof LmdbBackend;
      if (mayAskStore && (await backend.isFileLost())) return false;
      return (await this.#walCheck.isWhole()) && (await this.#canStartFrom(this.#hooks.snapshotIndex()));
    } catch (error) {
      if (isGone(error)) return false;
      throw error;
    }
  }

  async #haveReturned(): Promise<boolean> {
    const areSame = async (): Promise<boolean> =>
      (await this.#findLost()) === undefined && this.#appliesNow && !this.hasFailed;
    return (await this.#parts.anchoredDisk?.resumeIf(areSame)) === true && !this.hasFailed;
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
    logger.error(`${FILES_LOST}, so it accepts no writes until they return. ${SAVE_FIRST}`, { detail });
  }
}
