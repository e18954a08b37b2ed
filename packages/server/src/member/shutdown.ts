// The three ways in which a member halts: a graceful stop, a fatal error, and a restart from a received snapshot.

import { AssertionError, type Clock, FatalError, isError, sleep } from '@quorate/base';
import type { Backend, MvccStore, Wal } from '@quorate/storage';
import { diagnosisOf } from '../contracts/healing.ts';
import type { Logger } from '../contracts/logger.ts';
import type { PeerTransport } from '../contracts/transport.ts';
import type { Lessor } from '../state/lease/lessor.ts';
import type { Backlog } from './admission/backlog.ts';
import type { Elections } from './leadership/elections.ts';
import type { Succession } from './leadership/succession.ts';
import type { Lifecycle } from './lifecycle.ts';
import { STOP_DRAIN_MS, STOP_POLL_MS, WITNESS_AFTER } from './limits.ts';
import type { ApplyLoop } from './log/apply-loop.ts';
import type { LogDriver } from './log/log-driver.ts';
import type { SnapshotKeeper } from './log/snapshot-keeper.ts';
import type { MemberContext } from './member-parts.ts';
import type { Proposals } from './requests/proposals.ts';
import type { Requests } from './requests/requests.ts';

export interface ShutdownOptions extends Pick<MemberContext, 'cluster' | 'settings' | 'history' | 'witness'> {
  readonly lifecycle: Lifecycle;
  readonly succession: Succession;
  readonly elections: Elections;
  readonly requests: Requests;
  readonly backlog: Backlog;
  readonly proposals: Proposals;
  readonly driver: LogDriver;
  readonly loop: ApplyLoop;
  readonly snapshots: SnapshotKeeper;
  readonly transport: PeerTransport;
  readonly wal: Wal;
  readonly kv: MvccStore;
  readonly backend: Backend;
  readonly lessor: Lessor;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isDowngrading: () => boolean;
  /** Whether the member must stay open in spite of this error, because it may hold the last copy of its data. */
  readonly holdsBack: (error: FatalError) => boolean;
  /** Stops ticks and apply, and fails every waiting request. */
  readonly halt: () => void;
  readonly onReplaced: (() => void) | undefined;
  readonly onFatal: (error: FatalError) => void;
}

export class Shutdown {
  readonly #options: ShutdownOptions;
  #stopPromise: Promise<void> | undefined;
  #endPoll: (() => void) | undefined;
  /** The fatal error in spite of which the member has stayed open. */
  #heldBack: FatalError | undefined;

  constructor(options: ShutdownOptions) {
    this.#options = options;
  }

  /** Stops gracefully: finishes what is in flight, commits the backend, closes the log. */
  stop(): Promise<void> {
    this.#stopPromise ??= this.#stop();
    return this.#stopPromise;
  }

  /** A write to the WAL has ended, which a stop may be waiting for. */
  written(): void {
    this.#endPoll?.();
  }

