/** archive restore: replays to a point, saves that state as a snapshot file, and hands the file to `snapshot restore`. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { makeScratchDirectory } from '@quorate/base';
import { describeMark, planRestore, type ReadSpan, type Target } from '@quorate/server/internal';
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
import { openArchive, reportingErrors, urlOf } from './open-archive.ts';
import { parseTime } from './parse-time.ts';
import { type Playback, replay, Workspace } from './workspace.ts';

export function restoreArchive(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  const url = urlOf(invocation);
  const target = targetOf(flags);
  const output = flags.string('output');
  const snapshotFlags = snapshotFlagsOf(flags);
  const bump = bumpOf(snapshotFlags);
  if (output !== '') checkOutput(output, flags);
  // Wrong flags and a directory that is in use are reported before the download.
  const destination = output || planSnapshotRestore(snapshotFlags).target.dataDir;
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
      describeChoice(playback, target, reader.spans, bump);
      const file = output || workspace.path('snapshot.db');
      await saveSnapshot(playback, workspace, file, output === '' ? 0 : bump);
      if (output === '') await snapshotRestore({ ...invocation, args: [file], flags: snapshotFlags });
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
function snapshotFlagsOf(flags: Flags): Flags {
  const passed = flags.definitions.filter(
    ({ name }) => flags.changed(name) && restoreFlags.some((one) => one.name === name),
  );
  const bumps = flags.int('bump-revision') !== 0 && flags.bool('mark-compacted');
  const snapshotFlags = new Flags(restoreFlags);
  snapshotFlags.parse([
    ...(bumps ? [`--bump-revision=${flags.text('bump-revision')}`, '--mark-compacted'] : []),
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
  { span, mark }: Playback,
  target: Target,
  spans: readonly ReadSpan[],
  bump: number,
): void {
  const asked = target.kind === 'time' ? `, the state at ${new Date(target.wallMs).toISOString()}` : '';
  stdout.write(`Restoring ${describeMark(mark)} from span ${span.id}${asked}\n`);
  const highest = Math.max(...spans.map(({ end }) => end.revision));
  if (bump > 0 && mark.revision + bump <= highest) {
    logWarning(
      'the bumped revision is not above all that clients may have seen; pass a larger --bump-revision',
      {
        'bumped-revision': mark.revision + bump,
        'highest-archived-revision': highest,
      },
    );
  }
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
