/** archive restore: replays to a point, saves that state as a snapshot file, and hands the file to `snapshot restore`. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { makeScratchDirectory } from '@quorate/host';
import {
  describeChoices,
  describeMark,
  isRestorable,
  planRestore,
  type ReadSpan,
  type RestorePlan,
  type Target,
  timelinesOf,
} from '@quorate/server/internal';
import {
  bumpRevision,
  lineageMeta,
  parseLineage,
  planStoreFile,
  StoreView,
  v2Bucket,
} from '@quorate/storage';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { confStateOf, writeSnapshotFile } from '../etcdutl/export.ts';
import { logWarning } from '../etcdutl/log.ts';
import { restoreFlags } from '../etcdutl/restore-flags.ts';
import { bumpOf, planSnapshotRestore, snapshotRestore } from '../etcdutl/snapshot-restore.ts';
import { BUMP_STEP, defaultBump } from './bump.ts';
import { openArchive, reportingErrors, urlOf } from './open-archive.ts';
import { parseTime } from './parse-time.ts';
import { checkIsNotLate, flagsForPeers } from './peers.ts';
import { type Playback, replay, Workspace } from './workspace.ts';

export function restoreArchive(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  const url = urlOf(invocation);
  const target = targetOf(flags);
  const output = flags.string('output');
  const givenFlags = snapshotFlagsOf(flags, flags.text('bump-revision'));
  const givenBump = bumpOf(givenFlags);
  if (output !== '') checkOutput(output, flags);
  // Wrong flags and a directory that is in use are reported before the download.
  const member = output === '' ? planSnapshotRestore(givenFlags) : undefined;
  const destination = member?.target.dataDir ?? output;
  const hasPeers = member !== undefined && member.cluster.members.length > 1;
  return reportingErrors(async () => {
    const { reader, spans } = await openArchive(url, flags);
    const plan = planRestore(spans, target, Date.now());
    const workspace = new Workspace(scratchNear(destination));
    try {
      const playback = await workspace.open(reader, plan);
      await replay(playback, plan);
      if (target.kind === 'revision' && playback.mark.revision !== target.revision) {
        const last = describeMark(playback.mark);
        throw new ExitError(
          ExitCode.Error,
          `revision ${target.revision} is not in the archive; the nearest is ${last}`,
        );
      }
      if (hasPeers && target.kind !== 'revision') checkIsNotLate(playback, spans, member.cluster);
      describeChoice(playback, plan, target, spans);
      const bump =
        givenBump === 0 ? 0 : chooseBump(playback.mark.revision, reader.spans, { flags, hasPeers });
      const snapshotFlags = snapshotFlagsOf(flags, String(bump));
      const file = output || workspace.path('snapshot.db');
      await saveSnapshot(playback, workspace, file, output === '' ? 0 : bump);
      if (output === '') await snapshotRestore({ ...invocation, args: [file], flags: snapshotFlags });
      if (hasPeers)
        stdout.write(`Restore every other member with ${flagsForPeers(playback.span, target, bump)}\n`);
    } finally {
      await workspace.remove();
    }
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

/** The flags for `snapshot restore`. Turning either half of the bump off turns the other off too. */
function snapshotFlagsOf(flags: Flags, bump: string): Flags {
  const passed = flags.definitions.filter(
    ({ name }) => flags.changed(name) && restoreFlags.some((one) => one.name === name),
  );
  const bumps = flags.int('bump-revision') !== 0 && flags.bool('mark-compacted');
  const snapshotFlags = new Flags(restoreFlags);
  snapshotFlags.parse([
    ...(bumps ? [`--bump-revision=${bump}`, '--mark-compacted'] : []),
    ...passed.map(({ name }) => `--${name}=${flags.text(name)}`),
  ]);
  return snapshotFlags;
}

function checkOutput(output: string, flags: Flags): void {
  const unused = ['data-dir', 'wal-dir', 'name', 'initial-cluster'].find((name) => flags.changed(name));
  if (unused !== undefined) throw badArgs(`--output writes a snapshot file, so --${unused} does not apply`);
  if (existsSync(output)) throw new ExitError(ExitCode.Error, `${output} exists`);
  if (!existsSync(dirname(output))) throw new ExitError(ExitCode.Error, `${dirname(output)} does not exist`);
}

