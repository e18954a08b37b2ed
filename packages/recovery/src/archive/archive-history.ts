/**
 * Reads past revisions of keys from an archive, for undo. To reach a revision, it loads an earlier base snapshot into a scratch store
 * and replays the log. A replay only moves forward, so reading an earlier revision loads a base again. The archive is never changed.
 */
import {
  type KeyEvent,
  type KeyHistory,
  type KeyRange,
  type Page,
  RECENT_REVISIONS,
  UNBOUNDED,
} from '@quorate/admin';
import { latin1Key } from '@quorate/base';
import { hasReason } from '@quorate/client';
import { RangeRequest } from '@quorate/proto';
import {
  ArchiveError,
  describeMark,
  type Mark,
  planRestore,
  type ReadSpan,
  type RestorePlan,
  restorableRanges,
  spansWithRevision,
  type Timeline,
  timelinesOf,
  uploadedBases,
} from '@quorate/server/internal';
import { decodeKeyValue } from '@quorate/storage';
import { RecoveryError } from '../recovery-error.ts';
import type { LoadedState, OpenArchive, Playback, Workspace } from './workspace.ts';

type Report = (event: KeyEvent) => void;

/** A base snapshot, and the log after it up to the first missing entry. */
interface Stretch {
  readonly span: ReadSpan;
  readonly first: Mark;
  readonly last: Mark;
}

/** Consecutive revisions that a search has read. */
export interface Searched {
  /** The first archive span that contains these revisions; undefined if only the running cluster has them. */
  readonly span: ReadSpan | undefined;
  readonly first: number;
  last: number;
}

export interface SearchListener {
  /** Called at the start and after every gap. @returns the callback for the events until the next gap */
  begin(searched: Searched): Report;
  /** Called for a stretch of the archive that cannot be read. */
  skip(reason: string): void;
}

export class ArchiveHistory implements KeyHistory {
  readonly #archive: OpenArchive;
  readonly #workspace: Workspace;
  readonly #live: KeyHistory;
  /** Whether --span has selected the spans. Otherwise the cluster's own history fills in what the archive lacks. */
  readonly #isSelected: boolean;
  #playback: Playback | undefined;

  /** @param live the running cluster, which has the newest state and the events that are not archived yet */
  constructor(
    archive: OpenArchive,
    workspace: Workspace,
    live: KeyHistory,
    options: { isSelected: boolean },
  ) {
    this.#archive = archive;
    this.#workspace = workspace;
    this.#live = live;
    this.#isSelected = options.isSelected;
  }

