// What a member knows about its pair and its record, from its log, its files, its peer's reports and its calls to the store.
import { coverageMark } from '@quorate/base';
import { compareHistories, lineageOf } from '@quorate/storage';
import type { Fitness } from '../../contracts/fitness.ts';
import type { PeerReport } from '../../contracts/peer-report.ts';
import type { Registration, WitnessProblem, WitnessReport } from '../../contracts/witness.ts';
import { hasTakenOver } from '../../datadir/evidence/history-rules.ts';
import { mayHold } from '../../datadir/evidence/log-position.ts';
import type { WitnessAccess } from '../host.ts';
import { type PeerReports, sendsNoReports } from '../leadership/peer-reports.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext } from '../member-parts.ts';
import { FloorGuard } from './floor-guard.ts';
import { LocalFacts } from './local-facts.ts';
import { PeerWatch } from './peer-watch.ts';
import type { WitnessRecord } from './record.ts';
import { RecordClient } from './record-client.ts';
import { Registrations } from './registrations.ts';

export interface WitnessParts {
  readonly access: WitnessAccess;
  readonly log: Log;
  readonly fitness: Fitness;
  readonly reports: PeerReports;
}

export class PairView {
  readonly registrations: Registrations;
  readonly facts: LocalFacts;
  readonly watch: PeerWatch;
  readonly client: RecordClient;
  readonly floor: FloorGuard;
  readonly #context: MemberContext;
  readonly #parts: WitnessParts;
  /** Whatever suggests that the record has changed, when it differs from before. */
  #news = '';
  #peerCounter = 0;
  /** The last report of a peer whose process has exited since. */
  #exited: PeerReport | undefined;

  /** @throws FatalError */
  constructor(context: MemberContext, parts: WitnessParts) {
    const { node, snapshotIndex } = context;
    this.#context = context;
    this.#parts = parts;
    this.registrations = new Registrations(node.log, node.id, snapshotIndex);
    this.facts = new LocalFacts(context, parts.access, this.registrations);
    this.watch = new PeerWatch(context, parts.log.driver);
    this.client = new RecordClient(context, parts.access.store);
    this.floor = new FloorGuard(context, this.client, parts.log.driver);
  }

  /** The other voter; undefined unless this member is one of exactly two. */
  get peer(): bigint | undefined {
    const self = this.#context.node.id;
    const { voters } = this.#parts.log.snapshots.confState;
    return voters.length === 2 && voters.includes(self) ? voters.find((id) => id !== self) : undefined;
  }

