// Exchanges reports with the peers. It rejects peers with another history, spreads the history's ID, passes on the peers'
// digests, and stops this member if its own history is the wrong one.

import { voteAmong } from '@quorate/admin/voters';
import { coverageMark, hex64, Throttle } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import { compareHistories, historyHash } from '@quorate/storage';
import type { PeerReport, Rejection } from '../../contracts/peer-report.ts';
import { permit } from '../../datadir/evidence/gate.ts';
import {
  isRecoveredCopy,
  type LocalView,
  rejectionOf,
  verdictOf,
  verdictOnUnknown,
} from '../../datadir/evidence/history-rules.ts';
import { storedMembers } from '../../state/membership/cluster.ts';
import {
  copiedOrRecovered,
  duplicate,
  REMEMBERED,
  rescueAdvice,
  setUrlBack,
  type WrongHistoryError,
} from '../../state/membership/wrong-history.ts';
import {
  DUPLICATE_EXIT_MS,
  REJECTION_REPORT_INTERVAL_MS,
  REPORT_POLL_MS,
  REPORT_RETRY_MS,
} from '../limits.ts';
import { Listeners } from '../listeners.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';
import type { MemberContext } from '../member-parts.ts';
import { CommittedLog } from './committed-log.ts';
import { HeldMessages } from './held-messages.ts';
import { IdWait } from './id-wait.ts';
import { SuspectedCopies } from './suspected-copies.ts';
import { VoteGuard } from './vote-guard.ts';

/** The response to the last request to a member's peer URLs. */
interface Response {
  readonly report: PeerReport;
  readonly rejection: Rejection | undefined;
  readonly askedMs: number;
}

interface Peer {
  /** Undefined if the last request failed, or another cluster responded. */
  response: Response | undefined;
  /** The last report from its peer URL, also of another cluster, unless that process is a copy. Silence does not clear it. */
  lastReport?: PeerReport;
  /** Its Raft messages are dropped, also on a stream that was admitted earlier. */
  isForeign: boolean;
  /** The last request that was sent under this member ID was rejected because of its history. */
  wasRejected?: boolean;
  isAsking: boolean;
  askedMs: number;
  dueMs: number;
  /** Since when this peer has been rejecting this member as a duplicate. */
  duplicateSinceMs: number | undefined;
  /** The `PeerReport.instance` of the last process with this member ID that has been asked for a report, or is about to be. */
  instance?: string;
  /** The instance of the last process that responded. By responding, it has compared this member's log with its own. */
  responder?: string;
  /** The last process that sent a request under this member ID, but was not the one that had responded at the peer URL. */
  suspect?: { readonly instance: string; readonly sinceMs: number };
}

export class HistoryWatch {
  readonly committed: CommittedLog;
  /** Notified when a peer has responded that its disk is full. */
  readonly peerDiskFilled = new Listeners<[]>();
  readonly #guard: VoteGuard;
  readonly #copies = new SuspectedCopies();
  readonly #held: HeldMessages;
  readonly #context: MemberContext;
  readonly #loop: Pick<ApplyLoop, 'appliedIndex' | 'appliedTerm'>;
  readonly #fail: (cause: unknown) => void;
  readonly #peers = new Map<bigint, Peer>();
  readonly #instance: string;
  readonly #startedMs: number;
  /**
   * The members that had published their attributes before this start. Read from the store,
   * because the in-memory membership lags while the log is replayed.
   */
  readonly #startedBefore: readonly bigint[];
  readonly #hasDataAtStake: boolean;
  readonly #local: LocalView;
  readonly #warnings = new Map<string, Throttle>();
  readonly #idWait: IdWait;

