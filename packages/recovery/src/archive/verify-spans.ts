/** Replays each span of an archive from one base snapshot to the next, and compares the replayed state with that next base. */

import { makeScratchDirectory } from '@quorate/host';
import {
  ArchiveError,
  type ArchiveReader,
  describeMark,
  logMarks,
  planRestore,
  type ReadSpan,
  uploadedBases,
} from '@quorate/server/internal';
import type { Observer } from '../observer.ts';
import type { OpenArchive } from './workspace.ts';
import { type Playback, Workspace } from './workspace.ts';

/** @returns the problems that it found */
export async function verifySpans({ reader, spans }: OpenArchive, observer: Observer): Promise<string[]> {
  if (reader.unknown.length > 0) {
    observer.warn('ignoring unknown objects', {
      count: reader.unknownCount ?? reader.unknown.length,
      first: reader.unknown.slice(0, 5),
    });
  }
  const problems: string[] = [];
  const attempt = (work: () => Promise<unknown>): Promise<unknown> =>
    work().catch((error: unknown) => {
      if (!(error instanceof ArchiveError) || error.code === 'UNAVAILABLE') throw error;
      problems.push(error.message);
    });
  const workspace = new Workspace(makeScratchDirectory('etcdutl-archive-', ['.']), observer);
  try {
    for (const span of spans) await verifySpan(reader, span, workspace, attempt);
  } finally {
    await workspace.remove();
  }
  // Check that the newest span has a base, because a restore fails otherwise. An earlier span without a base is only a gap.
  await attempt(async () => planRestore(spans.slice(-1), { kind: 'newest' }, Date.now()));
  return [...new Set(problems)];
}

async function verifySpan(
  reader: ArchiveReader,
  span: ReadSpan,
  workspace: Workspace,
  attempt: (work: () => Promise<unknown>) => Promise<unknown>,
): Promise<void> {
  const bases = uploadedBases(span);
  // Replay only as far as the span's head file and log objects reach. A base can be uploaded before the log reaches its index, so
  // later entries do not count as missing.
  const loggedIndex =
    span.head instanceof ArchiveError
      ? span.end.index
      : logMarks(span).reduce((last, { index }) => Math.max(last, index), span.head.point.index);
  let replayed: { readonly index: number; readonly summary: string } | undefined;
  for (const [at, base] of bases.entries()) {
    await attempt(async () => {
      const playback = await workspace.open(reader, { span, bases: [base] });
      if (replayed?.index === base.index) {
        const summary = await summarize(playback);
        if (summary !== replayed.summary) {
          throw new ArchiveError(
            'DAMAGED',
            `base ${base.stem} has ${summary}, but the log leads to ${replayed.summary}`,
          );
        }
      }
      const next = bases[at + 1];
      const lastIndex = Math.min(next?.index ?? loggedIndex, loggedIndex);
      await workspace.replay(playback, {
        isReached: ({ index }) => index >= lastIndex,
        isBeyond: () => false,
      });
      if (next !== undefined) replayed = { index: playback.mark.index, summary: await summarize(playback) };
      workspace.observer.report(
        `Span ${span.id}: verified from ${describeMark(base)} to ${describeMark(playback.mark)}`,
      );
    });
  }
}

async function summarize({ state }: Playback): Promise<string> {
  await state.settle();
  return `revision ${state.revision} and HashKV ${(await state.kv.hashByRevision(0)).hash}`;
}