  /** Halts on a fatal error. Nothing is acknowledged afterwards. */
  fail(cause: unknown): void {
    const { lifecycle, driver, lessor, logger, holdsBack, halt, onFatal } = this.#options;
    if (lifecycle.isOver) return;
    if (cause instanceof AssertionError) throw cause;
    const error =
      cause instanceof FatalError
        ? cause
        : new FatalError(isError(cause) ? cause.message : String(cause), { cause });
    const staysOpen = holdsBack(error);
    if (staysOpen) this.#heldBack ??= error;
    // A stop that is under way must not wait for a transfer or a request that can no longer end.
    if (!staysOpen || this.#stopPromise !== undefined) lifecycle.failed(error);
    driver.stop();
    lessor.demote();
    if (staysOpen) return;
    // Log only the diagnosis. The advice is logged when the process exits, which may not be necessary.
    logger.error('fatal error; stopping member', { error: diagnosisOf(error) });
    halt();
    onFatal(error);
  }

  /** The leader's snapshot is durable: halts, so that the member can be restarted from it. */
  replaced(): void {
    const { lifecycle, halt, onReplaced } = this.#options;
    lifecycle.beginStopping();
    halt();
    onReplaced?.();
  }

  async #stop(): Promise<void> {
    const { lifecycle, succession, elections, requests, snapshots, clock } = this.#options;
    // Do not wait for disk space during a stop: whatever the backend cannot commit is still in the WAL.
    this.#options.backend.setWaitsForSpace(false);
    // Such a member has left Raft, so it could neither transfer its leadership nor finish a request.
    if (this.#heldBack !== undefined && lifecycle.isRunning) lifecycle.failed(this.#heldBack);
    if (lifecycle.isRunning) {
      // Without a transferee there is no `await` here, so requests are rejected from this turn on.
      const transferee = succession.successor();
      if (transferee !== undefined) {
        await elections.transferLeadership(transferee);
        await this.#passOnProposals();
      }
      if (this.#options.witness()?.leave() === true) await this.#giveRecordBack();
      lifecycle.beginStopping();
      requests.flush();
      const deadlineMs = clock.nowMs() + STOP_DRAIN_MS;
      while (this.#hasWorkInFlight() && clock.nowMs() < deadlineMs) {
        await new Promise<void>((resolve) => {
          this.#endPoll = resolve;
          clock.setTimer(STOP_POLL_MS, resolve);
        });
      }
      await snapshots.finish();
      if (this.#options.isDowngrading()) await this.#snapshotForDowngrade();
    }
    await this.#close();
  }

  /** The peer cannot serve alone while the witness's record names this member. */
  async #giveRecordBack(): Promise<void> {
    const { witness, lifecycle, clock, settings } = this.#options;
    const deadlineMs = clock.nowMs() + WITNESS_AFTER.leaving * settings.electionTimeoutMs;
    while (lifecycle.isRunning && witness()?.leave() === true && clock.nowMs() < deadlineMs)
      await sleep(clock, STOP_POLL_MS);
  }

  /** A Go member does not retry what it forwarded during the handover, so this member stays to pass that on to the new leader. */
  async #passOnProposals(): Promise<void> {
    const { cluster, transport, clock, settings } = this.#options;
    if (!cluster.members().some(({ id }) => transport.softwareOf(id)?.isOurs === false)) return;
    await sleep(clock, settings.heartbeatIntervalMs);
  }

  /**
   * Takes a final snapshot, because an older etcd replays the WAL from the last one and
   * would crash on the entry that set the newer cluster version.
   */
  async #snapshotForDowngrade(): Promise<void> {
    const { lifecycle, loop, snapshots } = this.#options;
    if (lifecycle.hasFailed || lifecycle.isReplaced || loop.isMidEntry) return;
    await snapshots.takeIfChanged(loop.appliedIndex, loop.appliedTerm);
  }

  #hasWorkInFlight(): boolean {
    const { lifecycle, backlog, proposals, driver, loop } = this.#options;
    if (lifecycle.hasFailed) return false;
    return backlog.length + proposals.pending > 0 || driver.isSyncing || !loop.isIdle;
  }

  async #close(): Promise<void> {
    const { lifecycle, driver, wal, transport, snapshots, kv, backend, halt } = this.#options;
    const failed = lifecycle.hasFailed;
    halt();
    if (!failed) driver.saveCommit();
    driver.stop();
    lifecycle.stopped();
    const problems: unknown[] = [];
    const closeLog = (): void => {
      try {
        wal.close();
      } catch (error) {
        problems.push(error);
      }
    };
    // After a failure, close the WAL first: the backend may hang, and the next start needs the WAL's lock.
    if (failed) closeLog();
    await transport.stop();
    await snapshots.stop();
    this.#options.witness()?.close();
    await this.#options.history.settled();
    try {
      kv.close();
    } catch (error) {
      problems.push(error); // a write that failed half-way is still open
    }
    await backend.close().catch((error) => problems.push(error));
    if (!failed) closeLog();
    await wal.unlocked();
    // After a failure, further disk errors are expected, and the cause has been reported.
    if (!failed && problems.length > 0) throw problems[0];
  }
}
