// Decides at every tick whether this member is sick, and whether the others are better off. See DESIGN.md.

import { majorityOf, Quorum } from '@quorate/admin/voters';
import type { DiskSpace } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { type Fitness, SICK_CAUSES, type SickCause, type Sickness } from '../../contracts/fitness.ts';
import type { ReadSink } from '../../contracts/member-api.ts';
import type { PeerReport } from '../../contracts/peer-report.ts';
import { outpaces } from '../leadership/choose-leader.ts';
import { LONG_PAUSE_MS, SICK_AFTER } from '../limits.ts';
import { Listeners } from '../listeners.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext } from '../member-parts.ts';
import { electionTicks } from '../timeouts.ts';
import { CompactionForecast } from './compaction-forecast.ts';

const ADVICE: Readonly<Record<SickCause, string>> = {
  'files-lost':
    'its files are missing or replaced; put them back, or run "etcdctl snapshot save --consistency s" before you stop it',
  'disk-stalled': 'a WAL sync does not finish; check the disk',
  'no-leader': 'it has no contact with a leader; check the other members and the network',
  'apply-stalled': 'committed entries are not being applied; check the disk of the data directory',
  'disk-full': 'the disk is full, so writes that add data are refused; free some space',
};

interface FitnessHooks {
  reportOf(id: bigint): PeerReport | undefined;
  readBarrier(sink: ReadSink): void;
  scheduleFlush(): void;
}

export class FitnessWatch implements Fitness {
  sickness: Sickness | undefined;
  causes: readonly SickCause[] = [];
  isOutOfTouch = false;
  /** The other voters that report a full disk. */
  fullVoters: readonly bigint[] = [];
  readonly #context: MemberContext;
  readonly #log: Log;
  readonly #reportOf: FitnessHooks['reportOf'];
  readonly #readBarrier: FitnessHooks['readBarrier'];
  readonly #scheduleFlush: FitnessHooks['scheduleFlush'];
  readonly #changed = new Listeners<[]>();
  readonly #forecast: CompactionForecast;
  // Consecutive ticks in each condition.
  #syncTicks = 0;
  #outrunTicks = 0;
  #applyTicks = 0;
  #sickTicks = 0;
  /** Ticks until a stall that has ended is no longer reported. */
  readonly #recovery = { 'disk-stalled': 0, 'apply-stalled': 0 };
  /** Whether a quorum of other members has already finished with the entries of the stalled sync. */
  #isOutrun = false;
  #appliedIndex = 0;
  #lastTickMs = Number.POSITIVE_INFINITY;
  #catchUp: 'done' | 'due' | 'running' = 'done';

