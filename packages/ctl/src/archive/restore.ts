/** archive restore: reads the flags that choose a time or revision in the archive and a destination. */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { replayArchive } from '@quorate/recovery';
import type { ReadSpan, Target } from '@quorate/server/internal';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { restoreFlags } from '../etcdutl/restore-flags.ts';
import { bumpOf, planSnapshotRestore, sourceOptionsOf } from '../etcdutl/snapshot-restore.ts';
import { terminal } from '../etcdutl/terminal.ts';
import { openArchive, reportingErrors, urlOf } from './open-archive.ts';
import { parseTime } from './parse-time.ts';

export function restoreArchive(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  const url = urlOf(invocation);
  const target = targetOf(flags);
  const output = flags.string('output');
  const bump = bumpOf(flags);
  if (output !== '') checkOutput(output, flags);
  // Wrong flags and a directory that is in use are reported before the download.
  const member = output === '' ? planSnapshotRestore(flags) : undefined;
  const destination = member?.target.dataDir ?? output;
  const hasPeers = member !== undefined && member.cluster.members.length > 1;
  return reportingErrors(async () => {
    const archive = await openArchive(url, flags, target);
    const into = member === undefined ? output : { ...sourceOptionsOf(new Flags(restoreFlags)), ...member };
    const restored = await replayArchive(archive, { target, bump, into, observer: terminal });
    if (hasPeers)
      stdout.write(
        `Restore every other member with ${flagsForPeers(restored.span, target, restored.bump)}\n`,
      );
    stdout.write(output === '' ? `Restored to ${destination}\n` : `Snapshot saved at ${output}\n`);
  });
}

function targetOf(flags: Flags): Target {
  if (flags.changed('time') && flags.changed('revision'))
    throw badArgs('pass --time or --revision, not both');
  if (flags.changed('time')) return { kind: 'time', wallMs: parseTime(flags.string('time'), Date.now()) };
  if (!flags.changed('revision')) return { kind: 'newest' };
  if (flags.int('revision') < 1) throw badArgs('--revision must be at least 1');
  return { kind: 'revision', revision: flags.int('revision') };
}

function checkOutput(output: string, flags: Flags): void {
  const unused = ['data-dir', 'wal-dir', 'name', 'initial-cluster'].find((name) => flags.changed(name));
  if (unused !== undefined) throw badArgs(`--output writes a snapshot file, so --${unused} does not apply`);
  if (existsSync(output)) throw new ExitError(ExitCode.Error, `${output} exists`);
  if (!existsSync(dirname(output))) throw new ExitError(ExitCode.Error, `${dirname(output)} does not exist`);
}

/** Flags that select the same state later and on another host, where "newest" and "10m ago" mean something else. */
function flagsForPeers(span: ReadSpan, target: Target, bump: number): string {
  const words = ['--span', span.id];
  if (target.kind === 'time') words.push('--time', new Date(target.wallMs).toISOString());
  if (target.kind === 'revision') words.push('--revision', String(target.revision));
  return [...words, '--bump-revision', bump].join(' ');
}
