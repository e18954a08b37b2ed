// The clients' record of a durability run: which writes they sent, which were acknowledged, and at which revision.

/** One write of one client, identified by its value, which no other write has. */
export interface LedgerWrite {
  readonly keys: readonly string[];
  readonly value: string;
  isAcknowledged: boolean;
  /** As acknowledged, or as found by a verification; 0 while unknown. */
  revision: number;
}

/** All v3 writes of a run. Each key is written by one client only, one write at a time. */
export class Ledger {
  readonly writes: LedgerWrite[] = [];
  /** The highest revision in any response so far. */
  highestRevision = 0;
  /** The highest revisions at which a compaction was requested and acknowledged; 0 if none. */
  readonly compaction = { asked: 0, acknowledged: 0 };
  /** A defragmentation that began and did not end was interrupted by a kill. */
  readonly defragmentations = { begun: 0, ended: 0 };
  /** Last acknowledged v2 index and value by key. */
  readonly v2Acknowledged = new Map<string, { readonly value: string; readonly index: number }>();
  /** v2 writes sent after the last acknowledged one, by key. */
  readonly v2Unanswered = new Map<string, Set<string>>();

  /** Notes a write before it is sent. */
  begin(keys: readonly string[], value: string): LedgerWrite {
    const write: LedgerWrite = { keys, value, isAcknowledged: false, revision: 0 };
    this.writes.push(write);
    return write;
  }

  /** Notes an acknowledgement. */
  acknowledge(write: LedgerWrite, revision: number): void {
    write.isAcknowledged = true;
    write.revision = revision;
    this.highestRevision = Math.max(this.highestRevision, revision);
  }

  get acknowledged(): number {
    return this.writes.reduce((count, { isAcknowledged }) => count + (isAcknowledged ? 1 : 0), 0);
  }
}
