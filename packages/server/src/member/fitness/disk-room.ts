// Watches the free space of the data directory, and of the WAL's if that is another. A write that fails with ENOSPC is fatal, so
// the member stops taking data before that, and then lives on its reserve.
import { type Clock, coverageMark, DiskError, type DiskSpace } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { SpaceReserve } from '../../datadir/space-reserve.ts';
import {
  DISK_BYTES_PER_BYTE,
  EXHAUSTED_BELOW_RESERVES,
  RECOVERED_ABOVE_RESERVES,
  RESERVE_AT_ONCE_BELOW_BYTES,
  RESERVE_DELAY_MS,
  SPACE_CHECK_MS,
} from '../limits.ts';
import { Listeners } from '../listeners.ts';

export interface DiskRoomOptions {
  /** The first is in the data directory. Without any, nothing is watched. */
  readonly reserves: readonly SpaceReserve[];
  readonly backend: { readonly pendingBytes: number };
  readonly clock: Clock;
  readonly logger: Logger;
}

export class DiskRoom {
  /** Of the data directory. */
  space: DiskSpace | undefined;
  /** Writes that add data are refused. */
  isFull = false;
  /** The reserve is used up too, so the log must not grow at all. Implies `isFull`. */
  isExhausted = false;
  /** Notified when `isFull` has become true. */
  readonly filled = new Listeners<[]>();
  readonly #options: DiskRoomOptions;
  readonly #startedMs: number;
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  /** Free space at the last check, less what has been admitted since. */
  #unclaimedBytes = Number.POSITIVE_INFINITY;

  constructor(options: DiskRoomOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
  }

  /** Whether there is room for a write that adds this much data. If so, the room is its own until the next check. */
  claim(costBytes: number): boolean {
    const neededBytes = DISK_BYTES_PER_BYTE * costBytes;
    if (this.isFull || neededBytes > this.#unclaimedBytes) return false;
    this.#unclaimedBytes -= neededBytes;
    return true;
  }

  /** Measures, unless it just has. Not to be called during a sync: on a hung disk it might block. */
  check(nowMs: number): void {
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + SPACE_CHECK_MS;
    try {
      this.#measure(nowMs);
    } catch (error) {
      // Not every file system reports its space. A disk that has failed is reported by the next write.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  stop(): void {
    this.#nextCheckMs = Number.POSITIVE_INFINITY;
    for (const reserve of this.#options.reserves) reserve.stop();
  }

  #measure(nowMs: number): void {
    const { reserves, backend, logger } = this.#options;
    let isFull = false;
    let isExhausted = false;
    this.#unclaimedBytes = Number.POSITIVE_INFINITY;
    for (const reserve of reserves) {
      let space = reserve.measure();
      if (space.totalBytes === 0) continue;
      const sizeBytes = reserve.sizeFor(space);
      const neededBytes = (this.isFull ? RECOVERED_ABOVE_RESERVES : 1) * sizeBytes;
      if (space.freeBytes - backend.pendingBytes < neededBytes) {
        coverageMark('a disk is measured as full');
        isFull = true;
        if (reserve.release()) space = reserve.measure();
      } else if (
        !this.isFull &&
        space.freeBytes >= RECOVERED_ABOVE_RESERVES * sizeBytes &&
        (space.freeBytes < RESERVE_AT_ONCE_BELOW_BYTES || nowMs - this.#startedMs >= RESERVE_DELAY_MS)
      ) {
        reserve.create(sizeBytes);
      }
      const freeBytes = space.freeBytes - backend.pendingBytes;
      isExhausted ||= freeBytes < EXHAUSTED_BELOW_RESERVES * sizeBytes;
      this.#unclaimedBytes = Math.min(this.#unclaimedBytes, freeBytes);
      if (reserve === reserves[0]) this.space = space;
    }
    if (isExhausted && !this.isExhausted) {
      logger.error('the reserved disk space is used up; appending no entries until space is freed');
    }
    const wasFull = this.isFull;
    this.isFull = isFull;
    this.isExhausted = isExhausted;
    if (isFull && !wasFull) this.filled.notify();
  }
}