/** Beside the destination, which has room for a store, unless TMPDIR is set. */
function scratchNear(destination: string): string {
  const prefix = '.etcdutl-archive-';
  try {
    if (!process.env['TMPDIR']) return mkdtempSync(join(dirname(resolve(destination)), prefix));
  } catch {
    // The destination may be a mount point in a read-only directory.
  }
  return makeScratchDirectory(prefix, ['.']);
}

function describeChoice(
  { span, mark, isNextUndated }: Playback,
  { endsEarly }: RestorePlan,
  target: Target,
  spans: readonly ReadSpan[],
): void {
  const time = target.kind === 'time' ? new Date(target.wallMs).toISOString() : undefined;
  const asked = time === undefined || endsEarly ? '' : `, the state at ${time}`;
  stdout.write(`Restoring ${describeMark(mark)} from span ${span.id}${asked}\n`);
  if (endsEarly) {
    stdout.write(
      `Warning: the archive has not reached ${time}. It ends at the point above, so any later writes are missing.\n`,
    );
  } else if (time !== undefined && isNextUndated) {
    stdout.write(
      `Warning: the next entries were archived after a restart, without their times, so writes from before ${time} may be missing. Use --revision to include them.\n`,
    );
  }
  if (target.kind === 'revision') {
    stdout.write(
      `v2 keys, leases and users have no revision. They are restored as of that time, the first with revision ${mark.revision} in the archive. Pass --time for a later state.\n`,
    );
  }
  const others = timelinesOf(spans).filter((one) => isRestorable(one) && !one.spans.includes(span));
  if (target.kind === 'newest' && others.length > 0)
    stdout.write(
      `The archive also holds earlier histories:\n${describeChoices(others.map(({ newest }) => newest))}\n`,
    );
}

/** @param spans all of the archive, since clients may have been connected to any of its histories */
function chooseBump(
  revision: number,
  spans: readonly ReadSpan[],
  { flags, hasPeers }: { readonly flags: Flags; readonly hasPeers: boolean },
): number {
  const highest = spans
    .flatMap(({ end, bases, logs }) => [end, ...bases, ...logs])
    .reduce((most, mark) => Math.max(most, mark.revision), 0);
  if (!flags.changed('bump-revision')) {
    const bump = defaultBump(revision, highest);
    // The higher revisions may come from this very restore, if the other members have started already.
    if (bump > BUMP_STEP && hasPeers) {
      throw new ExitError(
        ExitCode.Error,
        `every member needs the same bump, and the archive shows revisions up to ${highest}. For a new restore, pass --bump-revision ${bump} on every host. If other members of this cluster are already restored, pass the value that they got, by default ${BUMP_STEP}`,
      );
    }
    if (bump > BUMP_STEP)
      stdout.write(`Using --bump-revision ${bump}, because the archive shows revisions up to ${highest}.\n`);
    return bump;
  }
  const bump = flags.int('bump-revision');
  if (revision + bump <= highest) {
    const exception = hasPeers ? ' on every host, unless the other members already run with this one' : '';
    logWarning(
      `the bumped revision is not above all that clients may have seen; pass a larger --bump-revision${exception}`,
      {
        'bumped-revision': revision + bump,
        'highest-archived-revision': highest,
      },
    );
  }
  return bump;
}

async function saveSnapshot(
  { state, span }: Playback,
  workspace: Workspace,
  path: string,
  bump: number,
): Promise<void> {
  await state.settle();
  if (bump > 0) bumpRevision(state.backend, state.revision + bump);
  const v2 = state.v2.save();
  await workspace.closeStore();
  const view = new StoreView(workspace.storeDirectory);
  try {
    const position = view.pin();
    const meta = [...confStateOf(view), ...lineageMeta(parseLineage(Buffer.from(span.history)))];
    writeSnapshotFile(path, planStoreFile(view, meta, v2Bucket(v2, position)));
  } finally {
    await view.close();
  }
  rmSync(workspace.storeDirectory, { recursive: true });
}
