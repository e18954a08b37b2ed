// Watches the free space of the data directory, and of the WAL's if that is another. A WAL write that fails with ENOSPC is fatal, so
// the member stops taking data before that, and then lives on its reserve.
import { type Clock, coverageMark, DiskError, type DiskSpace } from '@quorate/base';
import type { Backend } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import type { SpaceReserve } from '../../datadir/space-reserve.ts';
import {
  DISK_BYTES_PER_BYTE,
  EXHAUSTED_BELOW_RESERVES,
  MIN_FREE_INODES,
  RECOVERED_ABOVE_RESERVES,
  RESERVE_AT_ONCE_BELOW_BYTES,
  RESERVE_DELAY_MS,
  SPACE_CHECK_MS,
  WAL_ROOM_RESERVES,
} from '../limits.ts';
import { Listeners } from '../listeners.ts';

const MIB = 1024 * 1024;
const SHORTAGE_REPORT_MS = 10_000;

export interface DiskRoomOptions {
  /** The first is in the data directory. Without any, nothing is watched. */
  readonly reserves: readonly SpaceReserve[];
  readonly backend: Pick<Backend, 'pendingBytes' | 'size' | 'isOutOfSpace' | 'setWaitsForSpace'>;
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
  /**
   * Space is scarce, and old WAL segments would end that. They are kept while the store is still growing, or it would take their
   * space too, and leave none for the way out.
   */
  needsWalSpace = false;
  /** Notified when `isFull` has become true. */
  readonly filled = new Listeners<[]>();
  readonly #options: DiskRoomOptions;
  readonly #startedMs: number;
  #hasLoggedExhaustion = false;
  #wasStoreWaiting = false;
  readonly #shortages = new Map<SpaceReserve, { readonly bytes: number; readonly reportedMs: number }>();
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  /** Free space at the last check, less what has been admitted since. */
  #unclaimedBytes = Number.POSITIVE_INFINITY;

  constructor(options: DiskRoomOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
    if (options.reserves.length > 0) options.backend.setWaitsForSpace?.(true);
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
    const { bytes, bytesInUse } = backend.size();
    const isStoreWaiting = backend.isOutOfSpace === true;
    if (isStoreWaiting && !this.#wasStoreWaiting)
      logger.error('cannot commit to the store because the disk is full; waiting for space');
    this.#wasStoreWaiting = isStoreWaiting;
    let isFull = isStoreWaiting;
    let isExhausted = isStoreWaiting;
    this.needsWalSpace = isStoreWaiting;
    this.#unclaimedBytes = Number.POSITIVE_INFINITY;
    for (const reserve of reserves) {
      const space = reserve.measure();
      if (space.totalBytes === 0) continue;
      if (reserve === reserves[0]) this.space = space;
      // A separate WAL directory may be on the same file system.
      const holdsStore = space.totalBytes === this.space?.totalBytes;
      const freeBytes = space.freeBytes - (holdsStore ? backend.pendingBytes : 0);
      const freePageBytes = holdsStore ? bytes - bytesInUse : 0;
      const sizeBytes = reserve.sizeFor(space);
      const reservesNeeded = this.isFull ? RECOVERED_ABOVE_RESERVES : 1;
      if (
        isStoreWaiting ||
        freeBytes + freePageBytes < reservesNeeded * sizeBytes ||
        freeBytes < WAL_ROOM_RESERVES * sizeBytes ||
        (space.freeInodes ?? Number.POSITIVE_INFINITY) < reservesNeeded * MIN_FREE_INODES
      ) {
        coverageMark('a disk is measured as full');
        isFull = true;
        reserve.release();
        const neededBytes = Math.max(
          RECOVERED_ABOVE_RESERVES * sizeBytes - freePageBytes,
          WAL_ROOM_RESERVES * sizeBytes,
        );
        if (!reserve.isReleasing) this.#reportShortage(reserve, neededBytes - freeBytes, nowMs);
      } else if (
        !this.isFull &&
        space.freeBytes >= RECOVERED_ABOVE_RESERVES * sizeBytes &&
        (space.freeBytes < RESERVE_AT_ONCE_BELOW_BYTES || nowMs - this.#startedMs >= RESERVE_DELAY_MS)
      ) {
        reserve.create(sizeBytes);
      }
      this.needsWalSpace ||= freeBytes < RECOVERED_ABOVE_RESERVES * sizeBytes && freePageBytes >= sizeBytes;
      isExhausted ||= freeBytes < EXHAUSTED_BELOW_RESERVES * sizeBytes;
      this.#unclaimedBytes = Math.min(this.#unclaimedBytes, freeBytes);
    }
    this.#hasLoggedExhaustion &&= isExhausted;
    if (isExhausted && !this.#hasLoggedExhaustion && !reserves.some(({ isReleasing }) => isReleasing)) {
      this.#hasLoggedExhaustion = true;
      logger.error('the reserved disk space is used up; appending no entries until space is freed');
    }
    const wasFull = this.isFull;
    this.isFull = isFull;
    this.isExhausted = isExhausted;
    if (isFull && !wasFull) this.filled.notify();
  }

  /** Deleting keys frees only the pages that it empties, so an operator cannot work this figure out. */
  #reportShortage(reserve: SpaceReserve, bytes: number, nowMs: number): void {
    const last = this.#shortages.get(reserve);
    if (bytes <= 0 || (last && (last.bytes === bytes || nowMs - last.reportedMs < SHORTAGE_REPORT_MS)))
      return;
    this.#shortages.set(reserve, { bytes, reportedMs: nowMs });
    this.#options.logger.warn(
      `to accept writes again, free ${Math.ceil(bytes / MIB)} MiB more on the disk, or delete keys and compact`,
      { path: reserve.directory, 'missing-bytes': bytes },
    );
  }
}
