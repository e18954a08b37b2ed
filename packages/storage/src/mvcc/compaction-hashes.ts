// The hashes of recent compactions. Each covers the store up to the compact revision, just before the compaction took
// effect. Members that ran the same compactions have equal hashes, whatever their current revisions.
import { maxCompactionHashes } from './limits.ts';
import type { RevisionHash } from './types.ts';

export class CompactionHashes {
  /** By compact revision, the oldest first. */
  private readonly hashes = new Map<number, Promise<RevisionHash>>();

  /** Stores a pending hash. It is removed if it fails because the store was closed. */
  keep(revision: number, hash: Promise<RevisionHash>): void {
    this.hashes.set(revision, hash);
    hash.catch(() => this.hashes.delete(revision));
    for (const oldest of this.hashes.keys()) {
      if (this.hashes.size <= maxCompactionHashes) return;
      this.hashes.delete(oldest);
    }
  }

  find(revision: number): Promise<RevisionHash> | undefined {
    return this.hashes.get(revision);
  }

  /** Compact revisions with a hash, the newest first. */
  revisions(): number[] {
    return [...this.hashes.keys()].reverse();
  }
}
