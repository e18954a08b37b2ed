/** Locks the data directory that the flags name. */

import { type HoldOptions, holdDirectory, type StoppedMember } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { terminal } from './terminal.ts';

/** Finds and locks the member that --data-dir names. @throws RecoveryError if it does not exist or is running */
export function holdMember(
  { flags }: Invocation,
  options: Pick<HoldOptions, 'acceptsGoEtcd'> = {},
): StoppedMember {
  const dataDir = flags.string('data-dir');
  if (dataDir === '') throw badArgs('--data-dir is required');
  return holdDirectory(dataDir, flags.string('wal-dir'), { ...holdOptionsOf(flags), ...options });
}

/** A command waits for the lock only if --timeout is given. */
export function holdOptionsOf(flags: Flags): HoldOptions {
  const lockTimeoutMs = flags.changed('timeout')
    ? flags.durationMs('timeout') || Number.POSITIVE_INFINITY
    : 0;
  return { observer: terminal, lockTimeoutMs };
}
