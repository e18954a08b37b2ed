// What a leader knows about one follower, and the planner that decides what that follower gets next.
import { assert, emptyBytes, hex64 } from '@quorate/base';
import { type Entry, type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import { LagMeter } from './lag.ts';
import { entryBytes } from './limits.ts';
import type { Shared } from './shared.ts';

/** An unacknowledged append of the entries in (`after`, `through`]. */
interface Span {
  readonly after: number;
  readonly through: number;
  readonly bytes: number;
}

export class Feed {
  /** The follower durably holds the leader's log up to here. It never decreases. */
  acknowledged = 0;
  /** Whether the follower has confirmed that its log matches at `#cursor`. Until then, only one append is in flight at a time. */
  isStreaming = false;
  /** The index of the snapshot that the transport is sending. */
  snapshotIndex: number | undefined;
  /** The time of the last response. A new follower counts as just heard. */
  heardMs: number;
  /** The newest round of reads that the follower has confirmed. */
  round = 0;
  owesHeartbeat = false;
  readonly lag: LagMeter;
  readonly #shared: Shared;
  readonly #id: bigint;
  /** The follower's last index once it has received and accepted everything sent so far. It is at least `acknowledged`. */
  #cursor: number;
  #window: Span[] = [];
  #windowBytes = 0;
  #contact: 'untried' | 'responding' | 'interrupted' = 'untried';
  /** If the follower responds at or after this time and entries are still unacknowledged, a message was probably lost. */
  #overdueMs = 0;
  /** The index of the last empty append. */
  #checkedIndex: number | undefined;
  #nextSnapshotMs = 0;
  /** The commit index that the follower learns from the last append. */
  #announced = 0;
  #awaited = 0;

  constructor(shared: Shared, id: bigint) {
    this.#shared = shared;
    this.#id = id;
    this.#cursor = shared.log.last - 1;
    this.heardMs = shared.timeMs;
    this.lag = new LagMeter(shared);
  }

  heard(): void {
    this.heardMs = this.#shared.timeMs;
    this.#contact = 'responding';
  }

  /** Announces the commit of `index` without the usual delay, because a client of this follower is waiting for it. */
  expedite(index: number): void {
    this.#awaited = Math.max(this.#awaited, index);
  }

  onAcknowledgement(index: number): void {
    // An acknowledgement of index 0 is the response to a message from an earlier term.
    if (index === 0 || index > this.#shared.log.last) return;
    this.heard();
    if (index < this.acknowledged) return;
    if (index > this.acknowledged) this.#expectResponse();
    this.acknowledged = index;
    const endsSearch = !this.isStreaming && index > (this.#window[0]?.after ?? Infinity);
    if (index >= this.#cursor || endsSearch) {
      this.#restartAt(index);
      this.isStreaming = true;
    }
    while (this.#window[0] !== undefined && this.#window[0].through <= index)
      this.#windowBytes -= this.#window.shift()!.bytes;
  }

  onRejection({ index, rejectHint, logTerm }: RaftMessage): void {
    this.heard();
    const isOutstanding = index === this.#checkedIndex || this.#window.some(({ after }) => after === index);
    if (!isOutstanding || index <= this.acknowledged) return;
    const bound = Math.min(rejectHint, index - 1);
    this.#restartAt(this.#shared.log.lastAtMost(bound, logTerm || Infinity));
  }

  /** Stops replication. The follower gets only heartbeats until it responds. */
  interrupt(): void {
    this.#contact = 'interrupted';
    this.isStreaming = false;
    this.#overdueMs = 0;
  }

  onSnapshotEnd(outcome: 'delivered' | 'failed'): void {
    if (this.snapshotIndex === undefined) return;
    const { log, timeMs, options } = this.#shared;
    // After a delivery, try an append even if the log was compacted past `snapshotIndex`: the transport may have sent a newer
    // snapshot.
    this.#restartAt(outcome === 'delivered' ? Math.max(this.snapshotIndex, log.first - 1) : 0);
    this.#nextSnapshotMs = timeMs + options.heartbeatMs;
    this.interrupt();
  }

  #restartAt(index: number): void {
    this.#cursor = Math.max(index, this.acknowledged);
    this.#window = [];
    this.#windowBytes = 0;
    this.#checkedIndex = undefined;
    this.#overdueMs = 0;
    this.snapshotIndex = undefined;
    this.isStreaming = false;
  }

  #expectResponse(): void {
    this.#overdueMs = this.#shared.timeMs + this.#shared.options.heartbeatMs;
  }

  /**
   * @param context the context that a heartbeat must carry to confirm the waiting reads
   * @param announceAtMs when to send a new commit index on its own, if no entries have carried it by then
   */
  plan(context: Uint8Array, announceAtMs: number): void {
    if (this.snapshotIndex === undefined && this.#contact !== 'interrupted') this.#replicate(announceAtMs);
    this.#assertConsistent();
    this.lag.observe(this.acknowledged);
    if (!this.owesHeartbeat) return;
    this.owesHeartbeat = false;
    const commit = Math.min(this.#shared.log.committed, this.acknowledged);
    this.#shared.send(this.#id, Type.MsgHeartbeat, { commit, context });
  }

  #assertConsistent(): void {
    const { log, limits } = this.#shared;
    const count = this.#window.length;
    assert(this.acknowledged <= this.#cursor, 'the cursor is not before an acknowledged entry');
    assert(this.#cursor <= log.last, 'the cursor is inside the log');
    assert(this.#announced <= log.committed, 'only committed entries are announced');
    assert((count === 0) === (this.#windowBytes === 0), "the window's size counts its appends");
    if (count === 0) return;
    assert(count <= limits.windowAppends, 'the window has a limited number of appends');
    assert(count === 1 || this.#windowBytes <= limits.windowBytes, 'only a single append exceeds the window');
    assert(this.#window[0]!.through > this.acknowledged, 'an acknowledged append leaves the window');
    assert(this.#window[count - 1]!.through === this.#cursor, 'the window ends at the cursor');
    assert(this.snapshotIndex === undefined, 'no entries are sent during a snapshot');
  }

  #replicate(announceAtMs: number): void {
    if (this.#cursor < this.#shared.log.first - 1 || this.#fillWindow() === 'needs-snapshot') {
      this.#offerSnapshot();
      return;
    }
    // An empty append bypasses the window. The response reopens the window, whether it is an acknowledgement or a rejection.
    const isOverdue = this.acknowledged < this.#cursor && this.heardMs >= this.#overdueMs;
    if (isOverdue) this.#expectResponse();
    if (isOverdue || this.#needsCommit(announceAtMs)) {
      this.#checkedIndex = this.#cursor;
      this.#append([]);
    }
  }

  #fillWindow(): 'needs-snapshot' | undefined {
    const { log, limits, options, delivery } = this.#shared;
    while (this.#cursor < log.last && this.#window.length < (this.isStreaming ? limits.windowAppends : 1)) {
      const after = this.#cursor;
      const freeBytes = limits.windowBytes - this.#windowBytes;
      if (this.#window.length > 0 && entryBytes(log.entryAt(after + 1)!) > freeBytes) break;
      let batch = log.read(after, log.last, Math.min(limits.appendBytes, freeBytes));
      const withheld = options.firstWithheld?.(this.#id, this.acknowledged, batch);
      if (withheld !== undefined) batch = batch.filter(({ index }) => index < withheld);
      if (batch.length === 0)
        return this.acknowledged === after && delivery.applied > after ? 'needs-snapshot' : undefined;
      if (this.#window.length === 0) this.#expectResponse();
      this.#append(batch);
      const bytes = batch.reduce((sum, entry) => sum + entryBytes(entry), 0);
      this.#window.push({ after, through: this.#cursor, bytes });
      this.#windowBytes += bytes;
    }
    return undefined;
  }

  #needsCommit(announceAtMs: number): boolean {
    const { log, timeMs } = this.#shared;
    if (Math.min(log.committed, this.#cursor) <= this.#announced) return false;
    if (log.hasCommittedChange(this.#announced)) return true;
    return this.isStreaming && (timeMs >= announceAtMs || this.#awaited > this.#announced);
  }

  #append(entries: Entry[]): void {
    const { log } = this.#shared;
    const index = this.#cursor;
    assert(index >= log.first - 1, 'the term before an append is known');
    assert(entries.length === 0 || entries[0]!.index === index + 1, 'an append continues at the cursor');
    this.#shared.send(this.#id, Type.MsgApp, {
      index,
      logTerm: log.termAt(index)!,
      entries,
      commit: log.committed,
    });
    this.#cursor += entries.length;
    this.#announced = Math.min(log.committed, this.#cursor);
  }

  #offerSnapshot(): void {
    const { log, delivery, members, timeMs } = this.#shared;
    const isAlive = this.#contact === 'responding' && this.#shared.isRecent(this.heardMs);
    if (!isAlive || timeMs < this.#nextSnapshotMs) return;
    const index = delivery.applied;
    assert(index > this.acknowledged, 'a snapshot advances the follower');
    const metadata = { index, term: log.termAt(index)!, confState: members.toConfState() };
    this.#restartAt(index);
    this.snapshotIndex = index;
    this.#shared.send(this.#id, Type.MsgSnap, { snapshot: { data: emptyBytes, metadata } });
    this.#shared.report('info', 'a follower needs a snapshot', { follower: hex64(this.#id), index });
  }
}
