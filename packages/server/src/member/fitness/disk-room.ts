// Watches the free space of the data directory, and of a separate WAL directory. A WAL write that fails with ENOSPC is fatal, so
// the member stops accepting data before that, and then uses its reserve.
import { type Clock, coverageMark, type DiskSpace, EtcdError, GrpcCode, Throttle } from '@quorate/base';
import type { Backend, MvccStore } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import { ignoreDiskError, type SpaceReserve } from '../../datadir/space-reserve.ts';
import {
  AMPLE_SPACE,
  DISK_BYTES_PER_BYTE,
  EXHAUSTED_BELOW_RESERVES,
  MAX_BLOCKING_SNAPSHOT_MS,
  MIN_FREE_INODES,
  PINNED_PAGES_RESERVES,
  RECOVERED_ABOVE_RESERVES,
  RESERVE_AT_ONCE_BELOW_BYTES,
  RESERVE_DELAY_MS,
  SPACE_CHECK_MS,
  SPACE_STALE_MS,
  SPACE_WAIT_MS,
  WAL_ROOM_RESERVES,
} from '../limits.ts';
import { Listeners } from '../listeners.ts';

const MIB = 1024 * 1024;
const SHORTAGE_REPORT_MS = 10_000;

const snapshotCanceled = new EtcdError(
  GrpcCode.ResourceExhausted,
  'etcdserver: snapshot canceled because the disk is nearly full, and the store cannot reuse space while a snapshot is being read',
);

export interface DiskRoomOptions {
  /** The first is in the data directory. Without any, nothing is watched. */
  readonly reserves: readonly SpaceReserve[];
  readonly backend: Pick<
    Backend,
    'pendingBytes' | 'size' | 'isOutOfSpace' | 'setWaitsForSpace' | 'oldestTransfer'
  >;
  readonly kv: Pick<MvccStore, 'compacting' | 'isCompactionUrgent'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The disk may have been measured at any time since `startedMs`, so writes that were pending then still count. */
interface Measurement {
  readonly startedMs: number;
  readonly pendingBytes: number;
  readonly wasReleasing: boolean;
  /** One for each reserve. */
  readonly spaces: (DiskSpace | undefined)[];
  claimedBytes: number;
}

export class DiskRoom {
  /** Of the data directory. */
  space: DiskSpace | undefined;
  /** Writes that add data are refused. */
  isFull = false;
  /** For each reserve, the space to free before writes are accepted again. It is 0 while that is unknown. */
  readonly missingBytes: number[] = [];
  /** The reserve is used up too, so the log must not grow at all. Implies `isFull`. */
  isExhausted = false;
  /**
   * Space is scarce, and deleting old WAL segments would help. False while the store file is still growing,
   * because the store would take the freed space too and leave none for recovery.
   */
  needsWalSpace = false;
  /** Notified when `isFull` has become true. */
  readonly filled = new Listeners<[]>();
  /** Notified when proposals that `holdsProposals` has held may go on. */
  readonly resumed = new Listeners<[]>();
  readonly #options: DiskRoomOptions;
  readonly #startedMs: number;
  #hasLoggedExhaustion = false;
  #wasStoreWaiting = false;
  readonly #shortages = new Map<SpaceReserve, { readonly bytes: number; readonly reportedMs: number }>();
  readonly #cancelWarnings = new Throttle(SHORTAGE_REPORT_MS);
  #measuredMs = Number.NEGATIVE_INFINITY;
  #measurement: Measurement | undefined;
  #lastWriteMs = Number.NEGATIVE_INFINITY;
  #isHolding = false;
  #mayHold = true;
  /** Free space at the last check, less what has been admitted since. */
  #unclaimedBytes = Number.POSITIVE_INFINITY;

  constructor(options: DiskRoomOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
    if (options.reserves.length > 0) options.backend.setWaitsForSpace(true);
  }