  /**
   * The last archived entry at or before a time, and whether the archive ends before that time. The revisions that follow, up to
   * `undatedUntil`, were archived after a restart, and may lie on either side of the time.
   */
  async markAt(
    wallMs: number,
  ): Promise<Mark & { readonly endsEarly: boolean; readonly undatedUntil: number }> {
    const plan = planRestore(this.#archive.spans, { kind: 'time', wallMs }, Date.now());
    const playback = await this.#open(plan);
    const found = { ...playback.mark, endsEarly: plan.endsEarly === true };
    if (!playback.isNextUndated) return { ...found, undatedUntil: found.revision };
    // Find the end of the undated entries. Of those that a restart replays, only the last is archived with a revision.
    await this.#workspace.replay(playback, {
      isReached: () => false,
      isBeyond: ({ revision }) => revision !== 0,
    });
    const lastIndex = playback.mark.index + 1;
    await this.#workspace.replay(playback, {
      isReached: ({ index }) => index >= lastIndex,
      isBeyond: () => false,
    });
    const undatedUntil = playback.mark.revision;
    // Rewind to the requested time. Seeking its revision later could be ambiguous, because revisions repeat after a restore.
    await this.#open(plan);
    return { ...found, undatedUntil };
  }

  /**
   * The span ID to pass as --span to select a revision, or undefined if none is needed. @param span any span of the same history
   */
  spanFor(revision: number, span = this.#playback?.span): string | undefined {
    const timelines = timelinesOf(this.#archive.spans).filter(
      (one) => spansWithRevision(one.spans, revision).length > 0,
    );
    const own = timelines.find(({ spans }) => span !== undefined && spans.includes(span));
    if (timelines.length < 2 && !this.#isSelected) return undefined;
    return spansWithRevision(own?.spans ?? [], revision).at(-1)?.id;
  }

  async page(range: KeyRange, revision: number, limit: number): Promise<Page> {
    if (revision === 0) return this.#live.page(range, revision, limit);
    if (!this.#isSelected && !this.#holds(revision)) {
      const page = await this.#live.page(range, revision, limit).catch((error: unknown) => {
        if (!hasReason(error, 'compacted')) throw error;
      });
      if (page !== undefined) return page;
    }
    const { state, span } = await this.#seek(revision);
    const rangeEnd = Buffer.from(range.end === UNBOUNDED ? '\0' : range.end, 'latin1');
    const key = Buffer.from(range.start, 'latin1');
    const { kvs, more } = state.kv.range(RangeRequest.create({ key, rangeEnd, limit }));
    const keys = kvs.map((bytes) => {
      const { key, value, modRevision, lease } = decodeKeyValue(bytes);
      return { key: latin1Key(key), value: latin1Key(value), modRevision, isLeased: lease !== 0n };
    });
    return { keys, more, currentRevision: span.end.revision };
  }

  /** Stops at a gap in the archive. The caller would otherwise mistake a later event for a key's next change. */
  async events(range: KeyRange, first: number, last: number, report: Report): Promise<number> {
    if (!this.#holds(first - 1)) return this.#live.events(range, first, last, report);
    const { span } = await this.#seek(first - 1);
    const timeline = timelinesOf(this.#archive.spans).find(({ spans }) => spans.includes(span)) as Timeline;
    let reached = first - 1;
    for (const stretch of stretchesOf(timeline)) {
      if (stretch.first.revision > reached) break;
      reached = await this.#read(stretch, reached, range, report);
    }
    if (this.#isCurrent(span)) {
      const newer: KeyEvent[] = [];
      if ((await this.#live.events(range, reached + 1, last, (event) => newer.push(event))) === reached + 1)
        newer.forEach(report);
    }
    return first;
  }

  /** Reports the events of every span, oldest first, and then those that only the cluster has. */
  async search(range: KeyRange, listener: SearchListener): Promise<void> {
    let current: { searched: Searched; report: Report } | undefined;
    const continueAt = (first: number, span?: ReadSpan): NonNullable<typeof current> => {
      if (current !== undefined && current.searched.last + 1 >= first) return current;
      const searched = { span, first, last: first - 1 };
      current = { searched, report: listener.begin(searched) };
      return current;
    };
    for (const timeline of timelinesOf(this.#archive.spans)) {
      current = undefined;
      for (const stretch of stretchesOf(timeline)) {
        const { searched, report } = continueAt(stretch.first.revision + 1, stretch.span);
        try {
          searched.last = await this.#read(stretch, searched.last, range, report);
        } catch (error) {
          if (!(error instanceof ArchiveError) || error.code === 'UNAVAILABLE') throw error;
          searched.last = Math.max(
            searched.last,
            this.#playback?.span === stretch.span ? this.#playback.mark.revision : 0,
          );
          listener.skip(error.message);
        }
      }
    }
    const newest = this.#archive.spans.at(-1);
    if (newest === undefined || !this.#isCurrent(newest)) return;
    const { currentRevision } = await this.#live.page(range, 0, 1);
    const newer: KeyEvent[] = [];
    const wanted = Math.max((current?.searched.last ?? 0) + 1, currentRevision - RECENT_REVISIONS);
    const first = await this.#live.events(range, wanted, currentRevision, (event) => newer.push(event));
    if (first > currentRevision) return;
    const { searched, report } = continueAt(first);
    newer.forEach(report);
    searched.last = currentRevision;
  }

  #holds(revision: number): boolean {
    return (
      this.#playback?.mark.revision === revision ||
      spansWithRevision(this.#archive.spans, revision).length > 0
    );
  }

  /**
   * Whether the span belongs to the newest `Timeline` (the spans of one history) of its cluster, which the running cluster may be
   * continuing.
   */
  #isCurrent(span: ReadSpan): boolean {
    const spans = this.#archive.reader.spans.filter(({ clusterId }) => clusterId === span.clusterId);
    return timelinesOf(spans).at(-1)?.spans.includes(span) === true;
  }

  /** Reports a stretch's events after the revision `after`. @returns the last revision that has now been reported */
  async #read(
    { span, first, last }: Stretch,
    after: number,
    range: KeyRange,
    report: Report,
  ): Promise<number> {
    if (last.revision !== 0 && last.revision <= after) return after;
    const bases = uploadedBases(span).filter((base) => base.index >= first.index && base.revision <= after);
    const open = this.#playback;
    const isThere = open?.span === span && open.mark.revision === after && open.mark.index >= first.index;
    const playback = isThere
      ? open
      : await this.#open({ span, bases: bases.reverse(), isReached: () => true, isBeyond: () => false });
    let reached = after;
    await this.#workspace.replay(
      playback,
      { isReached: ({ index }) => index >= last.index, isBeyond: () => false },
      (mark) => {
        if (playback.state.revision <= reached) return;
        reached = playback.state.revision;
        reportRevision(playback.state, range, (event) => report({ ...event, wallMs: mark.wallMs }));
      },
    );
    return reached;
  }

  async #seek(revision: number): Promise<Playback> {
    const playback =
      this.#playback?.mark.revision === revision ? this.#playback : await this.#open(this.#planFor(revision));
    if (playback.mark.revision === revision) return playback;
    const nearest = describeMark(playback.mark);
    throw new RecoveryError(`revision ${revision} is not in the archive; the nearest is ${nearest}`);
  }

  /**
   * Prefers the newest span of the history that holds the revision, because the current decryption key is most likely to decrypt
   * it.
   */
  #planFor(revision: number): RestorePlan {
    const target = { kind: 'revision', revision } as const;
    // Ignore the histories that no longer hold the revision. An undo is about the running cluster, so they must not make it
    // ambiguous.
    const holders = timelinesOf(this.#archive.spans).flatMap(({ spans }) =>
      spansWithRevision(spans, revision).length > 0 ? spans : [],
    );
    const spans = this.#archive.spans.filter((span) => holders.length === 0 || holders.includes(span));
    const plan = planRestore(spans, target, Date.now());
    const newest = spansWithRevision(this.#archive.spans, revision).at(-1) ?? plan.span;
    return newest === plan.span ? plan : planRestore([newest], target, Date.now());
  }

  async #open(plan: RestorePlan): Promise<Playback> {
    this.#playback = undefined;
    this.#playback = await this.#workspace.open(this.#archive.reader, plan);
    await this.#workspace.replay(this.#playback, plan);
    return this.#playback;
  }
}

function stretchesOf({ spans }: Timeline): Stretch[] {
  return spans
    .flatMap((span) => restorableRanges(span).map((range) => ({ span, ...range })))
    .sort((a, b) => a.first.index - b.first.index);
}

/** Reports the events of the newest revision, which no compaction has reached yet. */
function reportRevision(
  { backend, kv, revision }: LoadedState,
  range: KeyRange,
  report: (event: KeyEvent) => void,
): void {
  const all = Number.MAX_SAFE_INTEGER;
  for (const { tombstone, value } of backend.readRevisions(revision, 0, revision + 1, all, all)) {
    const stored = decodeKeyValue(value);
    const key = latin1Key(stored.key);
    if (key < range.start || (range.end !== UNBOUNDED && key >= range.end)) continue;
    const [holder] = tombstone
      ? kv.range(RangeRequest.create({ key: stored.key, revision: revision - 1 })).kvs
      : [value];
    const kind = tombstone ? 'delete' : stored.version === 1 ? 'create' : 'overwrite';
    report({ key, revision, kind, isLeased: holder !== undefined && decodeKeyValue(holder).lease !== 0n });
  }
}
