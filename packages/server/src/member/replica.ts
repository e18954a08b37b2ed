// Connects the member's components, one per folder, and orders the events that concern several
// of them: start, tick, apply, leader change and halt. See DESIGN.md.

import type { Timer } from '@quorate/base';
import { INSTALLING_SNAPSHOT } from '../contracts/fitness.ts';
import { InternalErrors } from '../contracts/internal-errors.ts';
import type { PeerReceiver } from '../contracts/transport.ts';
import { FeatureGate } from './features/feature-gate.ts';
import { isPassive } from './features/passive-learner.ts';
import { DiskRoom } from './fitness/disk-room.ts';
import { FileWatch } from './fitness/file-watch.ts';
import { FitnessWatch } from './fitness/fitness-watch.ts';
import { LeaderContact } from './fitness/leader-contact.ts';
import { Digests } from './history/digests.ts';
import { HistoryWatch } from './history/history-watch.ts';
import { assembleLeadership, type Leading } from './leadership/assemble.ts';
import { Lifecycle } from './lifecycle.ts';
import { Listeners } from './listeners.ts';
import { assembleLog, type Log, type LogHooks } from './log/assemble.ts';
import type { MemberContext, MemberParts } from './member-parts.ts';
import { PeerInbox } from './peers/peer-inbox.ts';
import { PeerRoster } from './peers/peer-roster.ts';
import { assembleRequests, type Queues } from './requests/assemble.ts';
import { Shutdown } from './shutdown.ts';
import { Counters, Statistics } from './statistics.ts';
import { assembleUpkeep, type Upkeep } from './upkeep/assemble.ts';
import { WaitLog } from './upkeep/wait-log.ts';
import { Witness } from './witness/witness.ts';

export class Replica {
  readonly lifecycle = new Lifecycle();
  /** Notified after each batch of applied entries. */
  readonly progressed = new Listeners<[]>();
  readonly receiver: PeerReceiver;
  readonly context: MemberContext;
  readonly log: Log;
  readonly historyWatch: HistoryWatch;
  readonly fitness: FitnessWatch;
  readonly leading: Leading;
  readonly queues: Queues;
  readonly upkeep: Upkeep;
  readonly shutdown: Shutdown;
  /** Undefined without --witness-url. */
  readonly witness: Witness | undefined;
  readonly #roster: PeerRoster;
  readonly #files: FileWatch;
  #ticker: Timer | undefined;

  // Assembles the components in dependency order. A component reaches a later one only through a hook.
  constructor(parts: MemberParts) {
    const { settings, cluster, clock, lessor } = parts;
    const counters = new Counters(lessor.counters);
    const statistics = new Statistics(settings.name, cluster.localId, clock);
    this.receiver = new PeerInbox(parts, this);
    const transport = parts.createTransport?.(this.receiver);
    const features = new FeatureGate(cluster, transport);
    const digests = new Digests(parts);
    this.#files = new FileWatch(
      { ...parts, lifecycle: this.lifecycle },
      {
        snapshotIndex: () => this.log.snapshots.index,
        takeSnapshot: () => {
          const { loop, snapshots } = this.log;
          return (
            this.lifecycle.isReady &&
            !loop.isMidEntry &&
            snapshots.takeNow(loop.appliedIndex, loop.appliedTerm)
          );
        },
        lastEntry: () => this.historyWatch.committed.last,
        fail: (cause) => this.shutdown.fail(cause),
      },
    );
    const context = {
      ...parts,
      lifecycle: this.lifecycle,
      counters,
      internalErrors: new InternalErrors(parts.logger),
      statistics,
      transport,
      features,
      isPassive: (): boolean => isPassive(this.context, this.log.snapshots.confState.voters),
      witness: () => this.witness,
      digests,
      contact: new LeaderContact(parts),
      files: this.#files,
      waits: new WaitLog(parts),
      room: new DiskRoom(parts),
    };
    this.context = context;
    this.log = assembleLog(context, this.#logHooks());
    this.historyWatch = new HistoryWatch(context, this.log.loop, (cause) => this.shutdown.fail(cause));
    this.fitness = new FitnessWatch(context, this.log, {
      reportOf: (id) => this.historyWatch.reportOf(id),
      scheduleFlush: () => this.queues.requests.scheduleFlush(),
      readBarrier: (sink) => this.queues.requests.readBarrier(sink),
    });
    // Tell the peers at once that the disk is full. Before their next poll, the writes that they admit could use up the reserve.
    context.room.filled.add(() => this.historyWatch.announce());
    this.historyWatch.peerDiskFilled.add(() => this.fitness.findFullVoters());
    this.leading = assembleLeadership(context, this.log, this.fitness, this.historyWatch);
    const { leadership, elections, succession } = this.leading;
    this.queues = assembleRequests(context, this.log, leadership, this.fitness, {
      requestSpace: (costBytes) => this.upkeep.space.requestSpace(costBytes),
      outOfSpace: (sink) => this.upkeep.quotaAlarm.raise(sink),
    });
    const { requests, backlog, proposals } = this.queues;
    this.upkeep = assembleUpkeep(context, leadership, requests, this.historyWatch);
    this.shutdown = new Shutdown({
      ...context,
      ...this.log,
      succession,
      elections,
      requests,
      backlog,
      proposals,
      isDowngrading: () => cluster.downgradeInfo().enabled && !this.#files.isLost,
      holdsBack: (error) => this.#files.holdsBack(error),
      halt: () => this.#halt(),
    });
    this.#roster = new PeerRoster({ ...context, elections, shutdown: this.shutdown });
    const { witnessAccess: access } = parts;
    this.witness =
      access &&
      new Witness(context, { access, log: this.log, fitness: this.fitness, reports: this.historyWatch });
  }

