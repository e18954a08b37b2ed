// Takes snapshots of the v2 store and the membership, so that the log can be compacted. The key-value store is not included:
// the backend commits the snapshot's index, or a later one, before the snapshot is recorded.
import { assert, type Clock, coverageMark } from '@quorate/base';
import type { ConfState, Consensus, Snapshot } from '@quorate/raft';
import type { Backend, MvccStore, Snapshotter, Wal, WalSnapshotRecord } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import {
  CATCH_UP_BYTES,
  ENTRY_OVERHEAD_BYTES,
  LOG_HOLD_BYTES,
  LOG_HOLD_MS,
  MAX_SNAPSHOT_LOG_BYTES,
  SNAPSHOT_LOG_BYTES,
  SNAPSHOT_LOG_FACTOR,
  SNAPSHOT_MIN_INTERVAL_MS,
  SNAPSHOT_NODES_PER_SLICE,
  TRIM_SHARE,
} from '../limits.ts';

export interface SnapshotKeeperOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly v2: V2Store;
  readonly backend: Backend;
  readonly kv: MvccStore;
  readonly node: Consensus;
  readonly wal: Wal;
  readonly snapshotter: Snapshotter;
  /** Records a durable snapshot file in the WAL, so that a restart begins with it. False if the log has stopped. */
  readonly record: (mark: WalSnapshotRecord) => Promise<boolean>;
  readonly settings: ServerConfig;
  readonly snapshotIndex: number;
  readonly confState: ConfState;
  readonly onSaved: (durationMs: number) => void;
  readonly onError: (error: unknown) => void;
}