  tick(): void {
    const { node, contact } = this.#context;
    const { access, reports } = this.#parts;
    const { peer, peerReport: report } = this;
    if (peer === undefined) return;
    if (contact.isGone(peer)) this.#exited = reports.responderAt(peer);
    // Two sick members stay together, so that what they still commit is on both disks. So do two slow ones.
    const isWorseOff = report?.isSick === true || (report?.isStalled === true && this.watch.isOwnDiskFast);
    this.watch.tick(peer, isWorseOff && !this.isSick);
    if (report !== undefined && this.registrations.learn(report)) {
      coverageMark('witness: a member learns the registration in its snapshot from its peer');
      void this.facts.save();
    }
    // A peer that works with this copy has accepted it in place of the original.
    if (this.facts.isCopy && report?.isCopy === false && node.leader !== 0n && !this.watch.isAway)
      this.facts.update({ directory: access.directory });
    // A store that both have moved to may be a copy from before the peer served alone, so this member must also have its log.
    const peerLast = reports.reportOf(peer)?.last;
    if (this.isShared && peerLast !== undefined && mayHold(node.log.end, peerLast))
      this.facts.update({ verifiedUrl: access.urlHash });
    else if (this.#isApart) this.facts.update({ verifiedUrl: undefined });
    const news = `${this.registration?.id} ${report?.isHolder} ${report?.problem}`;
    const counter = report?.counter ?? 0;
    const hasPeerWritten =
      counter !== this.#peerCounter && counter > (this.client.seen?.record?.counter ?? 0);
    if (news !== this.#news || hasPeerWritten) this.client.isStale = true;
    this.#news = news;
    this.#peerCounter = counter;
  }

  /** Draws the conclusions from the record as last seen. Call it before the next call to the store. */
  noteRecord(): void {
    const { facts, current } = this;
    const record = this.client.seen?.record;
    if (this.peer !== undefined) this.floor.review();
    if (record === undefined || record.history !== this.#context.history.current?.id || this.isOutdated)
      return;
    const { registration, holder, floor, counter = 0 } = record;
    if (current !== undefined || registration.index >= (facts.newest?.registered ?? 0))
      facts.update({ newest: { registered: registration.index, floor: floor.index, counter } });
    if (current !== undefined)
      facts.update({
        peerAlone: holder !== undefined && holder.id === this.peer ? { holder, floor } : undefined,
      });
  }

  /** Whether the store has gone back to an earlier version of the record than one that this member has seen (rule 8). */
  get isOutdated(): boolean {
    const { newest } = this.facts;
    const record = this.client.seen?.record;
    if (newest === undefined || record?.registration.index !== newest.registered) return false;
    // The floor never falls, so it also orders the versions that have no counter.
    const { floor, counter = newest.counter } = record;
    return (floor.index - newest.floor || counter - newest.counter) < 0;
  }

  /**
   * What the record and the process at the peer's URL show of another cluster, beside which this member must not go on alone. A
   * recovery or a restore has `retired` the pair (rule 9). `two-histories` each have their own record, even once their link has broken.
   */
  get rivalry(): 'retired' | 'two-histories' | undefined {
    const { cluster, history } = this.#context;
    const record = this.client.seen?.record;
    const own = this.registration;
    // 0.10 retires a record only by giving its registration another ID.
    const isRenamed = record?.registration.index === own?.index && record?.registration.id !== own?.id;
    if (isRenamed || record?.retiredBy !== undefined) return 'retired';
    const other = this.#parts.reports.responderAt(this.peer ?? 0n);
    if (other?.history?.id === undefined) return undefined;
    const claimsCluster = other.clusterId === cluster.clusterId && other !== this.#exited;
    if (!hasTakenOver(other, history.current))
      return claimsCluster && compareHistories(history.current, other.history) === 'unrelated'
        ? 'two-histories'
        : undefined;
    // A restore from an older backup shares an ancestor with this history. Any other cluster has merely got the peer's address.
    const lineage = lineageOf(history.current);
    return claimsCluster || other.history.ancestors.some((id) => lineage.includes(id))
      ? 'retired'
      : undefined;
  }

  /** Whether this member cannot store writes, however long its peer waits. */
  get isSick(): boolean {
    const { files, room } = this.#context;
    return files.shouldHandOver || room.isFull;
  }

  /** Undefined unless the peer has responded to the last poll, with this member's history and with the flag. */
  get peerReport(): WitnessReport | undefined {
    const { reports } = this.#parts;
    const { peer = 0n } = this;
    const report = reports.reportOf(peer);
    if (report?.memberId !== peer || reports.isForeign(peer)) return undefined;
    const historyId = report.history?.id;
    return historyId !== undefined && historyId === this.#context.history.current?.id
      ? report.witness
      : undefined;
  }

  /** Whether the peer is known to run Go etcd, or Quorate without the flag. */
  get isPeerPlain(): boolean {
    if (this.peer === undefined) return false;
    const report = this.#parts.reports.reportOf(this.peer);
    if (report === undefined) return sendsNoReports(this.#context, this.peer);
    return report.instance !== '' && report.witness === undefined;
  }

  /** Whether each member has found the other's present probe. One way is not enough, because a copy of the store has probes too. */
  get isShared(): boolean {
    const { sought, probe } = this.client;
    const report = this.peerReport;
    const hasFound = sought?.isFound === true && sought.probe === report?.probe;
    return hasFound && probe !== undefined && report?.peerProbe === probe;
  }

  /** Whether either member has looked for the other's probe in vain. */
  get #isApart(): boolean {
    return this.client.sought?.isFound === false || this.peerReport?.problem === 'not-shared';
  }

  /** The registration in force, if it is that of the present pair. */
  get registration(): Registration | undefined {
    const registration = this.registrations.current;
    const isOfPair = registration?.pair.every((id) => id === this.#context.node.id || id === this.peer);
    return isOfPair === true ? registration : undefined;
  }

  /** The record as last seen, if it is current (rule 4). */
  get current(): WitnessRecord | undefined {
    const record = this.client.seen?.record;
    const { registration } = this;
    if (record === undefined || registration === undefined || this.recordProblem !== undefined)
      return undefined;
    return record.registration.id === registration.id ? record : undefined;
  }

  /** Why the record must be neither taken nor overwritten. */
  get recordProblem(): 'damaged' | 'foreign' | 'retired' | undefined {
    const { history, node } = this.#context;
    const { record, version } = this.client.seen ?? {};
    if (record === undefined) return version === undefined ? undefined : 'damaged';
    if (record.retiredBy !== undefined) return 'retired';
    const isOurs = record.history === history.current?.id && record.registration.index <= node.log.last;
    return isOurs ? undefined : 'foreign';
  }

  /** Why this member must not take a current record that is free or names it (rules 7 and 8), if there is no `rivalry`. */
  obstacleToTaking({ floor, holder }: WitnessRecord): WitnessProblem | undefined {
    const { node } = this.#context;
    if (this.isOutdated) return 'outdated';
    if (this.facts.isCopy) return 'copy';
    if (!this.facts.isUrlVerified) return 'unverified';
    // A sick member leaves a free record to its peer. Nobody else could take one that names it.
    const isSick = this.#parts.fitness.causes.some((cause) => cause !== 'no-leader');
    if ((isSick || this.watch.isOwnSyncStalled) && holder === undefined) return 'sick';
    return mayHold(node.log.end, floor) && node.mayElectItself ? undefined : 'behind';
  }

  /** The most fundamental reason, apart from the record's holder, why this member could not go on alone. */
  get problem(): WitnessProblem | undefined {
    const { client, current, recordProblem, rivalry } = this;
    if (this.peer === undefined) return undefined;
    if (rivalry !== undefined) return rivalry;
    if (this.#areWritesMissing) return 'writes-missing';
    if (client.ignoresConditions) return 'ignores-conditions';
    if (client.error !== undefined) return 'unreachable';
    if (recordProblem !== undefined) return recordProblem;
    if (this.isPeerPlain) return 'peer-without-witness';
    if (client.sought?.isFound === false) return 'not-shared';
    if (current === undefined) return this.facts.isCopy ? 'copy' : 'unregistered';
    const isPeers = current.holder?.id === this.peer && !this.isOutdated;
    if (isPeers && this.peerReport?.isHolder !== false) return undefined;
    const obstacle = isPeers ? undefined : this.obstacleToTaking(current);
    if (obstacle !== undefined || client.hasWritten) return obstacle;
    return client.writeError === undefined ? 'unverified' : 'unreachable';
  }

  /** Whether neither log reaches the floor (rule 10). */
  get #areWritesMissing(): boolean {
    const { unreached } = this.floor;
    if (unreached === undefined || this.peerReport === undefined) return false;
    const { last, leaderId } = this.#parts.reports.reportOf(this.peer ?? 0n) ?? {};
    return leaderId === 0n && last !== undefined && !this.floor.mayElect(last);
  }
}
