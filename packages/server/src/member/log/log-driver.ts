// Runs the turns of the Raft core and carries out their effects: it sends messages, writes the WAL and passes on committed entries.
// The core decides what must wait for the disk, so no effect of a turn waits for another.
import { assert, type Clock, coverageMark, FatalError, type Timer } from '@quorate/base';
import {
  type ConfirmedRead,
  type Consensus,
  type Entry,
  type Message,
  MessageType,
  type RoleName,
  type Snapshot,
  type Write,
} from '@quorate/raft';
import type { Wal, WalSnapshotRecord } from '@quorate/storage';
import type { PeerTransport } from '../../contracts/transport.ts';
import { COMMIT_SAVE_DELAY_MS, SYNC_AVERAGE_WEIGHT } from '../limits.ts';
import { assertSafeToWrite } from './write-rules.ts';

export interface LogDriverHooks {
  /** The leader or this member's role has changed. */
  roleChanged(): void;
  readsConfirmed(reads: readonly ConfirmedRead[]): void;
  /** Entries were committed; called in log order. */
  committed(entries: readonly Entry[]): void;
  /** Writes the file of a snapshot from the leader. `done` runs in a later turn. @throws FatalError */
  snapshot(snapshot: Snapshot, done: (error: unknown) => void): void;
  /** The snapshot is recorded in the WAL and the driver has stopped: the member must restart from it. */
  replaced(): void;
  /** A sync or a write has ended. */
  synced(): void;
  /** The WAL is free again, so the queued requests can be proposed. */
  resumed(): void;
  /** The log cannot be written: nothing may be acknowledged any more. */
  failed(error: unknown): void;
}

export interface LogDriverOptions {
  readonly node: Consensus;
  readonly wal: Wal;
  readonly clock: Clock;
  readonly transport: PeerTransport;
  readonly hooks: LogDriverHooks;
}

export class LogDriver {
  readonly #node: Consensus;
  readonly #wal: Wal;
  readonly #clock: Clock;
  readonly #transport: PeerTransport;
  readonly #hooks: LogDriverHooks;
  /** WAL writes that wait for the current sync: at most one write from the Raft core, and one snapshot record. */
  readonly #waiting: (() => void)[] = [];
  /** The commit index in the WAL, synced or not. */
  #savedCommit: number;
  #reportedLeader = 0n;
  #reportedRole: RoleName = 'follower';
  #wake: { readonly atMs: number; readonly timer: Timer } | undefined;
  #syncingSinceMs = 0;
  #averageSyncMs = 0;
  #pumping = false;
  /** The core may have had input since its last turn. */
  #needsTurn = false;
  /** When the commit index must be written on its own. Undefined if a batch has already included it. */
  #commitDueMs: number | undefined;
  #commitTimer: Timer | undefined;
  #syncing = false;
  #isRecordingSnapshot = false;
  #stopped = false;

  constructor(options: LogDriverOptions) {
    this.#node = options.node;
    this.#wal = options.wal;
    this.#clock = options.clock;
    this.#transport = options.transport;
    this.#hooks = options.hooks;
    this.#savedCommit = options.node.synced.commit;
  }

  /** Whether a sync is under way: proposals wait, so that they make one batch. */
  get isSyncing(): boolean {
    return this.#syncing;
  }

  /** How long the current sync has taken; 0 if there is none. */
  stalledMs(nowMs: number): number {
    return this.#syncing ? nowMs - this.#syncingSinceMs : 0;
  }

