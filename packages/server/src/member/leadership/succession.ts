// Gathers the evidence for `chooseLeader`, and carries out its choice. See DESIGN.md.
import { majorityOf } from '@quorate/admin/voters';
import { emptyBytes, hex64 } from '@quorate/base';
import { EntryType, type MemberStatus } from '@quorate/raft';
import type { Fitness } from '../../contracts/fitness.ts';
import type { Candidacy } from '../../contracts/peer-report.ts';
import { LATE_HEARTBEAT_INTERVALS, LEADER_CHOICE, TRANSFER_INTERVAL_MS } from '../limits.ts';
import type { LogDriver } from '../log/log-driver.ts';
import type { MemberContext } from '../member-parts.ts';
import { chooseLeader, type Reason, type Situation, type Voter } from './choose-leader.ts';
import { Connectivity } from './connectivity.ts';
import { explainStay } from './explain-stay.ts';
import { isFit, type PeerReports } from './peer-reports.ts';
import { Priorities } from './priorities.ts';

const MESSAGES: Readonly<Record<Reason, string>> = {
  leaving: 'handing over leadership',
  'disk-stalled': 'WAL sync stalled; transferring leadership',
  'disk-full': 'disk is full; transferring leadership',
  'disk-slow': 'slow disk; transferring leadership to a faster follower',
  connectivity: 'a voter is unreachable; transferring leadership to a member that reaches it',
  priority: 'transferring leadership to a member with a higher priority',
};

export class Succession {
  readonly priorities: Priorities;
  readonly #connectivity: Connectivity;
  readonly #context: MemberContext;
  readonly #driver: LogDriver;
  readonly #fitness: Fitness;
  readonly #reports: PeerReports;
  readonly #nextTransferMs = new Map<Reason, number>();
  /** The duration of the current sync, without the pauses of the process. */
  #stalledMs = 0;
  /** The value of `#stalledMs` when leadership was offered during this sync. */
  #offeredAtMs = Infinity;
  #probeIndex = 0;
  /** Whether this member has stopped campaigning because its files are lost. */
  #abstains = false;

  constructor(context: MemberContext, driver: LogDriver, fitness: Fitness, reports: PeerReports) {
    this.#context = context;
    this.#driver = driver;
    this.#fitness = fitness;
    this.#reports = reports;
    this.priorities = new Priorities(context, reports);
    this.#connectivity = new Connectivity(context, reports);
  }