  constructor(context: MemberContext, log: Log, { reportOf, readBarrier, scheduleFlush }: FitnessHooks) {
    this.#scheduleFlush = scheduleFlush;
    this.#readBarrier = readBarrier;
    this.#context = context;
    this.#log = log;
    this.#reportOf = reportOf;
    this.#forecast = new CompactionForecast(context.kv);
    context.room.filled.add(() => this.#judge());
  }

  get missingBytes(): readonly number[] {
    return this.#context.room.missingBytes;
  }

  get space(): DiskSpace | undefined {
    return this.#context.room.space;
  }

  get hasLostFiles(): boolean {
    return this.#context.files.isLost;
  }

  get filesLostSinceMs(): number | undefined {
    return this.#context.files.lostSinceMs;
  }

  get needsRestart(): boolean {
    return this.#context.files.needsRestart;
  }

  get compactionBound(): number {
    const { cluster, clock } = this.#context;
    const reported = cluster.votingMembers().map(({ id }) => this.#reportOf(id)?.compactRevision ?? 0);
    return Math.max(this.#forecast.bound(clock.nowMs()), ...reported);
  }

  /** Whether a proposal would probably get no response. It then stays queued, where it can still be refused safely. */
  get holdsProposals(): boolean {
    if (this.#context.files.holdsWrites) return true;
    if (!this.#context.node.isLeader && (this.#catchUp !== 'done' || this.#hasPaused)) return true;
    return this.#isLeaderSilent || this.#lasted(this.#applyTicks, SICK_AFTER.applyStalled);
  }

  /** It reads the clock, because requests can come before the first tick after a pause. */
  get #hasPaused(): boolean {
    const { clock, settings } = this.#context;
    return clock.nowMs() - this.#lastTickMs >= settings.heartbeatIntervalMs + LONG_PAUSE_MS;
  }

  get #isLeaderSilent(): boolean {
    const { silentTicks } = this.#context.contact;
    return silentTicks > 2 && this.#lasted(silentTicks, SICK_AFTER.holding);
  }

  /** Whether so many disks are full that a write which adds data would use up the reserve of a member that the quorum needs. */
  get isQuorumFull(): boolean {
    return (
      this.fullVoters.length > 0 && !this.#quorum.canServeWithout(({ id }) => this.fullVoters.includes(id))
    );
  }

  /** A member of a pair counts as a quorum if it holds the witness's record, or would take it. */
  get #quorum(): Quorum<ClusterMember> {
    const { cluster, witness } = this.#context;
    return new Quorum(cluster.members(), ({ id }) => witness()?.mayServeAlone(id) === true);
  }

  onChange(listener: () => void): () => void {
    return this.#changed.add(listener);
  }

  findFullVoters(): void {
    this.fullVoters = this.#context.cluster
      .votingMembers()
      .flatMap(({ id }) => (this.#reportOf(id)?.isDiskFull === true ? [id] : []));
  }

  tick(nowMs: number): void {
    const { contact, room } = this.#context;
    contact.tick();
    this.findFullVoters();
    if (!this.#log.driver.isSyncing && !this.hasLostFiles) room.check(nowMs);
    this.#probePeers();
    this.#watchSync(nowMs);
    this.#watchApply();
    this.#judge();
    this.#lastTickMs = nowMs;
    if (this.sickness === undefined) this.#forecast.observe(nowMs);
  }

  /** A member that has a leader again is immediately healthy. */
  leaderKnown(): void {
    if (this.isOutOfTouch || this.sickness !== undefined) this.#judge();
  }

  /**
   * Asks the other voters for reports while the leader is silent. Followers exchange no Raft messages, so
   * this is the only way to tell a silent leader from this member's own isolation.
   */
  #probePeers(): void {
    const { node, cluster, contact, transport, settings } = this.#context;
    const { silentTicks } = contact;
    const intervalTicks = Math.ceil(SICK_AFTER.holding * electionTicks(settings));
    if (node.isLeader || !this.#isLeaderSilent || silentTicks % intervalTicks !== 0) return;
    if (this.#lasted(silentTicks, SICK_AFTER.noLeader)) return;
    for (const { id } of cluster.votingMembers()) {
      if (id === cluster.localId || id === node.leader) continue;
      transport.askReport(id, settings.electionTimeoutMs, (report) => {
        if (report?.memberId === id && id !== node.leader) contact.heard(id);
      });
    }
  }

  #watchSync(nowMs: number): void {
    const { node, settings, witness } = this.#context;
    const { driver, loop } = this.#log;
    const isSlow = driver.stalledMs(nowMs) > settings.heartbeatIntervalMs;
    const coversSync = (index: number): boolean => index > loop.appliedIndex && index >= node.log.handed;
    // A member that has not acknowledged its leader's first append is told no commit index, so the peers' reports count too.
    const isOutrun =
      isSlow &&
      (coversSync(node.log.committed) ||
        this.#othersAreQuorum((id) => coversSync(this.#reportOf(id)?.appliedIndex ?? 0)));
    this.#syncTicks = isSlow ? this.#syncTicks + 1 : 0;
    this.#outrunTicks = isOutrun ? this.#outrunTicks + 1 : 0;
    // If syncs are usually slow here, also require much faster peers: among equally slow disks, one finishes last by chance.
    const isSudden = driver.usualSyncMs < settings.heartbeatIntervalMs;
    const isFaster = (id: bigint): boolean =>
      outpaces(this.#reportOf(id)?.candidacy?.syncMs ?? 0, driver.stalledMs(nowMs));
    // A peer that serves alone has already waited for this sync, and commits without it.
    const outrunTicks = witness()?.isPeerHolder === true ? this.#syncTicks : this.#outrunTicks;
    const isLeftBehind =
      this.#lasted(outrunTicks, SICK_AFTER.outrun) && (isSudden || this.#othersAreQuorum(isFaster));
    const isStalled = isLeftBehind || this.#lasted(this.#syncTicks, SICK_AFTER.syncStalled);
    if (isStalled) this.#isOutrun = isLeftBehind;
    this.#note('disk-stalled', isStalled);
  }

  #watchApply(): void {
    const { loop } = this.#log;
    // An entry that is applied in steps is no stall: a large delete takes just as long on every member.
    const isStuck = !loop.isIdle && !loop.isMidEntry && loop.appliedIndex === this.#appliedIndex;
    this.#appliedIndex = loop.appliedIndex;
    this.#applyTicks = isStuck ? this.#applyTicks + 1 : 0;
    this.#note('apply-stalled', this.#lasted(this.#applyTicks, SICK_AFTER.applyStalled));
  }

  #note(cause: 'disk-stalled' | 'apply-stalled', holds: boolean): void {
    this.#recovery[cause] = holds
      ? electionTicks(this.#context.settings)
      : Math.max(0, this.#recovery[cause] - 1);
  }

  #judge(): void {
    const { contact, logger } = this.#context;
    const before = this.sickness;
    const wasOutOfTouch = this.isOutOfTouch;
    this.causes = SICK_CAUSES.filter((cause) => this.#holds(cause));
    const [cause] = this.causes;
    this.#sickTicks = cause === undefined ? 0 : this.#sickTicks + 1;
    const sickness = cause && this.#describe(cause);
    this.isOutOfTouch =
      this.#lasted(contact.silentTicks, SICK_AFTER.outOfTouch) &&
      this.#othersServe('no-leader') === 'likely' &&
      // Keep the keep-alive streams while this member reaches a quorum. Their clients might
      // otherwise move them to the silent leader, and stay there.
      (this.#holds('no-leader') || !this.#reachesQuorum(SICK_AFTER.outOfTouch));
    this.#watchCatchUp();
    if (cause !== before?.cause) {
      if (cause === undefined) logger.info('member has recovered', { from: before?.cause });
      else logger.warn(`member is sick: ${ADVICE[cause]}`, { reason: cause });
    }
    if (isSame(before, sickness) && wasOutOfTouch === this.isOutOfTouch) return;
    this.sickness = sickness;
    this.#changed.notify();
  }

  /**
   * A member that was partitioned or paused may be sent a snapshot, and would then never learn the results of forwarded proposals.
   * It may also write them to a stream that the leader has closed. So it holds proposals until a read index shows that it has
   * caught up.
   */
  #watchCatchUp(): void {
    const { lifecycle, clock } = this.#context;
    if (!lifecycle.isReady || this.#catchUp === 'running') return;
    if (this.isOutOfTouch || this.#holds('no-leader')) this.#catchUp = 'due';
    else if (this.#catchUp === 'due' || this.#hasPaused) {
      this.#catchUp = 'running';
      const enter = (stage: 'done' | 'due') => (): void => {
        this.#catchUp = stage;
        this.#scheduleFlush();
      };
      clock.defer(() => this.#readBarrier({ cancelled: false, ready: enter('done'), failed: enter('due') }));
    }
  }

  #holds(cause: SickCause): boolean {
    const { contact, room } = this.#context;
    if (cause === 'no-leader') return this.#lasted(contact.silentTicks, SICK_AFTER.noLeader);
    if (cause === 'files-lost') return this.hasLostFiles;
    // A sync also stalls while it waits for absent files, which says nothing about the disk.
    if (cause === 'disk-stalled' && this.hasLostFiles) return false;
    return cause === 'disk-full' ? room.isFull : this.#recovery[cause] > 0;
  }

  #describe(cause: SickCause): Sickness {
    const isOld = this.#lasted(this.#sickTicks, SICK_AFTER.lasting);
    const isLasting =
      cause === 'disk-full'
        ? this.#context.room.isExhausted
        : isOld && (cause !== 'no-leader' || !this.#reachesQuorum(SICK_AFTER.peerSilent));
    const isEnding = this.#isEnding(cause);
    return {
      cause,
      othersServe: this.#othersServe(cause),
      isLasting: isLasting && !isEnding,
      isEnding,
    };
  }

  #isEnding(cause: SickCause): boolean {
    if (cause === 'no-leader') return this.#reachesQuorum(SICK_AFTER.noLeader);
    if (cause === 'disk-full' || cause === 'files-lost') return false;
    return this.#recovery[cause] < electionTicks(this.#context.settings);
  }

  #othersServe(cause: SickCause): Sickness['othersServe'] {
    if (!this.#othersAreQuorum(() => true)) return 'no';
    switch (cause) {
      case 'no-leader':
        return this.#othersAreQuorum((id) => !this.#context.contact.isGone(id)) ? 'likely' : 'doubtful';
      case 'files-lost':
        return this.#othersAreQuorum((id) => this.#reportOf(id)?.candidacy?.isHealthy !== false)
          ? 'likely'
          : 'no';
      case 'disk-stalled':
        return this.#isOutrun ? 'likely' : 'no';
      case 'apply-stalled':
        return this.#othersAreQuorum(
          (id) => (this.#reportOf(id)?.appliedIndex ?? Infinity) > this.#appliedIndex,
        )
          ? 'likely'
          : 'no';
      case 'disk-full':
        return this.#othersAreQuorum((id) => this.#hasRoom(id)) ? 'likely' : 'no';
    }
  }

  /** Whether an election could succeed here. Peers that have a leader do not respond to this member's campaigns. */
  #reachesQuorum(withinTimeouts: number): boolean {
    const { cluster, contact, node } = this.#context;
    // A member of a pair tries to take the record before it is sick. If it has not got it by then, it may be cut off from the witness too.
    const mayTakeOver = node.isQuorumAlone || !this.#holds('no-leader');
    return (mayTakeOver ? this.#quorum : majorityOf(cluster.members())).canServe(
      ({ id }) => id === cluster.localId || !this.#lasted(contact.silentTicksOf(id), withinTimeouts),
    );
  }

  #hasRoom(id: bigint): boolean {
    return !this.fullVoters.includes(id) && !this.#context.contact.isGone(id);
  }

  #othersAreQuorum(counts: (id: bigint) => boolean): boolean {
    return this.#quorum.canServe(({ id }) => id !== this.#context.cluster.localId && counts(id));
  }

  #lasted(ticks: number, electionTimeouts: number): boolean {
    return ticks >= electionTimeouts * electionTicks(this.#context.settings);
  }
}

function isSame(a: Sickness | undefined, b: Sickness | undefined): boolean {
  return (
    a?.cause === b?.cause &&
    a?.othersServe === b?.othersServe &&
    a?.isLasting === b?.isLasting &&
    a?.isEnding === b?.isEnding
  );
}