  /** The average duration of recent syncs, or that of the last if the disk has become faster. */
  get usualSyncMs(): number {
    return Math.min(this.#averageSyncMs, this.#wal.lastSyncMs);
  }

  /** Runs turns until the core has no new input. A nested call only asks for another turn. */
  pump(): void {
    this.#needsTurn = true;
    if (this.#pumping || this.#stopped) return;
    this.#pumping = true;
    try {
      this.#node.beginTurn(this.#clock.nowMs());
      while (this.#needsTurn && !this.#stopped) {
        const committed = this.#turn();
        if (committed.length === 0 || this.#stopped) continue;
        this.#needsTurn ||= committed.at(-1)!.index < this.#node.log.committed;
        assert(committed.at(-1)!.index <= this.#node.log.durable, 'an entry is durable before it is applied');
        this.#hooks.committed(committed);
      }
    } catch (error) {
      if (!(error instanceof FatalError)) throw error;
      this.#fail(error);
    } finally {
      this.#pumping = false;
    }
  }

  /**
   * Records a local snapshot in the WAL, one at a time. Its sync counts for stall detection like that of a batch. `done`
   * receives whether the record is durable, which is false if the driver has stopped or failed.
   */
  recordSnapshot(mark: WalSnapshotRecord, done: (isDurable: boolean) => void): void {
    if (this.#syncing) {
      this.#waiting.push(() => this.recordSnapshot(mark, done));
      return;
    }
    // Save the commit index first, because a restart ignores snapshots beyond it.
    this.saveCommit();
    assert(this.#stopped || mark.index <= this.#savedCommit, 'a recorded snapshot is committed in the WAL');
    if (this.#stopped) done(false);
    else this.#persist(() => this.#wal.appendSnapshot(mark), done);
    this.#isRecordingSnapshot = this.#syncing;
  }

  /** Adds the commit index to the WAL's next write, unless a batch has already included it. */
  saveCommit(): void {
    const { log, synced } = this.#node;
    const commit = Math.min(log.committed, log.durable);
    if (commit <= this.#savedCommit || this.#syncing || this.#stopped) return;
    this.#savedCommit = commit;
    try {
      this.#wal.save({ ...synced, commit }, []);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Runs no more turns. */
  stop(): void {
    this.#stopped = true;
    this.#wake?.timer.cancel();
  }

  /** @returns the entries to apply */
  #turn(): readonly Entry[] {
    this.#needsTurn = false;
    const { messages, reads, write, committed, wakeAtMs } = this.#node.endTurn();
    this.#wakeAt(wakeAtMs);
    this.#reportRole();
    // Do not defer messages if a sync follows. It may be for a committed removal,
    // after which no message reaches the removed member.
    const mayWait = write?.needsSync !== true && messages.every(isEmptyAppend);
    if (messages.length > 0) this.#transport.send(messages, mayWait ? 'after-answers' : 'now');
    if (reads.length > 0) {
      this.#needsTurn = true;
      this.#hooks.readsConfirmed(reads);
    }
    if (write !== undefined) this.#store(write);
    return committed;
  }

  #wakeAt(atMs: number): void {
    if (atMs >= (this.#wake?.atMs ?? Number.POSITIVE_INFINITY)) return;
    this.#wake?.timer.cancel();
    const timer = this.#clock.setTimer(Math.max(0, Math.ceil(atMs - this.#clock.nowMs())), () => {
      this.#wake = undefined;
      this.pump();
    });
    this.#wake = { atMs, timer };
  }

  #reportRole(): void {
    const { leader, role } = this.#node;
    if (leader === this.#reportedLeader && role === this.#reportedRole) return;
    this.#reportedLeader = leader;
    this.#reportedRole = role;
    this.#needsTurn = true;
    this.#hooks.roleChanged();
  }

  #store(write: Write): void {
    const { snapshot, entries, hardState, needsSync } = write;
    if (this.#stopped) return;
    assertSafeToWrite(write, this.#node.synced, this.#savedCommit);
    if (!needsSync) {
      assert(snapshot === undefined && entries.length === 0, 'entries and snapshots need a sync');
      this.#node.written();
      this.#saveCommitSoon();
    } else if (this.#syncing) {
      if (this.#isRecordingSnapshot) coverageMark('a batch waits for the sync of a snapshot record');
      this.#waiting.push(() => this.#store(write));
    } else if (snapshot !== undefined) this.#install(snapshot, hardState);
    else {
      this.#savedCommit = hardState.commit;
      if (hardState.commit >= this.#node.log.committed) this.#commitDueMs = undefined;
      this.#persist(() => this.#wal.save(hardState, entries), this.#written);
    }
  }

  readonly #written = (isDurable: boolean): void => {
    if (!isDurable) return;
    assert(!this.#wal.hasUnsyncedEntries, 'entries are synced before the core counts them as durable');
    this.#node.written();
  };

  /**
   * Under load the next batch carries the commit index. Otherwise it is written shortly afterwards, because tools that read the
   * WAL, and --force-new-cluster, trust entries only up to the commit index.
   */
  #saveCommitSoon(): void {
    this.#commitDueMs ??= this.#clock.nowMs() + COMMIT_SAVE_DELAY_MS;
    this.#commitTimer ??= this.#clock.setTimer(COMMIT_SAVE_DELAY_MS, this.#saveCommitIfDue);
  }

  readonly #saveCommitIfDue = (): void => {
    this.#commitTimer = undefined;
    if (this.#commitDueMs === undefined) return;
    const remainingMs = Math.round(this.#commitDueMs - this.#clock.nowMs());
    if (remainingMs > 0) this.#commitTimer = this.#clock.setTimer(remainingMs, this.#saveCommitIfDue);
    else {
      this.#commitDueMs = undefined;
      this.flushCommit();
    }
  };

  /** Like `saveCommit`, but writes to the WAL now. Like a sync, that write counts for stall detection and delays the next batch. */
  flushCommit(): void {
    const before = this.#savedCommit;
    this.saveCommit();
    if (this.#savedCommit === before || this.#stopped) return;
    try {
      this.#wal.flushAsync((error) => this.#synced(error, 'other'));
      this.#syncing = true;
      this.#syncingSinceMs = this.#clock.nowMs();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** The file, its WAL record and the commit index that makes it valid become durable in that order. Other writes wait. */
  #install(snapshot: Snapshot, hardState: Write['hardState']): void {
    coverageMark('a snapshot from the leader is recorded in the WAL');
    const writes = [() => this.#wal.appendSnapshot(snapshot.metadata), () => this.#wal.save(hardState, [])];
    const next = (isDurable: boolean): void => {
      if (!isDurable || this.#stopped) return;
      const write = writes.shift();
      if (write !== undefined) this.#persist(write, next);
      else {
        this.stop();
        this.#hooks.replaced();
      }
    };
    try {
      this.#hooks.snapshot(snapshot, (error) => this.#synced(error, 'other', next));
      this.#syncing = true;
      this.#syncingSinceMs = this.#clock.nowMs();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Writes to the WAL and syncs it. `done` runs in a later turn, unless the write is refused. */
  #persist(write: () => void, done: (isDurable: boolean) => void): void {
    assert(!this.#syncing, 'one write is in progress at a time');
    try {
      write();
      this.#wal.syncAsync((error) => this.#synced(error, 'wal-sync', done));
      this.#syncing = true;
      this.#syncingSinceMs = this.#clock.nowMs();
    } catch (error) {
      this.#fail(error);
      done(false);
    }
  }

  /** Only a sync of the WAL is measured. */
  #synced(error: unknown, kind: 'wal-sync' | 'other', done?: (isDurable: boolean) => void): void {
    assert(this.#syncing, 'a write ends once, and in a later turn');
    this.#syncing = false;
    this.#isRecordingSnapshot = false;
    this.#node.beginTurn(this.#clock.nowMs());
    if (kind === 'wal-sync')
      this.#averageSyncMs += (this.#wal.lastSyncMs - this.#averageSyncMs) * SYNC_AVERAGE_WEIGHT;
    if (error !== undefined) this.#fail(error);
    else this.#hooks.synced();
    done?.(error === undefined);
    // Also after a failure, so that their callers do not hang.
    for (const write of this.#waiting.splice(0)) write();
    if (this.#stopped) return;
    // Resume before the next sync starts, because other members' entries may keep this member syncing continuously.
    this.#hooks.resumed();
    this.pump();
    if (!this.#syncing && this.#node.log.committed > this.#savedCommit) this.#saveCommitSoon();
  }

  #fail(error: unknown): void {
    this.stop();
    this.#hooks.failed(error);
  }
}

/** An empty append usually only announces the commit index, which is less urgent than responses to the leader's own clients. */
function isEmptyAppend({ type, entries }: Message): boolean {
  return type === MessageType.MsgApp && entries.length === 0;
}
