/** Replays an archive to a time or revision, saves that state as a snapshot file, and restores a member from that file. */

import { rmSync } from '@quorate/host';
import {
  ancestorsOf,
  describeChoices,
  describeMark,
  isRestorable,
  logMarks,
  planRestore,
  type ReadSpan,
  type RestorePlan,
  type Target,
  timelinesOf,
} from '@quorate/server/internal';
import {
  bumpRevision,
  type EtcdSnapshotPlan,
  lineageMeta,
  parseLineage,
  planStoreFile,
  StoreView,
  v2Bucket,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { RecoveryError } from '../recovery-error.ts';
import type { RestoreOptions } from '../restore/restore-snapshot.ts';
import { restoreSnapshot } from '../restore/restore-snapshot.ts';
import { findRestoreTarget } from '../restore/restore-target.ts';
import { confStateOf, writeSnapshotFile } from '../store/export-snapshot.ts';
import { BUMP_STEP, defaultBump } from './bump.ts';
import { checkIsNotLate } from './peers.ts';
import type { OpenArchive } from './workspace.ts';
import { type Playback, scratchNear, Workspace } from './workspace.ts';

export interface ReplayOptions {
  readonly target: Target;
  /** What to add to the revision. Undefined chooses it from the revisions in the archive. */
  readonly bump: number | undefined;
  /** The path of a snapshot file, or the member to restore. */
  readonly into: string | Omit<RestoreOptions, 'bump'>;
  readonly observer: Observer;
}

/** @returns the span and bump to use for the cluster's other members @throws RecoveryError, ArchiveError (rejects) */
export async function replayArchive(
  { reader, spans }: OpenArchive,
  options: ReplayOptions,
): Promise<{ span: ReadSpan; bump: number }> {
  const { target, into, observer } = options;
  const isFile = typeof into === 'string';
  const hasPeers = !isFile && into.cluster.members.length > 1;
  const plan = planRestore(spans, target, Date.now());
  const workspace = new Workspace(scratchNear(isFile ? into : into.target.dataDir), observer);
  try {
    const playback = await workspace.open(reader, plan);
    await workspace.replay(playback, plan);
    if (target.kind === 'revision' && playback.mark.revision !== target.revision) {
      const last = describeMark(playback.mark);
      throw new RecoveryError(`revision ${target.revision} is not in the archive; the nearest is ${last}`);
    }
    if (hasPeers && target.kind !== 'revision') checkIsNotLate(playback, spans, into.cluster);
    describeChoice(playback, plan, options, spans);
    const bump = chooseBump(playback.mark.revision, reader.spans, { ...options, hasPeers });
    const lineage = lineageOfSpan(playback.span, reader.spans);
    if (isFile) {
      await saveSnapshot(playback, workspace, { bump, lineage }, (snapshot) =>
        writeSnapshotFile(into, snapshot, observer),
      );
    } else {
      const file = workspace.path('snapshot.db');
      await saveSnapshot(playback, workspace, { bump: 0, lineage }, (snapshot) =>
        workspace.write(file, 'Exporting', snapshot.chunks(), snapshot.totalBytes),
      );
      // The directories are checked again, because the replay may have taken hours.
      const target = findRestoreTarget(into.target.dataDir, into.target.walDir);
      await restoreSnapshot(file, { ...into, target, bump });
    }
    return { span: playback.span, bump };
  } finally {
    await workspace.remove();
  }
}

function describeChoice(
  { span, mark, isNextUndated }: Playback,
  { endsEarly }: RestorePlan,
  { target, observer }: ReplayOptions,
  spans: readonly ReadSpan[],
): void {
  const time = target.kind === 'time' ? new Date(target.wallMs).toISOString() : undefined;
  const asked = time === undefined || endsEarly ? '' : `, the state at ${time}`;
  observer.report(`Restoring ${describeMark(mark)} from span ${span.id}${asked}`);
  if (endsEarly) {
    observer.report(
      `Warning: the archive has not reached ${time}. It ends at the point above, so any later writes are missing.`,
    );
  } else if (time !== undefined && isNextUndated) {
    observer.report(
      `Warning: the next entries were archived after a restart, without their times, so writes from before ${time} may be missing. Use --revision to include them.`,
    );
  }
  if (target.kind === 'revision') {
    observer.report(
      `v2 keys, leases and users have no revision. They are restored as of that time, the first with revision ${mark.revision} in the archive. Pass --time for a later state.`,
    );
  }
  const others = timelinesOf(spans).filter((one) => isRestorable(one) && !one.spans.includes(span));
  if (target.kind === 'newest' && others.length > 0)
    observer.report(
      `The archive also holds earlier histories:\n${describeChoices(others.map(({ newest }) => newest))}`,
    );
}

/** @param spans all spans of the archive, because clients may have been connected to any of its histories */
function chooseBump(
  revision: number,
  spans: readonly ReadSpan[],
  { bump: given, observer, hasPeers }: ReplayOptions & { readonly hasPeers: boolean },
): number {
  if (given === 0) return 0;
  const highest = spans
    .flatMap((span) => [span.end, ...span.bases, ...logMarks(span)])
    .reduce((most, mark) => Math.max(most, mark.revision), 0);
  if (given === undefined) {
    const bump = defaultBump(revision, highest);
    // Refuse to choose a larger bump for one of several members. If the others have already been restored and started, the higher
    // revisions may be theirs, and this member would get a different bump.
    if (bump > BUMP_STEP && hasPeers) {
      throw new RecoveryError(
        `every member needs the same bump, and the archive shows revisions up to ${highest}. For a new restore, pass --bump-revision ${bump} on every host. If other members of this cluster are already restored, pass the value that they got, by default ${BUMP_STEP}`,
      );
    }
    if (bump > BUMP_STEP)
      observer.report(`Using --bump-revision ${bump}, because the archive shows revisions up to ${highest}.`);
    return bump;
  }
  if (revision + given <= highest) {
    const exception = hasPeers ? ' on every host, unless the other members already run with this one' : '';
    observer.warn(
      `the bumped revision is not above all that clients may have seen; pass a larger --bump-revision${exception}`,
      {
        'bumped-revision': revision + given,
        'highest-archived-revision': highest,
      },
    );
  }
  return given;
}

/** The span's history and its ancestors. Empty if it has no history ID, because the first ID must name the source. */
function lineageOfSpan(span: ReadSpan, all: readonly ReadSpan[]): string[] {
  const lineage = parseLineage(Buffer.from([span.history, ...ancestorsOf([span], all)].join()));
  return lineage[0] === span.history ? lineage : [];
}

async function saveSnapshot(
  { state }: Playback,
  workspace: Workspace,
  { bump, lineage }: { readonly bump: number; readonly lineage: readonly string[] },
  write: (snapshot: EtcdSnapshotPlan) => void | Promise<void>,
): Promise<void> {
  await state.settle();
  if (bump > 0) bumpRevision(state.backend, state.revision + bump);
  state.v2.skipIndexes(bump);
  const v2 = state.v2.save();
  await workspace.closeStore();
  const view = new StoreView(workspace.storeDirectory);
  try {
    const position = view.pin();
    const meta = [...confStateOf(view), ...lineageMeta(lineage)];
    await write(planStoreFile(view, meta, v2Bucket(v2, position, bump)));
  } finally {
    await view.close();
  }
  rmSync(workspace.storeDirectory, { recursive: true });
}