  /** Replays the committed entries, campaigns if this is the only voter, and publishes the member. */
  start(): void {
    this.leading.leadership.confState(this.log.snapshots.confState);
    this.context.room.start();
    this.#roster.start();
    this.queues.start();
    this.log.driver.pump();
    this.leading.elections.campaignIfAlone();
    this.#scheduleTick();
    this.upkeep.housekeeping.start();
    this.historyWatch.tick(this.context.clock.nowMs());
    this.#files.start();
  }

  #logHooks(): LogHooks {
    return {
      roleChanged: () => this.#roleChanged(),
      termBegan: (term) => this.#termBegan(term),
      applied: () => this.#applied(),
      confState: (state) => {
        this.leading.leadership.confState(state);
        // The quorum may have changed, or a new member needs the log.
        this.queues.requests.scheduleFlush();
      },
      synced: () => this.leading.succession.synced(),
      readsConfirmed: (reads) => this.queues.reads.confirm(reads),
      resumed: () => {
        this.context.room.written(this.context.clock.nowMs());
        this.queues.requests.flush();
        this.shutdown.written();
      },
      takeProposal: ({ index, term }) => this.queues.proposals.take(index, term),
      takeForwarded: (id) => this.queues.proposals.takeForwarded(id),
      requestSpace: () => this.upkeep.space.requestSpace(0),
      quotaExceeded: (sink) => this.upkeep.quotaAlarm.raise(sink),
      replaced: () => {
        this.context.lifecycle.isReplaced = true;
        this.queues.shed(INSTALLING_SNAPSHOT);
        this.shutdown.replaced();
      },
      failed: (error) => this.shutdown.fail(error),
      membership: {
        memberAdded: (member) => this.#roster.memberAdded(member),
        memberUpdated: (member) => this.#roster.memberUpdated(member),
        memberPromoted: (id) => this.#roster.memberPromoted(id),
        memberRemoved: (id) => this.#roster.memberRemoved(id),
      },
    };
  }

  #applied(): void {
    const { loop, snapshots } = this.log;
    const { backlog, proposals, reads, lease } = this.queues;
    this.context.counters.proposalsPending = proposals.pending;
    reads.applied();
    this.upkeep.housekeeping.applied();
    this.context.v2Memory.sweep();
    lease.retry();
    if (!this.#files.isLost) snapshots.maybeTake(loop.appliedIndex, loop.appliedTerm);
    this.progressed.notify();
    backlog.applied();
  }

  #roleChanged(): void {
    const { leadership } = this.leading;
    const { requests, reads, lease } = this.queues;
    if (!leadership.roleChanged()) return;
    if (leadership.leaderId !== 0n) {
      this.fitness.leaderKnown();
      reads.leaderChanged();
      this.historyWatch.leaderKnown();
      this.upkeep.housekeeping.leaderKnown();
      requests.scheduleFlush();
    }
    lease.retry();
    leadership.changed.notify(leadership.leaderId);
  }

  #termBegan(term: number): void {
    this.queues.proposals.termBegan(term);
    if (!this.leading.leadership.termBegan(term)) return;
    this.queues.lease.retry();
    this.upkeep.housekeeping.becameLeader();
  }

  #scheduleTick(): void {
    const { clock, settings } = this.context;
    this.#ticker = clock.setTimer(settings.heartbeatIntervalMs, () => {
      if (this.lifecycle.isOver) return;
      this.#scheduleTick();
      this.#tick(clock.nowMs());
    });
  }

  #tick(nowMs: number): void {
    this.#files.tick(nowMs);
    this.fitness.tick(nowMs);
    this.witness?.tick();
    this.leading.tick(nowMs);
    this.log.driver.pump();
    if (this.queues.proposals.pending === 0) this.log.driver.flushCommit();
    this.queues.tick(nowMs);
    if (this.context.room.needsWalSpace && !this.#files.isLost && !this.log.driver.isSyncing)
      this.log.snapshots.shrinkWal();
    this.upkeep.tick(nowMs);
    this.historyWatch.tick(nowMs);
  }

  /** Stops ticks and apply, and fails every waiting request. */
  #halt(): void {
    const { backlog, proposals, reads, lease } = this.queues;
    this.#ticker?.cancel();
    this.context.room.stop();
    this.upkeep.housekeeping.stop();
    this.log.loop.stop();
    proposals.abandon();
    backlog.abandon();
    this.upkeep.quotaAlarm.abandon();
    reads.stop();
    lease.stop();
  }
}
