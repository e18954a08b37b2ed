// Groups the events under a prefix into the changes that a person would recognize and might want to undo.
import { type Bytes, sharedLength } from '../bytes.ts';
import type { KeyEvent } from './key-space.ts';

/**
 * Bounds memory, because an archive can hold days of revisions. Beyond MAX_CHANGES, only the KEPT_CHANGES largest are kept,
 * together with the first and the last.
 */
const [MAX_CHANGES, KEPT_CHANGES] = [200_000, 1000];
const LATEST_DELETES = 3;

/** One revision, or a series of revisions that only delete, as a script that deletes key by key produces. */
export interface PastChange {
  readonly firstRevision: number;
  readonly lastRevision: number;
  readonly created: number;
  readonly overwritten: number;
  readonly deleted: number;
  /** The longest prefix that all of its keys share. */
  readonly prefix: Bytes;
}

function merge(a: PastChange, b: PastChange): PastChange {
  return {
    firstRevision: a.firstRevision,
    lastRevision: b.lastRevision,
    created: a.created + b.created,
    overwritten: a.overwritten + b.overwritten,
    deleted: a.deleted + b.deleted,
    prefix: a.prefix.slice(0, sharedLength(a.prefix, b.prefix)),
  };
}

const onlyDeletes = (change: PastChange): boolean => change.created + change.overwritten === 0;
const lostValues = (change: PastChange): number => change.deleted + change.overwritten;

const changedKeys = (change: PastChange): number => lostValues(change) + change.created;
const isSingleDelete = (change: PastChange | undefined): boolean =>
  change?.deleted === 1 && onlyDeletes(change);

/** Whether two keys are in the same folder, or under the same top-level folder. */
export function areRelated(a: Bytes, b: Bytes): boolean {
  const shared = sharedLength(a, b);
  return /[^/]\//.test(a.slice(0, shared)) || !(a.includes('/', shared) || b.includes('/', shared));
}

/** The changes that deleted or overwrote the most keys, preferring recent ones. Newest first. */
export function largestChanges<Change extends PastChange>(
  changes: readonly Change[],
  count: number,
): Change[] {
  return changes
    .toSorted(
      (a, b) =>
        lostValues(b) - lostValues(a) || changedKeys(b) - changedKeys(a) || b.firstRevision - a.firstRevision,
    )
    .slice(0, count)
    .sort((a, b) => b.firstRevision - a.firstRevision);
}

export class PastChanges {
  #changes: PastChange[] = [];
  /** The newest revision, to which more events may belong. */
  #open: PastChange | undefined;
  /** Whether the last of `#changes` is a series of single deletes that `#open` may continue. A range delete is a change of its own. */
  #isSeries = false;
  #dropped = 0;
  /** The latest revisions before `#open` that deleted keys, newest first. */
  #deletes: PastChange[] = [];
  readonly #maxPauseMs: number;
  readonly #mayJoin: (a: Bytes, b: Bytes) => boolean;
  #lastWallMs: number | undefined;

  /**
   * @param maxPauseMs a longer pause ends a series of deletes, if the events have times
   * @param mayJoin whether the deletes of two keys can be neighbors in a series
   */
  constructor(maxPauseMs = Number.POSITIVE_INFINITY, mayJoin: (a: Bytes, b: Bytes) => boolean = () => true) {
    this.#maxPauseMs = maxPauseMs;
    this.#mayJoin = mayJoin;
  }

  /** Takes events in order. Leased keys come and go by design, so they are ignored. */
  add({ key, revision, kind, isLeased, wallMs }: KeyEvent): void {
    if (isLeased) return;
    const change: PastChange = {
      firstRevision: revision,
      lastRevision: revision,
      created: Number(kind === 'create'),
      overwritten: Number(kind === 'overwrite'),
      deleted: Number(kind === 'delete'),
      prefix: key,
    };
    if (this.#open?.lastRevision === revision) {
      this.#open = merge(this.#open, change);
      return;
    }
    this.#appendOpen(this.#changes);
    const pauseMs = wallMs === undefined ? 0 : wallMs - (this.#lastWallMs ?? wallMs);
    this.#isSeries =
      isSingleDelete(this.#open) && pauseMs <= this.#maxPauseMs && this.#mayJoin(this.#open!.prefix, key);
    this.#deletes = this.latestDeletes();
    this.#lastWallMs = wallMs;
    this.#open = change;
    if (this.#changes.length > MAX_CHANGES) this.#dropSmallChanges();
  }

  /** How many changes there were, including those that `all` no longer has. */
  get count(): number {
    return this.all().length + this.#dropped;
  }

  /** Oldest first. Of a very long history, only the first change, the largest and the most recent ones are kept. */
  all(): PastChange[] {
    const changes = [...this.#changes];
    this.#appendOpen(changes);
    return changes;
  }

  /** The changes that deleted or overwrote the most keys, preferring recent ones. Newest first. */
  largest(count: number): PastChange[] {
    return largestChanges(
      this.all().filter((change) => lostValues(change) > 0),
      count,
    );
  }

  /** The latest revisions that deleted keys, each by itself even if it is part of a series. Newest first. */
  latestDeletes(): PastChange[] {
    return this.#open?.deleted ? [this.#open, ...this.#deletes].slice(0, LATEST_DELETES) : this.#deletes;
  }

  #appendOpen(changes: PastChange[]): void {
    const open = this.#open;
    if (open === undefined) return;
    changes.push(this.#isSeries && isSingleDelete(open) ? merge(changes.pop() as PastChange, open) : open);
  }

  #dropSmallChanges(): void {
    const all = this.#changes;
    const largest = largestChanges(all.slice(1, -1), KEPT_CHANGES).reverse();
    this.#changes = [...all.slice(0, 1), ...largest, ...all.slice(-1)];
    this.#dropped += all.length - this.#changes.length;
  }
}
