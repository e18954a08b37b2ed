/** A member that is not running: its store, held so that nobody starts it meanwhile. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DiskError, type DiskLock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { LOCK_RETRY_MS } from './limits.ts';
import { keepOwnership } from './ownership.ts';

export interface StoppedMember {
  /** The directory of its store. */
  readonly storeDirectory: string;
  /** Where its log is. */
  readonly walDirectory: string;
  /** Lets this process open the WAL, which takes the lock itself. The store stays held. */
  releaseWal(): void;
  release(): void;
}

interface HoldOptions {
  /** Also hold a directory that has Go etcd's database in place of a store. */
  readonly acceptsGoEtcd?: boolean;
  /** Also hold a member that has lost its store. */
  readonly acceptsNoStore?: boolean;
}

/** Finds and holds the member that --data-dir names. @throws ExitError when there is none or it runs */
export function holdMember({ flags }: Invocation, options: HoldOptions = {}): StoppedMember {
  const dataDir = flags.string('data-dir');
  if (dataDir === '') throw badArgs('--data-dir is required');
  return holdDirectory(dataDir, flags.string('wal-dir'), flags, options);
}

/** @param givenWalDir empty for the default @throws ExitError */
export function holdDirectory(
  dataDir: string,
  givenWalDir: string,
  flags: Flags,
  { acceptsGoEtcd = false, acceptsNoStore = false }: HoldOptions = {},
): StoppedMember {
  const snapDir = join(dataDir, 'member', 'snap');
  const storeDirectory = join(snapDir, 'db.lmdb');
  const hasGoDatabase = existsSync(join(snapDir, 'db'));
  if (!existsSync(storeDirectory) && !(acceptsGoEtcd && hasGoDatabase)) {
    if (
      existsSync(snapDir) &&
      readdirSync(snapDir).some((name) => /^db\.lmdb\.(defrag|replaced)$/.test(name))
    ) {
      throw new ExitError(
        ExitCode.Error,
        `a defragmentation or replacement of ${storeDirectory} is unfinished: start the member once to finish it`,
      );
    }
    if (!acceptsNoStore || hasGoDatabase || !existsSync(snapDir))
      throw new ExitError(
        ExitCode.Error,
        hasGoDatabase
          ? `${join(snapDir, 'db')} is a Go etcd database: use its own tools, or start a member on it to import it`
          : `${dataDir} is not the data directory of a member: ${storeDirectory} is missing`,
      );
  }
  const walDir = givenWalDir || join(dataDir, 'member', 'wal');
  if (!existsSync(walDir)) {
    throw new ExitError(ExitCode.Error, `no WAL found in ${walDir}: set --wal-dir`);
  }
  const handOver = keepOwnership(dataDir, walDir);
  // Both, since --wal-dir may name another directory than the one that a running member uses.
  const held = [lock(walDir, flags)];
  const release = (): void => {
    for (const one of held) one.release();
    handOver();
  };
  try {
    held.push(lock(snapDir, flags));
  } catch (error) {
    release();
    throw error;
  }
  return { storeDirectory, walDirectory: walDir, releaseWal: () => held[0]?.release(), release };
}

/** Waits for the lock only if --timeout is given. @throws DiskError that names the holder */
function lock(directory: string, flags: Flags): DiskLock {
  const timeoutMs = flags.changed('timeout') ? flags.durationMs('timeout') || Number.POSITIVE_INFINITY : 0;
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
