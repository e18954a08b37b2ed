/** Locks the files of a member that is not running, so that it cannot be started meanwhile. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DiskError, type DiskLock, makeDirectoryDurable } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import type { Observer } from './observer.ts';
import { keepOwnership } from './ownership.ts';
import { RecoveryError } from './recovery-error.ts';

/** Interval between attempts to lock a data directory. */
const LOCK_RETRY_MS = 100;

export interface StoppedMember {
  /** The directory of its store. */
  readonly storeDirectory: string;
  /** Where its log is. */
  readonly walDirectory: string;
  /** Lets this process open the WAL, which takes the lock itself. The store stays held. */
  releaseWal(): void;
  release(): void;
}

export interface HoldOptions {
  readonly observer: Observer;
  /** How long to wait for a running member to release its locks. */
  readonly lockTimeoutMs: number;
  /** Also hold a directory that has Go etcd's database in place of a store. */
  readonly acceptsGoEtcd?: boolean;
  /** Also hold a member that has lost its store, or all of `member/snap`. */
  readonly acceptsNoStore?: boolean;
}

/** @param givenWalDir empty for the default @throws RecoveryError */
export function holdDirectory(
  dataDir: string,
  givenWalDir: string,
  { observer, lockTimeoutMs, acceptsGoEtcd = false, acceptsNoStore = false }: HoldOptions,
): StoppedMember {
  const snapDir = join(dataDir, 'member', 'snap');
  const storeDirectory = join(snapDir, 'db.lmdb');
  const hasGoDatabase = existsSync(join(snapDir, 'db'));
  if (!existsSync(storeDirectory) && !(acceptsGoEtcd && hasGoDatabase)) {
    if (
      existsSync(snapDir) &&
      readdirSync(snapDir).some((name) => /^db\.lmdb\.(defrag|replaced)$/.test(name))
    ) {
      throw new RecoveryError(
        `a defragmentation or replacement of ${storeDirectory} is unfinished: start the member once to finish it`,
      );
    }
    if (!acceptsNoStore || hasGoDatabase || !existsSync(join(dataDir, 'member')))
      throw new RecoveryError(
        hasGoDatabase
          ? `${join(snapDir, 'db')} is a Go etcd database: use its own tools, or start a member on it to import it`
          : `${dataDir} is not the data directory of a member: ${storeDirectory} is missing`,
      );
  }
  const walDir = givenWalDir || join(dataDir, 'member', 'wal');
  if (!existsSync(walDir)) {
    throw new RecoveryError(`no WAL found in ${walDir}: set --wal-dir`);
  }
  const handOver = keepOwnership(dataDir, walDir, observer);
  // Lock both directories, because --wal-dir may differ from the WAL directory that a running member uses.
  const held = [lock(walDir, lockTimeoutMs)];
  const release = (): void => {
    for (const one of held) one.release();
    handOver();
  };
  try {
    if (!existsSync(snapDir)) makeDirectoryDurable(nodeDisk, snapDir);
    held.push(lock(snapDir, lockTimeoutMs));
  } catch (error) {
    release();
    throw error;
  }
  return { storeDirectory, walDirectory: walDir, releaseWal: () => held[0]?.release(), release };
}

/** @throws DiskError that names the holder */
function lock(directory: string, timeoutMs: number): DiskLock {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return nodeDisk.lockDirectory(directory);
    } catch (error) {
      const isHeld = error instanceof DiskError && error.code === 'ELOCKED';
      if (!isHeld || performance.now() >= deadlineMs) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LOCK_RETRY_MS);
    }
  }
}
