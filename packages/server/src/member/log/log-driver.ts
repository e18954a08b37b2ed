// Processes Raft's `Ready`s. Entries and hard state are synced to the WAL before a follower sends its responses, and an entry
// is synced before it is applied. A leader sends its messages in parallel with its own write (Raft thesis, 10.2.1).
import { assert, type Clock, coverageMark } from '@quorate/base';
import {
  type Entry,
  EntryType,
  type HardState,
  type MemoryStorage,
  NO_NODE,
  type RawNode,
  type ReadState,
  type Ready,
  Role,
  type Snapshot,
  type SoftState,
} from '@quorate/raft';
import type { Wal, WalSnapshotRecord } from '@quorate/storage';
import type { PeerTransport } from '../../contracts/transport.ts';
import { COMMIT_SAVE_DELAY_MS } from '../limits.ts';
import { CommitNotifier } from './commit-notifier.ts';
import { SyncPolicy } from './sync-policy.ts';

export interface LogDriverHooks {
  /** Leader or role changed. */
  softState(state: SoftState): void;
  /** Read indices were confirmed. */
  readStates(states: readonly ReadState[]): void;
  /** Entries were committed; called in log order. */
  committed(entries: readonly Entry[]): void;
  /** Persists a snapshot from the leader. @throws FatalError */
  snapshot(snapshot: Snapshot): void;
  /** The snapshot is recorded in the WAL and the driver has stopped: the member must restart from it. */
  replaced(): void;
  /** A sync has ended, all entries up to `lastIndex` are in the log. */
  synced(durationMs: number, lastIndex: number): void;
  /** An asynchronous sync has finished, so the queued requests can be proposed. */
  resumed(): void;
  /** The log cannot be written: nothing may be acknowledged any more. */
  failed(error: unknown): void;
}

export interface LogDriverOptions {
  readonly node: RawNode;
  readonly storage: MemoryStorage;
  readonly wal: Wal;
  readonly clock: Clock;
  readonly transport: PeerTransport | undefined;
  readonly hooks: LogDriverHooks;
  /** An inline sync continues asynchronously after this time. Default: never. */
  readonly inlineLimitMs?: number | undefined;
}

export class LogDriver {
  readonly node: RawNode;
  readonly storage: MemoryStorage;
  readonly #wal: Wal;
  readonly #clock: Clock;
  readonly #transport: PeerTransport | undefined;
  readonly #hooks: LogDriverHooks;
  readonly #inlineLimitMs: number;
  readonly #policy = new SyncPolicy();
  readonly #commitNotifier: CommitNotifier;
  /** A commit index that is not in the log yet; it is not worth a write of its own. */
  #unsavedHardState: HardState | undefined;
  #reportedLeader = NO_NODE;
  #reportedRole: Role = Role.follower;
  /** Whether the current Ready's messages were sent in parallel with its write. */
  #messagesSent = false;
  #syncingSinceMs = 0;
  #pumping = false;
  /** A write of the commit index is scheduled. */
  #commitTimer = false;
  #syncing = false;
  #stopped = false;
  /** A snapshot that is to be recorded after the current sync. */
  #dueSnapshot: (() => void) | undefined;

  constructor(options: LogDriverOptions) {
    this.node = options.node;
    this.storage = options.storage;
    this.#wal = options.wal;
    this.#clock = options.clock;
    this.#transport = options.transport;
    this.#hooks = options.hooks;
    this.#inlineLimitMs = options.inlineLimitMs ?? Number.POSITIVE_INFINITY;
    this.#commitNotifier = new CommitNotifier(options);
  }

  /** A follower waits for `index` to be committed, and is notified without delay. */
  followerAwaits(id: bigint, index: number): void {
    this.#commitNotifier.followerAwaits(id, index);
  }

  /** Whether a sync is under way: proposals wait, so that they make one batch. */
  get isSyncing(): boolean {
    return this.#syncing;
  }