  /** Whether there is room for a write that adds this much data. If so, the room is reserved until the next check. */
  claim(costBytes: number): boolean {
    const neededBytes = DISK_BYTES_PER_BYTE * costBytes;
    if (this.isFull || neededBytes > this.#unclaimedBytes) return false;
    this.#unclaimedBytes -= neededBytes;
    if (this.#measurement !== undefined) this.#measurement.claimedBytes += neededBytes;
    return true;
  }

  /** Measures on this thread, before the member serves. */
  start(): void {
    const { reserves, clock } = this.#options;
    ignoreDiskError(() => {
      const spaces = reserves.map((reserve) => reserve.measure());
      this.#judge({ ...this.#begin(clock.nowMs()), spaces }, clock.nowMs());
    });
  }

  /** Measures in the background, unless it just has. The given interval applies while space is ample. */
  check(nowMs: number, ampleIntervalMs: number = AMPLE_SPACE.idleCheckMs): void {
    const isAmple = !this.isFull && this.#unclaimedBytes >= AMPLE_SPACE.bytes;
    if (this.#measurement !== undefined) {
      if (nowMs - this.#measurement.startedMs >= SPACE_WAIT_MS) this.#resume();
    } else if (nowMs - this.#measuredMs >= (isAmple ? ampleIntervalMs : SPACE_CHECK_MS)) {
      this.#measurement = this.#begin(nowMs);
      this.#measureNext(this.#measurement);
    }
  }

  /** A write to the WAL has ended. */
  written(nowMs: number): void {
    this.#lastWriteMs = nowMs;
    this.check(nowMs, AMPLE_SPACE.writingCheckMs);
  }

  /**
   * Starts a check, and returns whether proposals must wait for its result. They wait after a pause, during which another program
   * may have filled the disk. A busy member relies on the measurement of an earlier batch.
   */
  holdsProposals(nowMs: number): boolean {
    const hasPaused = this.#mayHold && nowMs - this.#lastWriteMs >= SPACE_STALE_MS;
    this.check(nowMs, hasPaused ? SPACE_CHECK_MS : AMPLE_SPACE.writingCheckMs);
    const startedMs = this.#measurement?.startedMs ?? Number.NEGATIVE_INFINITY;
    this.#isHolding = hasPaused && nowMs - startedMs < SPACE_WAIT_MS;
    this.#mayHold = true;
    return this.#isHolding;
  }

  stop(): void {
    this.#measurement = undefined;
    this.#measuredMs = Number.POSITIVE_INFINITY;
    for (const reserve of this.#options.reserves) reserve.stop();
  }

  #begin(startedMs: number): Measurement {
    const { reserves, backend } = this.#options;
    const wasReleasing = reserves.some(({ isReleasing }) => isReleasing);
    return { startedMs, pendingBytes: backend.pendingBytes, wasReleasing, spaces: [], claimedBytes: 0 };
  }

  #measureNext(measurement: Measurement): void {
    const { reserves, clock } = this.#options;
    const reserve = reserves[measurement.spaces.length];
    if (reserve !== undefined) {
      reserve.measureAsync((space) => {
        measurement.spaces.push(space);
        if (this.#measurement === measurement) this.#measureNext(measurement);
      });
      return;
    }
    const nowMs = clock.nowMs();
    this.#measurement = undefined;
    this.#measuredMs = nowMs;
    ignoreDiskError(() => this.#judge(measurement, nowMs));
    this.#resume();
  }

  #resume(): void {
    if (!this.#isHolding) return;
    this.#isHolding = false;
    // Skip the next hold. After a slow turn this measurement would already look stale, and the proposals would wait again.
    this.#mayHold = false;
    this.resumed.notify();
  }

  #judge({ spaces, pendingBytes, claimedBytes, wasReleasing }: Measurement, nowMs: number): void {
    const { reserves, backend, logger } = this.#options;
    const { bytes, bytesInUse } = backend.size();
    const isStoreWaiting = backend.isOutOfSpace;
    if (isStoreWaiting && !this.#wasStoreWaiting)
      logger.error('cannot commit to the store because the disk is full; waiting for space');
    this.#wasStoreWaiting = isStoreWaiting;
    let isFull = isStoreWaiting;
    let isExhausted = isStoreWaiting;
    let allowedGrowthBytes = Number.POSITIVE_INFINITY;
    let hasFreePages = false;
    this.needsWalSpace = isStoreWaiting;
    this.#unclaimedBytes = Number.POSITIVE_INFINITY;
    for (const [at, reserve] of reserves.entries()) {
      const space = spaces[at];
      this.missingBytes[at] = 0;
      if (space === undefined || space.totalBytes === 0) continue;
      if (reserve === reserves[0]) this.space = space;
      // A separate WAL directory may be on the store's file system. Equal total sizes are taken to mean that it is.
      const holdsStore = space.totalBytes === this.space?.totalBytes;
      const freeBytes = space.freeBytes - (holdsStore ? Math.max(pendingBytes, backend.pendingBytes) : 0);
      const freePageBytes = holdsStore ? bytes - bytesInUse : 0;
      const sizeBytes = reserve.sizeFor(space);
      const isScarce = freeBytes < RECOVERED_ABOVE_RESERVES * sizeBytes;
      // An open snapshot makes the store file grow, and the file never shrinks. Once space is scarce, the file may grow by no more
      // than remains before writes are refused. A short transfer then finishes, and a stalled one leaves space for the WAL.
      if (holdsStore && isScarce) allowedGrowthBytes = Math.max(0, freeBytes - WAL_ROOM_RESERVES * sizeBytes);
      hasFreePages ||= freePageBytes >= PINNED_PAGES_RESERVES * sizeBytes;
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
        if (!wasReleasing && !reserve.isReleasing) {
          this.missingBytes[at] = Math.max(0, neededBytes - freeBytes);
          this.#reportShortage(reserve, neededBytes - freeBytes, nowMs);
        }
      } else if (
        !this.isFull &&
        space.freeBytes >= RECOVERED_ABOVE_RESERVES * sizeBytes &&
        (space.freeBytes < RESERVE_AT_ONCE_BELOW_BYTES || nowMs - this.#startedMs >= RESERVE_DELAY_MS)
      ) {
        reserve.create(sizeBytes);
      }
      this.needsWalSpace ||= isScarce && freePageBytes >= sizeBytes;
      isExhausted ||= freeBytes < EXHAUSTED_BELOW_RESERVES * sizeBytes;
      this.#unclaimedBytes = Math.min(this.#unclaimedBytes, freeBytes - claimedBytes);
    }
    this.#hasLoggedExhaustion &&= isExhausted;
    if (
      isExhausted &&
      !this.#hasLoggedExhaustion &&
      !wasReleasing &&
      !reserves.some(({ isReleasing }) => isReleasing)
    ) {
      this.#hasLoggedExhaustion = true;
      logger.error('the reserved disk space is used up; appending no entries until space is freed');
    }
    const wasFull = this.isFull;
    this.isFull = isFull;
    this.isExhausted = isExhausted;
    this.#limitSnapshot(allowedGrowthBytes, hasFreePages, nowMs);
    if (isFull && !wasFull) this.filled.notify();
  }

  /**
   * Cancels a snapshot transfer only if it is using up the disk, or blocks a compaction that is needed now. Any other continues
   * even on a full disk, because an operator's first step there is a backup, and a follower may have no other way to catch up.
   */
  #limitSnapshot(allowedGrowthBytes: number, hasFreePages: boolean, nowMs: number): void {
    const { backend, kv, logger } = this.#options;
    const transfer = backend.oldestTransfer;
    if (transfer === undefined || this.space === undefined) return;
    const usesUpDisk = transfer.grownBytes > allowedGrowthBytes;
    const blocksCompaction =
      kv.compacting &&
      (usesUpDisk || this.isFull || kv.isCompactionUrgent) &&
      transfer.blocksRemovals(this.space.freeBytes) &&
      transfer.ageMs >= MAX_BLOCKING_SNAPSHOT_MS;
    if (!blocksCompaction && !(usesUpDisk && hasFreePages)) return;
    transfer.cancel(snapshotCanceled);
    if (this.#cancelWarnings.allows(nowMs))
      logger.warn(
        'canceled a snapshot transfer, because the disk is nearly full and the store must reuse its space',
      );
  }

  /** Logs how much space to free. An operator cannot compute that, because deleting keys frees only the pages that become empty. */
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