  /** This member's part of its report. */
  get candidacy(): Candidacy {
    const { settings, lifecycle, alarms } = this.#context;
    const isServing = lifecycle.isRunning && lifecycle.isReady && !alarms.corrupt;
    return {
      priority: settings.leaderPriority ?? 0,
      isHealthy: isServing && this.#fitness.sickness === undefined,
      syncMs: Math.round(this.#driver.usualSyncMs),
      pin: this.priorities.reportedPin,
      reaches: this.#connectivity.reached,
    };
  }

  leaderChanged(id: bigint): void {
    this.priorities.leaderChanged(id);
    this.#connectivity.leaderChanged(id);
  }

  /** A sync has ended. */
  synced(): void {
    this.#stalledMs = 0;
    this.#offeredAtMs = Infinity;
    this.#context.node.setEligibility({ mayLead: !this.#abstains });
  }

  /** Who should follow this leader when it leaves. */
  successor(excluded: readonly bigint[] = []): bigint | undefined {
    if (!this.#context.node.isLeader) return undefined;
    const situation = this.#survey(this.#context.clock.nowMs());
    const others = situation.others.filter(({ id }) => !excluded.includes(id));
    const choice = chooseLeader({ ...situation, others, isLeaving: true });
    return choice.action === 'transfer' ? choice.to : undefined;
  }

  tick(nowMs: number): void {
    const { node, settings, logger, cluster, waits } = this.#context;
    const longestTickMs = LATE_HEARTBEAT_INTERVALS * settings.heartbeatIntervalMs;
    this.#stalledMs = Math.min(this.#driver.stalledMs(nowMs), this.#stalledMs + longestTickMs);
    if (this.#yieldsWithoutFiles()) return;
    if (!node.isLeader || cluster.votingMembers().length < 2) {
      waits.note('leadership transfer', undefined);
      return;
    }
    this.#probe();
    const situation = this.#survey(nowMs);
    const choice = chooseLeader(situation);
    if (choice.action === 'stay' && node.obstacle('entry') !== 'transferring')
      waits.note('leadership transfer', explainStay(situation, this.priorities, this.#connectivity));
    if (choice.action === 'transfer') this.#transfer(choice.to, choice.reason, nowMs);
    else if (choice.action === 'step-down') {
      logger.error('WAL sync stalled; stepping down', this.#logFields());
      node.setEligibility({ mayLead: false });
    }
  }

  /**
   * A leader that has lost its files keeps leading until it can hand over to a voter that still has
   * its own. So the loss of a volume that all members share causes no election.
   */
  #yieldsWithoutFiles(): boolean {
    const { node, files, cluster } = this.#context;
    const abstains = files.isLost && !node.isLeader;
    if (abstains !== this.#abstains) node.setEligibility({ mayLead: !abstains });
    this.#abstains = abstains;
    if (files.shouldHandOver && node.isLeader && node.obstacle('entry') === undefined) {
      const quorum = majorityOf(cluster.members());
      const unfit = quorum.voters
        .map(({ id }) => id)
        .filter((id) => id === node.id || this.#reports.reportOf(id)?.candidacy?.isHealthy === false);
      const to = quorum.canServeWithout(({ id }) => unfit.includes(id)) ? this.successor(unfit) : undefined;
      if (to !== undefined) node.handOver(to);
    }
    return files.isLost;
  }

  get #isUsuallySlow(): boolean {
    return this.#driver.usualSyncMs >= LEADER_CHOICE.slowSync * this.#context.settings.electionTimeoutMs;
  }

  /**
   * During a sudden sync stall, proposes an empty entry to see whether the followers' disks still
   * work. Client proposals cannot show that, because they wait for the sync.
   */
  #probe(): void {
    const { node, settings } = this.#context;
    const slowMs = LEADER_CHOICE.slowSync * settings.electionTimeoutMs;
    const isSudden = this.#stalledMs >= slowMs && !this.#isUsuallySlow;
    if (!isSudden || node.log.committed < node.log.last || node.log.durable < this.#probeIndex) return;
    const result = node.propose([{ type: EntryType.EntryNormal, data: emptyBytes }]);
    if (result.kind === 'appended') this.#probeIndex = result.firstIndex;
  }

  #survey(nowMs: number): Situation {
    const { node, settings, room } = this.#context;
    const { electionTimeoutMs } = settings;
    const { priorities } = this;
    const members = node.replication();
    const peers = members.filter(({ id }) => id !== node.id);
    const voters = peers.filter(({ isLearner }) => !isLearner);
    this.#connectivity.observe(peers, nowMs);
    priorities.observe(voters, this.#connectivity, this.#driver.usualSyncMs, nowMs);
    return {
      electionTimeoutMs,
      others: voters.map((voter) => this.#describe(voter, nowMs)),
      isLeaving: false,
      stalledMs: this.#stalledMs,
      hasOfferFailed: this.#stalledMs - this.#offeredAtMs >= LEADER_CHOICE.offerFor * electionTimeoutMs,
      syncMs: Math.min(this.#driver.usualSyncMs, members.find(({ id }) => id === node.id)?.lag.lowMs ?? 0),
      isDiskFull: room.isFull,
      priority: priorities.of(node.id),
      isPinned: priorities.isPinned(nowMs),
    };
  }

  #describe(voter: MemberStatus, nowMs: number): Voter {
    const { transport } = this.#context;
    const { id, isResponding, awaitsSnapshot, acknowledged, lag } = voter;
    const report = this.#reports.reportOf(id);
    const reach = this.#connectivity.of(id);
    return {
      id,
      isResponding,
      awaitsSnapshot,
      acknowledged,
      isLost: !isResponding && transport.softwareOf(id)?.isOurs === true,
      // Use the peak lag only if this leader is usually slow. A sudden stall is
      // urgent, and the peak may stem from a follower's past outage.
      lagMs: this.#isUsuallySlow ? lag.peakMs : lag.highMs,
      connectedSinceMs: transport.activeSinceMs(id),
      isDiskFull: report?.isDiskFull === true,
      mayServeAlone: this.#context.witness()?.mayServeAlone(id) === true,
      priority: this.priorities.of(id),
      isProven: this.priorities.isProven(id, nowMs),
      reach: reach.voters,
      losesMember: reach.loses !== undefined,
      probationLeftMs: this.priorities.probationLeftMs(id, nowMs),
      regainsVoter: this.#connectivity.hasLastingGain(id, nowMs) && isFit(this.#context, voter, report),
    };
  }

  #transfer(to: bigint, reason: Reason, nowMs: number): void {
    const { node, logger } = this.#context;
    if (reason === 'disk-stalled') {
      if (this.#offeredAtMs < Infinity) return;
      this.#offeredAtMs = this.#stalledMs;
    } else if (node.obstacle('entry') !== undefined || nowMs < (this.#nextTransferMs.get(reason) ?? 0))
      return;
    this.#nextTransferMs.set(
      reason,
      nowMs + TRANSFER_INTERVAL_MS[reason === 'disk-slow' ? 'slowDisk' : 'other'],
    );
    if (reason === 'priority') this.priorities.offered(to);
    if (reason === 'connectivity')
      this.#connectivity.offered(to, { isPreferred: this.priorities.of(node.id) > this.priorities.of(to) });
    const fields = { ...this.#logFields(), 'transferee-member-id': hex64(to) };
    logger[reason === 'priority' ? 'info' : 'warn'](MESSAGES[reason], fields);
    node.handOver(to);
  }

  #logFields(): Record<string, string> {
    const syncMs = Math.max(this.#stalledMs, this.#driver.usualSyncMs);
    return { 'local-member-id': hex64(this.#context.node.id), 'sync-took': `${Math.round(syncMs)}ms` };
  }
}
