/** Keys and their history from an archive, for undo. It replays forward, and loads a base again to go back. */
import type { KeyEvent, KeyHistory, KeyRange, Page } from '@quorate/admin';
import { UNBOUNDED } from '@quorate/admin';
import { RangeRequest } from '@quorate/proto';
import { describeMark, type Mark, planRestore, type Target, uploadedBases } from '@quorate/server/internal';
import { decodeKeyValue } from '@quorate/storage';
import { ExitCode, ExitError } from '../cli/exit.ts';
import { toBytes } from '../edits/grpc-key-space.ts';
import type { OpenArchive } from './open-archive.ts';
import { type LoadedState, type Playback, replay, type Workspace } from './workspace.ts';

export class ArchiveHistory implements KeyHistory {
  readonly #archive: OpenArchive;
  readonly #workspace: Workspace;
  readonly #live: KeyHistory;
  #playback: Playback | undefined;

  /** @param live has the newest state, and the events that are not archived yet */
  constructor(archive: OpenArchive, workspace: Workspace, live: KeyHistory) {
    this.#archive = archive;
    this.#workspace = workspace;
    this.#live = live;
  }

  /** The last entry at or before a time. */
  async markAt(wallMs: number): Promise<Mark> {
    return (await this.#open({ kind: 'time', wallMs })).mark;
  }

  async page(range: KeyRange, revision: number, limit: number): Promise<Page> {
    if (revision === 0) return this.#live.page(range, revision, limit);
    const { state, span } = await this.#seek(revision);
    const rangeEnd = Buffer.from(range.end === UNBOUNDED ? '\0' : range.end, 'latin1');
    const key = Buffer.from(range.start, 'latin1');
    const { kvs, more } = state.kv.range(RangeRequest.create({ key, rangeEnd, limit }));
    const keys = kvs.map((bytes) => {
      const { key, value, modRevision, lease } = decodeKeyValue(bytes);
      return { key: toBytes(key), value: toBytes(value), modRevision, isLeased: lease !== 0n };
    });
    return { keys, more, currentRevision: span.end.revision };
  }

  async events(
    range: KeyRange,
    first: number,
    last: number,
    report: (event: KeyEvent) => void,
  ): Promise<number> {
    const span =
      this.#playback?.span ?? planRestore(this.#archive.spans, { kind: 'newest' }, Date.now()).span;
    const oldest = uploadedBases(span)[0]?.revision ?? 0;
    const start = Math.max(first - 1, oldest);
    if (start > span.end.revision) return this.#live.events(range, first, last, report);
    const playback = await this.#seek(start);
    let reached = start;
    await replay(playback, { isReached: ({ revision }) => revision >= last, isBeyond: () => false }, () => {
      if (playback.state.revision === reached) return;
      reached = playback.state.revision;
      reportRevision(playback.state, range, report);
    });
    // Events after a hole would pass for the change that follows the archive's last one.
    const newer: KeyEvent[] = [];
    if ((await this.#live.events(range, reached + 1, last, (event) => newer.push(event))) === reached + 1) {
      for (const event of newer) report(event);
    }
    return start + 1;
  }

  async #seek(revision: number): Promise<Playback> {
    const playback =
      this.#playback?.mark.revision === revision
        ? this.#playback
        : await this.#open({ kind: 'revision', revision });
    if (playback.mark.revision === revision) return playback;
    const nearest = describeMark(playback.mark);
    throw new ExitError(
      ExitCode.Error,
      `revision ${revision} is not in the archive; the nearest is ${nearest}`,
    );
  }

  async #open(target: Target): Promise<Playback> {
    const plan = planRestore(this.#archive.spans, target, Date.now());
    this.#playback = await this.#workspace.open(this.#archive.reader, plan);
    await replay(this.#playback, plan);
    return this.#playback;
  }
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
    const key = toBytes(stored.key);
    if (key < range.start || (range.end !== UNBOUNDED && key >= range.end)) continue;
    const [holder] = tombstone
      ? kv.range(RangeRequest.create({ key: stored.key, revision: revision - 1 })).kvs
      : [value];
    const kind = tombstone ? 'delete' : stored.version === 1 ? 'create' : 'overwrite';
    report({ key, revision, kind, isLeased: holder !== undefined && decodeKeyValue(holder).lease !== 0n });
  }
}