  constructor(context: MemberContext, loop: ApplyLoop, fail: (cause: unknown) => void) {
    const { clock, backend, history } = context;
    const { log } = context.node;
    this.#context = context;
    this.#loop = loop;
    this.#fail = fail;
    this.#startedMs = clock.nowMs();
    this.#instance = historyHash(clock.wallMs(), this.#startedMs);
    this.#startedBefore = storedMembers(backend).flatMap(({ id, clientURLs }) =>
      clientURLs.length > 0 ? [id] : [],
    );
    this.committed = new CommittedLog(log, loop);
    this.#guard = new VoteGuard(context);
    this.#idWait = new IdWait(context);
    context.node.setEligibility({
      mayElect: (last) =>
        this.#copies.isSettled && context.witness()?.mayElect(last) !== false && this.#guard.mayElect(last),
    });
    const { localId } = context.cluster;
    this.#hasDataAtStake = this.#startedBefore.includes(localId);
    const peers = this.#hasDataAtStake ? this.#startedBefore.filter((id) => id !== localId) : [];
    this.#held = new HeldMessages(peers, this.#startedMs);
    history.replaysFrom(context.snapshotIndex);
    const { terms } = history;
    terms.load(history.current?.id, { index: context.snapshotIndex, term: context.snapshotTerm }, log.last);
    // Record the term starts now instead of during the replay, because the first
    // reports decide whether a leader may overwrite this log.
    for (let index = context.snapshotIndex + 1; index <= this.committed.position.index; index++)
      terms.committed(log.entryAt(index)!);
    this.#local = {
      termAt: (index) => (index < log.first || index > log.handed ? terms.termAt(index) : log.termAt(index)),
      termStarts: () => terms.all,
      identityAt: (index) => this.committed.identityAt(index),
      leadsAlone: () =>
        context.node.isLeader && context.cluster.votingMembers().every(({ id }) => id === localId),
      isVouchedFor: (started) =>
        [...this.#peers].some(
          ([id, { response, isForeign }]) =>
            id !== started && !isForeign && response?.report.started.includes(started) === true,
        ),
    };
  }

  report(asker?: PeerReport): PeerReport {
    const { cluster, node, history, clock } = this.#context;
    const wanted = asker?.wantsTermsBefore;
    const recoveryPoints = asker === undefined ? [] : history.recoveryPoints;
    const published = cluster.members().flatMap(({ id, clientURLs }) => (clientURLs.length > 0 ? [id] : []));
    return {
      memberId: cluster.localId,
      clusterId: cluster.clusterId,
      instance: this.#instance,
      uptimeMs: Math.floor(clock.nowMs() - this.#startedMs),
      history: history.current,
      isFresh: history.isFresh(node.log.last),
      isDeriving: history.isDeriving,
      hasRunBefore: this.#startedBefore.includes(cluster.localId),
      started: [...new Set([...this.#startedBefore, ...published])],
      leaderId: node.leader,
      term: node.term,
      appliedIndex: this.#loop.appliedIndex,
      appliedTerm: this.#loop.appliedTerm,
      committed: this.committed.position,
      last: this.committed.last,
      lastRequest: this.committed.lastRequest,
      terms: history.terms.latest,
      wantsTermsBefore: history.terms.wantedBefore,
      earlierTerms: wanted === undefined ? undefined : history.terms.before(wanted),
      ...(recoveryPoints.length > 0 && { recoveryPoints }),
      digest: this.#context.digests.report(),
    };
  }

  /** A peer's response to the last poll, if it gave one. */
  reportOf(id: bigint): PeerReport | undefined {
    return this.#peers.get(id)?.response?.report;
  }

  responderAt(id: bigint): PeerReport | undefined {
    return this.#peers.get(id)?.lastReport;
  }

  isForeign(id: bigint): boolean {
    return this.#peers.get(id)?.isForeign === true;
  }

  /**
   * Like `isForeign`, but also true for a peer that does not respond and whose last request was
   * rejected. A member with another history may keep exiting before it can respond.
   */
  seemsForeign(id: bigint): boolean {
    const { isForeign = false, wasRejected, response } = this.#peers.get(id) ?? {};
    if (isForeign || wasRejected !== true || response !== undefined) return isForeign;
    coverageMark('self-heal: a rejected peer has not responded');
    return true;
  }

  /** Whether a message may reach Raft now. If it must wait for a report, it is passed to `deliver` later. */
  screen(message: Message, deliver: (message: Message) => void): boolean {
    if (this.isForeign(message.from) || this.#held.holds(message, deliver)) return false;
    return message.type !== MessageType.MsgSnap || this.#mayOverwrite(message.from);
  }

  /**
   * Whether the leader's snapshot may replace this member's data. Sometimes only the leader can detect a fork, so its
   * snapshot is dropped until it has responded to a report request. The leader resends the snapshot.
   */
  #mayOverwrite(leaderId: bigint): boolean {
    const peer = this.#peers.get(leaderId);
    const isReporting = this.#context.transport.softwareOf(leaderId)?.isOurs;
    if (!this.#hasDataAtStake || isReporting !== true || peer === undefined) return true;
    return peer.responder !== undefined && peer.responder === peer.instance;
  }

  /** Judges the sender of a request or of a stream. */
  admit(sender: PeerReport): Rejection | undefined {
    const { cluster, clock } = this.#context;
    if (sender.clusterId !== cluster.clusterId) return 'unrelated';
    const own = this.report();
    const peer = this.#peers.get(sender.memberId);
    const rejection =
      rejectionOf(own, sender, this.#local) ?? (this.#isDuplicate(sender) ? 'duplicate' : undefined);
    if (peer !== undefined) peer.wasRejected = rejection !== undefined && rejection !== 'duplicate';
    if (peer !== undefined && (rejection !== undefined) !== peer.isForeign) {
      peer.dueMs = Math.min(peer.dueMs, peer.askedMs + REPORT_RETRY_MS);
    }
    if (rejection === undefined) {
      if (compareHistories(own.history, sender.history) === 'same')
        this.#copies.heardOriginal(sender.memberId);
      if (peer !== undefined) this.#vet(peer, sender);
      // The report in a request may be older than the peer's last response, so poll the peer again instead of trusting it.
      if (peer?.response !== undefined && hasNews(sender, peer.response.report))
        this.#askSoon(sender.memberId, peer);
      return undefined;
    }
    // Do not warn of lost data based on a request, whose report may be outdated: a founder can start while its
    // first dial is under way. Only a response proves that the peer has lost its data.
    const isProven = rejection === 'duplicate' ? this.#isConfirmedCopy(sender) : rejection !== 'data-lost';
    if (isProven) this.#warn(own, sender, rejection);
    const isKnown = cluster.member(sender.memberId) !== undefined || cluster.isRemoved(sender.memberId);
    if (!isKnown && rejection === 'unrelated')
      this.#stop(verdictOnUnknown(own, sender, clock.wallMs()), [sender.memberId]);
    return rejection;
  }

  /**
   * Holds a restarted peer's messages and asks it for a report, because its disk may have been reverted.
   * If that peer is ahead, only it can tell whether it has this member's entries.
   */
  #vet(peer: Peer, { memberId, instance }: PeerReport): void {
    if (instance === '' || instance === peer.instance) return;
    peer.instance = instance;
    const nowMs = this.#context.clock.nowMs();
    if (!this.#context.lifecycle.isReady && !this.#startedBefore.includes(this.#context.cluster.localId))
      return;
    this.#held.awaitReport(memberId, nowMs);
    if (!peer.isAsking) this.#ask(memberId, peer, nowMs);
  }

  /** A member without a history ID can learn it now, so the peers are asked at the next tick. */
  leaderKnown(): void {
    if (this.#context.history.current?.id !== undefined) return;
    for (const peer of this.#peers.values()) peer.dueMs = 0;
  }

  /**
   * From now on, this member's data says that it has run. Without the history ID, it could not recognize a recovery of its
   * cluster, so it asks for the ID as soon as the apply loop has returned.
   * @param serve is called at once, or for a new member when it has stored the ID or no peer has supplied one
   */
  published(serve: () => void): void {
    const { history, clock } = this.#context;
    const isNamed = history.current?.id !== undefined;
    if (isNamed || this.#hasDataAtStake) serve();
    else this.#idWait.begin(serve);
    if (isNamed) return;
    this.leaderKnown();
    clock.defer(() => this.tick(clock.nowMs()));
  }

  /** Sends this member's report ahead of the next poll. */
  announce(): void {
    for (const [id, peer] of this.#peers) if (peer.response !== undefined) this.#askSoon(id, peer);
  }

  tick(nowMs: number): void {
    const { cluster, lifecycle, transport, digests } = this.#context;
    if (!lifecycle.isRunning) return;
    digests.compare();
    for (const id of this.#peers.keys()) {
      if (cluster.member(id) !== undefined) continue;
      this.#peers.delete(id);
      this.#copies.forget(id);
      this.#guard.forget(id);
      digests.received(id, undefined);
      // Discard all responses: the removed member may have passed a history ID to the others since they last reported.
      for (const peer of this.#peers.values()) peer.response = undefined;
    }
    for (const { id } of this.#isBeforeOwnAddition() ? [] : cluster.members()) {
      if (id === cluster.localId) continue;
      const peer = this.#peerOf(id);
      if (peer.isAsking || nowMs < peer.dueMs) continue;
      if (transport.softwareOf(id)?.isOurs === false && transport.activeSinceMs(id) !== undefined) {
        peer.response = undefined;
        peer.isForeign = peer.wasRejected = false;
        digests.received(id, undefined);
        this.#copies.forget(id);
        this.#guard.forget(id);
        this.#held.release(id);
        this.#idWait.asked(id);
      } else this.#ask(id, peer, nowMs);
    }
    this.#idWait.serveIfOver();
    this.#held.tick(nowMs);
    this.#guard.tick();
    this.#adoptIfUnnamed();
  }

  /**
   * A joining member polls no peers until it has applied its own addition. It first replays past
   * memberships, whose URLs may lead to the cluster from which this one was copied.
   */
  #isBeforeOwnAddition(): boolean {
    const { cluster } = this.#context;
    const { localId } = cluster;
    return !this.#hasDataAtStake && cluster.member(localId) === undefined && !cluster.isRemoved(localId);
  }

  #peerOf(id: bigint): Peer {
    const peer = this.#peers.get(id) ?? {
      response: undefined,
      isForeign: false,
      isAsking: false,
      askedMs: 0,
      dueMs: 0,
      duplicateSinceMs: undefined,
    };
    this.#peers.set(id, peer);
    return peer;
  }

  #askSoon(id: bigint, peer: Peer): void {
    if (peer.isAsking) peer.dueMs = 0;
    else if (this.#context.lifecycle.isRunning) this.#ask(id, peer, this.#context.clock.nowMs());
  }

  #ask(id: bigint, peer: Peer, nowMs: number): void {
    const { transport, lifecycle, cluster, digests, history } = this.#context;
    peer.isAsking = true;
    peer.askedMs = nowMs;
    peer.dueMs = nowMs + REPORT_POLL_MS;
    // Take this report before asking: a peer that was fresh when it responded may have started by the time the response is read.
    const own = this.report();
    const expected = peer.instance;
    const askedUrls = cluster.member(id)?.peerURLs ?? [];
    transport.askReport(id, REPORT_POLL_MS, (report) => {
      peer.isAsking = false;
      if (!lifecycle.isRunning || this.#peers.get(id) !== peer) return;
      // If the member's peer URLs have changed meanwhile, discard the response from the old ones and ask again.
      const urls = cluster.member(id)?.peerURLs ?? askedUrls;
      if (urls.join() !== askedUrls.join()) return this.#ask(id, peer, this.#context.clock.nowMs());
      if (report?.rejection === 'duplicate') peer.duplicateSinceMs ??= nowMs;
      else peer.duplicateSinceMs = undefined;
      const isCopy = report?.memberId === id && isRecoveredCopy(history.current, report.history, askedUrls);
      if (isCopy) this.#foundCopy(peer, own, report, askedUrls);
      else this.#copies.forget(id);
      if (report !== undefined && !isCopy) peer.lastReport = report;
      if (isCopy || report?.clusterId !== cluster.clusterId) peer.response = undefined;
      else this.#guarded(() => this.#responded(id, peer, own, report));
      const isOurs =
        peer.response?.report.memberId === id && !peer.isForeign && report?.rejection === undefined;
      digests.received(id, isOurs && lifecycle.isRunning ? report : undefined);
      const { id: historyId } = own.history ?? {};
      if (report === undefined || isCopy) this.#guard.silent(id);
      else if (isOurs && historyId !== undefined && report.history?.id === historyId)
        this.#guard.responded(id, report);
      else if (peer.isForeign) this.#guard.forget(id);
      // If another process has appeared under this ID meanwhile, it must be asked too.
      const isOutdated = peer.instance !== expected && peer.instance !== report?.instance;
      if (isOutdated && lifecycle.isRunning) return this.#ask(id, peer, this.#context.clock.nowMs());
      if (report !== undefined && !isCopy) peer.instance = peer.responder = report.instance;
      this.#held.release(id);
      this.#idWait.asked(id);
      this.#idWait.serveIfOver();
    });
  }

  #foundCopy(peer: Peer, own: PeerReport, report: PeerReport, urls: readonly string[]): void {
    const { memberId, history } = report;
    // Do not drop this member ID's Raft messages: those of the original member may be needed to correct the URL.
    peer.isForeign = false;
    if (this.#copies.suspect(memberId, history?.id ?? '', peer.askedMs))
      this.#stop(copiedOrRecovered(memberId, urls), [memberId]);
    else if (this.#copies.isSettled) this.#warn(own, report, 'copy', `; ${setUrlBack(memberId)}`);
  }

  #responded(id: bigint, peer: Peer, asked: PeerReport, report: PeerReport): void {
    const own = this.report();
    const rejection = rejectionOf({ ...own, started: asked.started }, report, this.#local);
    peer.response = { report, rejection, askedMs: peer.askedMs };
    peer.isForeign = rejection !== undefined || report.rejection === 'forked';
    if (rejection !== undefined) this.#warn(own, report, rejection);
    if (report.isDiskFull === true) this.peerDiskFilled.notify();
    if (!peer.isForeign && report.memberId === id) {
      if (report.recoveryPoints !== undefined)
        this.#context.history.learnRecoveryPoints(report.recoveryPoints);
      this.#learnFrom(own, report);
      this.#learnTerms(own, asked, report);
    }
    this.#stop(
      this.#verdict(own),
      [...this.#peers].flatMap(([witness, { response }]) => (response === undefined ? [] : [witness])),
    );
  }

  #verdict(own: PeerReport): WrongHistoryError | undefined {
    const { cluster, clock, history } = this.#context;
    const voters = cluster.votingMembers();
    const responses = new Map<bigint, Response>();
    let [others, duplicates] = [0, 0];
    for (const { id } of voters) {
      const { response, duplicateSinceMs = Number.POSITIVE_INFINITY } = this.#peers.get(id) ?? {};
      if (id !== own.memberId) others++;
      if (response !== undefined) responses.set(id, response);
      if (clock.nowMs() - duplicateSinceMs >= DUPLICATE_EXIT_MS) duplicates++;
    }
    if (duplicates > 0 && !voteAmong(others).isWonBy(others - duplicates)) return duplicate(own.memberId);
    const knownIds = (): bigint[] => [...cluster.members().map(({ id }) => id), ...cluster.removedIds()];
    return verdictOf(own, voters.length, responses, () => rescueAdvice(history.paths), knownIds);
  }

  /** Whether another process responded at the sender's peer URL, and has been connected ever since. */
  #isDuplicate({ memberId, instance }: PeerReport): boolean {
    const response = this.#peers.get(memberId)?.response;
    if (instance === '' || response === undefined || response.rejection !== undefined) return false;
    if (response.report.memberId !== memberId || response.report.instance === instance) return false;
    const { transport } = this.#context;
    // Also check for an ended stream: a member that restarts to install a snapshot is back before a dial can fail.
    if ((transport.streamEndedMs(memberId) ?? -1) >= response.askedMs) return false;
    const sinceMs = transport.activeSinceMs(memberId);
    return sinceMs !== undefined && sinceMs <= response.askedMs;
  }

  /** A member that has just restarted looks like its own copy until it is asked again. */
  #isConfirmedCopy({ memberId, instance }: PeerReport): boolean {
    const peer = this.#peerOf(memberId);
    if (peer.suspect?.instance !== instance)
      peer.suspect = { instance, sinceMs: this.#context.clock.nowMs() };
    return peer.response !== undefined && peer.response.askedMs > peer.suspect.sinceMs;
  }

  /**
   * Takes the history ID from a peer with the same leader and term. A member with earlier data waits until it
   * has published its attributes, which proves that its log continues the cluster's.
   */
  #learnFrom(own: PeerReport, { history, leaderId, term }: PeerReport): void {
    const { lifecycle, history: ownHistory } = this.#context;
    if (own.history?.id !== undefined || own.isDeriving || history?.id === undefined) return;
    if (leaderId === 0n || leaderId !== own.leaderId || term !== own.term) return;
    if (!lifecycle.isReady && own.hasRunBefore) return;
    ownHistory
      .learn(history)
      .then(() => this.#idWait.serveIfOver())
      .catch(this.#fail);
  }

  /**
   * Takes earlier term starts from a peer. A member that has received a snapshot lacks them,
   * and may later be the only member that can provide them to others.
   */
  #learnTerms(own: PeerReport, { wantsTermsBefore }: PeerReport, report: PeerReport): void {
    const { lifecycle, history } = this.#context;
    const { earlierTerms = [], leaderId, term } = report;
    if (wantsTermsBefore === undefined || !lifecycle.isReady || report.rejection !== undefined) return;
    if (leaderId === 0n || leaderId !== own.leaderId || term !== own.term) return;
    // Term starts are saved under the history's ID, so wait until this member has recorded that ID.
    if (own.history?.id === undefined && report.history?.id !== undefined) return;
    if (history.terms.learn(wantsTermsBefore, earlierTerms)) void history.saveTerms();
  }

  /**
   * Only the leader generates a history ID, and only if every member has reported in its term that it has none. So there are
   * never two.
   */
  #adoptIfUnnamed(): void {
    const { history, node, lifecycle } = this.#context;
    if (history.current?.id !== undefined || history.isDeriving || !node.isLeader || !lifecycle.isReady)
      return;
    let unnamed = history.current;
    for (const [id, { response, isForeign }] of this.#peers) {
      const report = response?.report;
      if (isForeign || report?.memberId !== id || report.term !== node.term) return;
      if (report.isDeriving || report.history?.id !== undefined) return;
      if (compareHistories(unnamed, report.history) === 'unrelated') return;
      unnamed ??= report.history;
    }
    history.adopt(unnamed).catch(this.#fail);
  }

  #stop(error: WrongHistoryError | undefined, witnesses: readonly bigint[]): void {
    const { lifecycle, files } = this.#context;
    if (error === undefined || !lifecycle.isRunning || files.hasFailed) return;
    permit(this.#context.logger, { step: 'give way', reason: error.reason, witnesses });
    if (REMEMBERED.includes(error.reason)) this.#context.history.markSuperseded(error);
    this.#fail(error);
  }

  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #warn(own: PeerReport, peer: PeerReport, rejection: keyof typeof REASONS, advice = ''): void {
    const { clock, logger } = this.#context;
    const throttle = this.#warnings.get(rejection) ?? new Throttle(REJECTION_REPORT_INTERVAL_MS);
    if (!throttle.allows(clock.nowMs())) return;
    this.#warnings.set(rejection, throttle);
    logger.warn(`rejected a peer: ${REASONS[rejection]}${advice}`, {
      'remote-peer-id': hex64(peer.memberId),
      'remote-history-id': peer.history?.id,
      'local-history-id': own.history?.id,
    });
  }
}

/** Whether a peer's report says something that should not wait for the next poll. */
function hasNews(report: PeerReport, known: PeerReport): boolean {
  if (report.isDiskFull === true && known.isDiskFull !== true) return true;
  return (report.witness?.serial ?? 0) > (known.witness?.serial ?? 0);
}

const READ_FIRST = 'It may hold the only copy of newer writes, so read its log first, and keep its data';

const REASONS: Readonly<Record<Rejection | 'copy', string>> = {
  copy: 'the process at its peer URL runs on a copy of its data',
  'own-data-lost': `it has data from before this member was restored or wiped; stop it, and restore or replace it too. ${READ_FIRST}`,
  predecessor: `it has data from before the cluster was restored or recovered; unless it rejoins by itself, or this cluster was copied from it, restore or replace it. ${READ_FIRST}`,
  successor: 'it was restored or recovered without this member',
  unrelated: `it has another history; replace it, or, if no majority shares one history, restore all members from one file. ${READ_FIRST}`,
  forked: `it has committed other entries; the disks of a quorum were rolled back. ${READ_FIRST}`,
  'data-lost': 'it was wiped or restored after it had started; replace it',
  stranger: `it has data from before the cluster was restored or founded again; replace it. ${READ_FIRST}`,
  duplicate: 'another process responds at its peer URL',
};