export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions;
  #confState: ConfState;
  #snapshotIndex: number;
  /** Payload of the entries applied since the last snapshot. */
  #bytesSince = 0;
  /** Size of the last snapshot. */
  #lastBytes = 0;
  #lastBegunMs = Number.NEGATIVE_INFINITY;
  /** Followers that were sent a snapshot, and each one's deadline for resuming replication. */
  readonly #resuming = new Map<bigint, number>();
  /** Memory of the entries applied since the log was compacted. */
  #bytesSinceCompaction = 0;
  /** The applied index and `#bytesSinceCompaction` when the log was last considered for trimming. */
  #lastTrim = { index: 0, bytes: 0 };
  #running: Promise<void> | undefined;
  #savingReceived: Promise<void> | undefined;
  #stopped = false;

  constructor(options: SnapshotKeeperOptions) {
    this.#options = options;
    this.#confState = options.confState;
    this.#snapshotIndex = options.snapshotIndex;
  }

  /** The configuration as of the entry applied last. */
  get confState(): ConfState {
    return this.#confState;
  }

  /** Whether the log grows faster than snapshots compact it. Apply then waits for the current snapshot. */
  get isBehind(): boolean {
    return this.#running !== undefined && this.#bytesSince > MAX_SNAPSHOT_LOG_BYTES;
  }

  noteConfState(state: ConfState): void {
    this.#confState = state;
  }

  noteEntry(bytes: number): void {
    this.#bytesSince += bytes;
    this.#bytesSinceCompaction += bytes + ENTRY_OVERHEAD_BYTES;
  }

  /** A snapshot was sent to a follower. */
  snapshotSent(id: bigint): void {
    this.#resuming.set(id, this.#options.clock.nowMs() + LOG_HOLD_MS);
  }

  /** Writes the file of a snapshot from the leader. Its store is already on disk, and takes effect at the next start. */
  saveReceived(snapshot: Snapshot, appliedIndex: number, done: (error: unknown) => void): void {
    const { logger, snapshotter } = this.#options;
    const { index, term } = snapshot.metadata;
    logger.info('applying snapshot', {
      'current-applied-index': appliedIndex,
      'incoming-leader-snapshot-index': index,
      'incoming-leader-snapshot-term': term,
    });
    this.#savingReceived = new Promise((resolve) => {
      snapshotter.savePartsAsync([snapshot.data], snapshot.metadata, (error) => {
        resolve();
        done(error);
      });
    });
  }

  /** Takes a snapshot if one is due. `index` and `term` are those of the current state. */
  maybeTake(index: number, term: number): void {
    if (this.#running !== undefined || this.#stopped) return;
    this.#maybeTrim(index);
    const entries = index - this.#snapshotIndex;
    const dueBytes = Math.max(SNAPSHOT_LOG_BYTES, this.#lastBytes * SNAPSHOT_LOG_FACTOR);
    const isLarge = this.#bytesSince >= Math.min(dueBytes, MAX_SNAPSHOT_LOG_BYTES);
    if (entries <= this.#options.settings.snapshotCount && !isLarge) return;
    // Under heavy load the count alone would trigger many snapshots a second.
    if (!isLarge && this.#options.clock.nowMs() - this.#lastBegunMs < SNAPSHOT_MIN_INTERVAL_MS) return;
    this.#begin(index, term);
  }

  /** Starts a snapshot of the current state, which is at `index`. Only one runs at a time. */
  #begin(index: number, term: number): void {
    assert(this.#running === undefined, 'one snapshot is taken at a time');
    this.#bytesSince = 0;
    this.#lastBegunMs = this.#options.clock.nowMs();
    this.#running = this.#take(index, term, this.#confState)
      .catch((error: unknown) => {
        if (!this.#stopped) this.#options.onError(error);
      })
      .finally(() => {
        this.#running = undefined;
      });
  }

  /** Takes a snapshot unless one is running or the last one is at `index`, and waits for it. */
  takeIfChanged(index: number, term: number): Promise<void> {
    if (this.#running === undefined && index > this.#snapshotIndex) this.#begin(index, term);
    return this.finish();
  }

  /** The index of the newest recorded snapshot. */
  get index(): number {
    return this.#snapshotIndex;
  }

  /** Takes a snapshot even if the last one is at `index`. @returns false if one is running */
  takeNow(index: number, term: number): boolean {
    if (this.#running !== undefined || this.#savingReceived !== undefined || this.#stopped) return false;
    this.#begin(index, term);
    return true;
  }

  /** Deletes the WAL segments that are kept only because of --max-wals, unless that is 0, which keeps all. */
  shrinkWal(): void {
    const { wal, settings, logger } = this.#options;
    if (settings.maxWals <= 0 || this.#stopped) return;
    try {
      wal.releaseTo(this.#snapshotIndex);
      const segments = wal.purge(1);
      if (segments.length > 0) logger.info('purging old WAL segments to free disk space', { segments });
    } catch (error) {
      this.#options.onError(error);
    }
  }

  /** Waits for the snapshot under way. */
  async finish(): Promise<void> {
    await this.#running;
  }

  /** Takes no more snapshots; one under way ends without being recorded. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    await this.#savingReceived;
  }

  async #take(index: number, term: number, confState: ConfState): Promise<void> {
    const { clock, logger, v2, backend, kv, snapshotter } = this.#options;
    const startedMs = clock.nowMs();
    logger.info('a Raft snapshot is due', {
      'local-member-applied-index': index,
      'local-member-snapshot-index': this.#snapshotIndex,
      'local-member-snapshot-count': this.#options.settings.snapshotCount,
    });
    // Starts in the turn in which `index` was applied, so it captures the tree at that index, regardless of later writes.
    const job = v2.beginSave();
    while (!job.step(SNAPSHOT_NODES_PER_SLICE)) {
      coverageMark('a snapshot of the v2 tree continues in a later turn');
      await nextTurn(clock);
      if (this.#stopped) return job.cancel();
    }
    assert(kv.consistentIndex >= index, 'the store has applied what the snapshot covers');
    await backend.forceCommit();
    if (this.#stopped) return;
    await new Promise<void>((resolve, reject) => {
      snapshotter.savePartsAsync(job.chunks, { confState, index, term }, (error) =>
        error === undefined ? resolve() : reject(error),
      );
    });
    if (this.#stopped) return;
    if (!(await this.#options.record({ index, term, confState })) || this.#stopped) return;
    this.#releaseLog(index, job.sizeBytes);
    const durationMs = clock.nowMs() - startedMs;
    logger.info('saved snapshot', { 'snapshot-index': index });
    this.#options.onSaved(durationMs);
  }

  /** Frees the entries and files that a recorded snapshot has made obsolete. */
  #releaseLog(index: number, sizeBytes: number): void {
    const { wal, snapshotter } = this.#options;
    this.#snapshotIndex = index;
    this.#lastBytes = sizeBytes;
    wal.releaseTo(index);
    if (!this.#isLogHeld()) this.#compactLog(index);
    wal.purge(this.#options.settings.maxWals);
    snapshotter.purge(this.#options.settings.maxSnapshots);
  }

  /**
   * A follower that receives a snapshot continues with the entries after it. If they were compacted before it had restarted, it
   * would need another snapshot, and under steady writes it would never catch up. WAL files can still be purged, because
   * followers are served from memory.
   */
  #isLogHeld(): boolean {
    const nowMs = this.#options.clock.nowMs();
    const followers = this.#options.node.replication();
    for (const [id, untilMs] of this.#resuming) {
      const follower = followers.find((one) => one.id === id);
      if (nowMs >= untilMs || follower === undefined || follower.isStreaming) this.#resuming.delete(id);
    }
    if (this.#bytesSinceCompaction > LOG_HOLD_BYTES) return false;
    return this.#resuming.size > 0 || followers.some(({ awaitsSnapshot }) => awaitsSnapshot);
  }

  /** Between snapshots, frees the entries before the catch-up window. A leader keeps those that any member still lacks. */
  #maybeTrim(index: number): void {
    const { node, settings } = this.#options;
    const last = this.#lastTrim;
    const bytes = this.#bytesSinceCompaction;
    if (
      index - last.index <= settings.snapshotCatchupEntries * TRIM_SHARE &&
      bytes - last.bytes < CATCH_UP_BYTES * TRIM_SHARE
    )
      return;
    this.#lastTrim = { index, bytes };
    const held = node.replication().map(({ acknowledged }) => acknowledged);
    node.discardThrough(Math.min(last.index, this.#compactIndex(index), ...held));
  }

  #compactLog(index: number): void {
    const { node, logger } = this.#options;
    this.#bytesSinceCompaction = 0;
    this.#lastTrim.bytes = 0;
    const compactIndex = this.#compactIndex(index);
    if (compactIndex < node.log.first) return;
    node.discardThrough(compactIndex);
    logger.info('compacted Raft logs', { 'compact-index': compactIndex });
  }

  /** Keeps some entries for slightly lagging followers: as many as configured, within `CATCH_UP_BYTES`. */
  #compactIndex(index: number): number {
    const { node, settings } = this.#options;
    const oldest = Math.max(index - settings.snapshotCatchupEntries, node.log.first - 1);
    let bytes = 0;
    let keepFrom = index;
    while (keepFrom > oldest) {
      bytes += node.log.entryAt(keepFrom)!.data.length;
      if (bytes > CATCH_UP_BYTES) break;
      keepFrom--;
    }
    return keepFrom;
  }
}

function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve));
}