  /** How long the current sync has taken; 0 if there is none. */
  stalledMs(nowMs: number): number {
    return this.#syncing ? nowMs - this.#syncingSinceMs : 0;
  }

  /** Average duration of syncs, recent ones counting most. */
  get averageSyncMs(): number {
    return this.#policy.averageMs;
  }

  /** Processes Readys until none is left or an asynchronous sync starts. Nested calls return at once. */
  pump(): void {
    if (this.#pumping || this.#stopped) return;
    this.#pumping = true;
    try {
      if (this.#syncing || !this.#policy.inline) {
        this.#relay();
        this.#applyStable();
      }
      while (!this.#syncing && !this.#stopped && this.node.hasReady()) this.#turn(this.node.ready());
      if (!this.#stopped) this.#commitNotifier.pumped();
    } finally {
      this.#pumping = false;
    }
  }

  /**
   * Records a local snapshot in the WAL, with a sync that is bounded and watched like that of a batch. One at a time.
   * `done` learns whether the record is durable. It is not if the driver has stopped or failed.
   */
  recordSnapshot(mark: WalSnapshotRecord, done: (isDurable: boolean) => void): void {
    assert(this.#dueSnapshot === undefined, 'one snapshot is recorded at a time');
    if (this.#syncing) {
      this.#dueSnapshot = () => this.recordSnapshot(mark, done);
      return;
    }
    // A restart ignores snapshots beyond the commit index.
    this.saveCommit();
    const write = (): void => this.#wal.appendSnapshot(mark);
    if (this.#stopped) done(false);
    else this.#persist(write, done);
  }

  /** Persists a commit index that no later batch has carried. */
  saveCommit(): void {
    const state = this.#unsavedHardState;
    if (state === undefined || this.#syncing || this.#stopped) return;
    this.#unsavedHardState = undefined;
    try {
      this.#wal.save(state, []);
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * Under load the next batch carries the commit index. Otherwise it is written shortly afterwards, because tools that read the
   * WAL, and --force-new-cluster, trust entries only up to the commit index.
   */
  #saveCommitSoon(): void {
    if (this.#commitTimer || this.#unsavedHardState === undefined) return;
    this.#commitTimer = true;
    this.#clock.setTimer(COMMIT_SAVE_DELAY_MS, () => {
      this.#commitTimer = false;
      this.saveCommit();
    });
  }

  /** Processes no more Readys. */
  stop(): void {
    this.#stopped = true;
    this.#commitNotifier.stop();
  }

  #turn(ready: Ready): void {
    this.#reportSoftState();
    if (ready.readStates.length > 0) this.#hooks.readStates(ready.readStates);
    this.#messagesSent = this.#reportedRole === Role.leader;
    if (this.#messagesSent && ready.messages.length > 0) this.#transport?.send(ready.messages, 'now');
    if (this.#messagesSent && ready.entries.length > 0) this.#commitNotifier.batchSent();
    if (ready.hardState !== undefined) this.#unsavedHardState = ready.hardState;
    if (ready.snapshot !== undefined && ready.snapshot.metadata.index > 0) {
      this.#takeSnapshot(ready.snapshot, ready.entries);
      return;
    }
    // A removed member never votes again. If the remaining member crashed and forgot that the removal was committed, it would
    // wait for that vote forever. So the commit index is synced before a membership change is applied.
    if (ready.entries.length === 0 && !ready.mustSync && !changesMembership(ready.committedEntries)) {
      this.#finish(ready);
      this.#saveCommitSoon();
      return;
    }
    const hardState = this.#unsavedHardState;
    this.#unsavedHardState = undefined;
    const write = (): void => {
      this.#wal.save(hardState, ready.entries);
      this.storage.append(ready.entries);
    };
    this.#persist(write, (isDurable) => {
      if (isDurable && !this.#stopped) this.#finish(ready);
    });
  }

  /** Writes to the WAL and syncs it. `done` runs at once after an inline sync, and otherwise later. */
  #persist(write: () => void, done: (isDurable: boolean) => void): void {
    try {
      write();
      const late = (error: unknown): void => this.#synced(error, done);
      if (!this.#policy.inline) this.#wal.syncAsync(late);
      else if (this.#wal.syncWithin(this.#inlineLimitMs, late)) {
        this.#observe();
        done(true);
        return;
      }
      this.#syncing = true;
      this.#syncingSinceMs = this.#clock.nowMs();
    } catch (error) {
      this.#syncing = false;
      this.#fail(error);
      done(false);
    }
  }

  /** A leader's messages, a follower's requests, and the report of a new role do not wait for a slow sync. */
  #relay(): void {
    this.#reportSoftState();
    const urgent = this.node.takeUrgent();
    if (urgent === undefined) return;
    if (urgent.messages.length > 0) this.#transport?.send(urgent.messages, 'now');
    if (urgent.readStates.length > 0) this.#hooks.readStates(urgent.readStates);
  }

  /**
   * A batch usually commits just after the sync of the next one has begun. Through a Ready it would wait for that sync and
   * one more, which on a slow disk doubles the latency of a write.
   */
  #applyStable(): void {
    this.#reportSoftState();
    const stable = this.#stopped ? undefined : this.node.takeStableCommitted();
    if (stable === undefined) return;
    this.#unsavedHardState = stable.hardState;
    this.#hooks.committed(stable.entries);
    this.node.reportApplied(stable.entries);
    this.#saveCommitSoon();
  }

  #reportSoftState(): void {
    const { leader, role } = this.node;
    if (leader === this.#reportedLeader && role === this.#reportedRole) return;
    this.#reportedLeader = leader;
    this.#reportedRole = role;
    this.#hooks.softState({ leader, role });
  }

  #observe(): void {
    this.#policy.observe(this.#wal.lastSyncMs);
    this.#hooks.synced(this.#wal.lastSyncMs, this.storage.lastIndex());
  }

  /**
   * The entries that follow the snapshot in the same Ready are written with it: the hard state may mark them committed, and the
   * WAL may hold uncommitted entries at their indexes. The commit index that validates the snapshot is written first. Otherwise
   * a torn write could leave entries after an invalid snapshot, which is a gap in the log.
   */
  #takeSnapshot(snapshot: Snapshot, entries: readonly Entry[]): void {
    const hardState = this.#unsavedHardState;
    assert(hardState !== undefined, 'a snapshot moves the commit index');
    coverageMark('a snapshot from the leader is recorded in the WAL');
    try {
      this.#hooks.snapshot(snapshot);
      this.#wal.save({ ...hardState, commit: snapshot.metadata.index }, []);
      this.#wal.save(hardState, entries);
      this.#wal.sync();
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#stopped = true;
    this.#hooks.replaced();
  }

  #synced(error: unknown, done: (isDurable: boolean) => void): void {
    assert(this.#syncing, 'a sync ends once');
    this.#syncing = false;
    if (error === undefined) this.#observe();
    else this.#fail(error);
    done(error === undefined);
    // Also after a failure, so that its caller does not hang.
    const record = this.#dueSnapshot;
    this.#dueSnapshot = undefined;
    record?.();
    if (error !== undefined) return;
    // Before the next sync starts: other members' entries may keep this one syncing without a pause.
    this.#hooks.resumed();
    this.pump();
    if (!this.#syncing) this.#saveCommitSoon();
  }

  // Called once the Ready's entries and hard state are durable.
  #finish(ready: Ready): void {
    if (!this.#messagesSent && ready.messages.length > 0) this.#transport?.send(ready.messages, 'now');
    if (ready.committedEntries.length > 0) this.#hooks.committed(ready.committedEntries);
    this.node.advance();
  }

  #fail(error: unknown): void {
    this.stop();
    this.#hooks.failed(error);
  }
}

/** Whether the entries include a membership change. */
export function changesMembership(committed: readonly Entry[]): boolean {
  for (let at = 0; at < committed.length; at++) {
    if ((committed[at] as Entry).type !== EntryType.EntryNormal) return true;
  }
  return false;
}
