// Groups the events under a prefix into the changes that a person would recognize and might want to undo.
import { type Bytes, sharedLength } from '../bytes.ts';
import type { KeyEvent } from './key-space.ts';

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

export class PastChanges {
  readonly #revisions: PastChange[] = [];

  /** Takes events in order. Leased keys come and go by design, so they are ignored. */
  add({ key, revision, kind, isLeased }: KeyEvent): void {
    if (isLeased) return;
    const change: PastChange = {
      firstRevision: revision,
      lastRevision: revision,
      created: Number(kind === 'create'),
      overwritten: Number(kind === 'overwrite'),
      deleted: Number(kind === 'delete'),
      prefix: key,
    };
    const last = this.#revisions.at(-1);
    if (last?.lastRevision === revision) this.#revisions[this.#revisions.length - 1] = merge(last, change);
    else this.#revisions.push(change);
  }

  /** Oldest first. */
  all(): PastChange[] {
    const changes: PastChange[] = [];
    let previous: PastChange | undefined;
    for (const change of this.#revisions) {
      // A range delete is a change of its own; only single deletes form a series.
      const continues = [previous, change].every((one) => one?.deleted === 1 && onlyDeletes(one));
      changes.push(continues ? merge(changes.pop() as PastChange, change) : change);
      previous = change;
    }
    return changes;
  }

  /** The changes that deleted or overwrote the most keys, preferring recent ones. Newest first. */
  largest(count: number): PastChange[] {
    return this.all()
      .filter((change) => lostValues(change) > 0)
      .sort((a, b) => lostValues(b) - lostValues(a) || b.firstRevision - a.firstRevision)
      .slice(0, count)
      .sort((a, b) => b.firstRevision - a.firstRevision);
  }
}
