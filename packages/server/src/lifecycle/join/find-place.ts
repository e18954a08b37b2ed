// Surveys the peers until a member without usable data can found a cluster or join one, and carries out the decision.
// After a crash at any step, the next start finds that step's result in the member list.

import { AssertionError, assert, DiskError, FatalError, hex64 } from '@quorate/base';
import { type StoredHistory, Wal } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { MemberOrigin, OpenedIdentity, UnusableData } from '../../contracts/healing.ts';
import { diagnosisOf, foundingOrigin, RelocatedData } from '../../contracts/healing.ts';
import { hasData, hasStore, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { hasStarted, sharesUrl } from '../../datadir/evidence/authority.ts';
import { permit } from '../../datadir/evidence/gate.ts';
import { expectNoEarlierMember } from '../../datadir/inventory.ts';
import { clearAdvice, readRecordIfIntact } from '../../datadir/record.ts';
import { RESOLVE_TIMEOUT_MS } from '../../peer/discovery/limits.ts';
import { decide } from '../decision/decide.ts';
import {
  type Decision,
  type Enrolment,
  isRunning,
  type Observation,
  type Peer,
} from '../decision/observation.ts';
import { Trust } from '../decision/trust.ts';
import {
  ARCHIVE_CHECK_MS,
  CALLER_MEMORY_MS,
  DISTANT_PEER_TIMEOUT_MS,
  LISTEN_MS,
  MAX_LEARNED_PEERS,
  PATIENCE_MS,
  SLOW_SURVEY_AFTER_MS,
} from '../limits.ts';
import { checkRoomBeside, setAside, watchAbsentFiles } from '../local-data.ts';
import type { RouteParts, Seeds } from '../parts.ts';
import { surveyMember, surveyWrites } from '../recover/survey.ts';
import { survivorChoice } from '../recover/survivor-watch.ts';
import { RetryPacer } from '../retry-pacer.ts';
import { addLearner } from './engine.ts';
import { isCopy } from './home.ts';
import { discardJoin, readJoinRecord, writeJoinRecord } from './join-record.ts';
import { isJoining, knownPeers, rememberPeers } from './known-peers.ts';

export const RESTART: MemberOrigin = { identity: undefined, foundedWith: [] };

/**
 * Resolves when the data directory is empty and the member has an identity that has never voted, or with `RESTART`.
 * It resolves with undefined if files have appeared meanwhile, which only a new start can judge.
 * @param unusable why the start on the existing data failed
 * @throws FatalError (rejects) if a person must decide; the signal's reason
 */
export async function findPlace(
  parts: RouteParts,
  unusable: UnusableData | undefined,
  signal: AbortSignal,
): Promise<MemberOrigin | undefined> {
  const { disk, paths, clock, logger, state } = parts;
  state.enter('waiting', 'asking the peers whether a cluster exists');
  const isBlank = unusable === undefined || unusable.trouble === 'blank';
  if (!isBlank && unusable.trouble !== 'relocated')
    logger.warn('self-heal: this member needs a new identity', { error: diagnosisOf(unusable) });
  const held =
    unusable?.trouble === 'blank' && Wal.exists(disk, paths.walDir)
      ? surveyMember(disk, paths.dataDir, paths.walDir)
      : undefined;
  const origin = await new Search(parts, isBlank ? undefined : unusable, held).run(signal);
  if (origin?.identity === undefined) {
    state.enter('checking', 'this member restarts on its data');
    return origin;
  }
  const { founding, memberId, remotes } = origin.identity;
  assert(founding === undefined || isBlank, 'a member with data never founds a cluster');
  if (founding !== undefined) reportingDiskErrors(() => expectNoEarlierMember(disk, paths));
  // Keep a WAL without entries if it has the same member ID, because it may still hold this member's vote.
  const resumes = !parts.mayReplace || (founding === undefined && held?.memberId === memberId);
  // The data is set aside only now that the cluster has committed this member's new identity.
  if (!resumes && hasData(disk, paths))
    logger.warn('self-heal: set the old data aside', { path: setAside(disk, paths, clock.wallMs()) });
  assert(resumes || !hasData(disk, paths), 'a new identity starts without data');
  const role = remotes.find(({ id }) => id === memberId)?.isLearner ? 'learner' : 'member';
  if (founding === undefined) state.enter('joining', `catching up as the ${role} ${hex64(memberId)}`);
  else state.enter('founding', 'waiting for the first election');
  return origin;
}

class Search {
  readonly #parts: RouteParts;
  readonly #unusable: UnusableData | undefined;
  readonly #held: OpenedIdentity | undefined;
  readonly #stored: StoredHistory | undefined;
  readonly #token: string;
  readonly #pacer: RetryPacer;
  /** Members that have dialled this one, by their peer URLs, and when they last did. */
  readonly #callers = new Map<string, number>();
  /** The peer URLs of the members that peers have listed most recently. They are asked even when those peers fall silent. */
  #known: readonly (readonly string[])[];
  readonly #dialledBy = new Set<bigint>();
  readonly #trust: Trust;
  #seeds: Seeds | undefined;
  #peers: readonly Peer[] = [];
  #archive: Observation['archive'];
  /** The removals whose evidence has been logged. They may take many attempts. */
  readonly #permitted = new Set<bigint>();
  #attempts = 0;
  /** The most peers that have run at once, and how long this member had waited by then. */
  #mostRunning = { count: 0, atMs: 0 };
  #keepsWritesBeyond: string | undefined;
  #lostData: Observation['lostData'];
  /** The last writes in this member's WAL. They are read once, and only if a peer has reported a recovery. */
  #log: Pick<Observation, 'writes'> | undefined;

  constructor(parts: RouteParts, unusable: UnusableData | undefined, held: OpenedIdentity | undefined) {
    this.#parts = parts;
    this.#unusable = unusable;
    this.#held = held;
    this.#stored = unusable && readRecordIfIntact(parts.disk, parts.paths)?.history;
    const source = unusable instanceof RelocatedData ? unusable.members.map(({ peerURLs }) => peerURLs) : [];
    const { confirmed, candidates } = knownPeers(parts);
    this.#known = [...confirmed, ...candidates, ...source];
    this.#trust = new Trust(confirmed.flat(), candidates.flat());
    this.#token = Buffer.from(parts.random.fill(new Uint8Array(16))).toString('hex');
    this.#pacer = new RetryPacer(parts);
    this.#archive = parts.archiveHoldsData === undefined ? 'empty' : 'unknown';
  }

  async run(signal: AbortSignal): Promise<MemberOrigin | undefined> {
    const founded = await this.#foundAtOnce(signal);
    if (founded !== undefined) return founded;
    const newFiles = reportingDiskErrors(() => watchAbsentFiles(this.#parts.disk, this.#parts.paths));
    const close = await this.#parts.network.listen({
      standing: () => {
        const plan = this.#plan();
        return {
          kind: 'waiting',
          token: this.#token,
          founds: typeof plan === 'string' || this.#lostData !== undefined ? undefined : plan.clusterId,
          ...(this.#keepsWritesBeyond !== undefined && { keepsWritesBeyond: this.#keepsWritesBeyond }),
        };
      },
      dialled: (clusterId, peerURLs) => this.#dialled(clusterId, peerURLs),
    });
    const listeningSinceMs = this.#pacer.waitedMs;
    try {
      for (;;) {
        signal.throwIfAborted();
        try {
          const listenMs = this.#parts.mayReplace ? LISTEN_MS : 0;
          const seen = await this.#survey(this.#pacer.waitedMs - listeningSinceMs >= listenMs, signal);
          if (signal.aborted) continue;
          // Every decision assumes the files that the start has found.
          const files = newFiles();
          if (files === 'appeared') return undefined;
          if (files === 'changing') {
            await this.#pacer.wait('files of this member are appearing');
            continue;
          }
          const origin = await this.#act(decide(seen), signal);
          if (origin !== undefined) return origin;
        } catch (error) {
          if (error instanceof FatalError || error instanceof AssertionError) throw error;
          if (error instanceof DiskError)
            throw new FatalError(`cannot access data directory: ${error.message}`, { cause: error });
          if (!signal.aborted) await this.#pacer.wait((error as Error).message);
        }
      }
    } finally {
      close();
    }
  }

  /** Spares a sole founder from opening its ports twice. With any other verdict, or a name that does not resolve yet, it opens them. */
  async #foundAtOnce(signal: AbortSignal): Promise<MemberOrigin | undefined> {
    const { asksNobody, mayFound } = this.#parts;
    if (!asksNobody || !mayFound || this.#unusable !== undefined) return undefined;
    const decision = await this.#survey(true, signal).then(
      (seen) => decide(seen),
      (error: unknown) => {
        if (error instanceof FatalError) throw error;
      },
    );
    return decision?.action === 'found' ? this.#act(decision, signal) : undefined;
  }

  #plan(): Seeds['plan'] {
    if (this.#unusable !== undefined) return 'this member has data';
    if (!this.#parts.mayFound) return '--initial-cluster-state is "existing"';
    return this.#seeds?.plan ?? 'the initial cluster is not known yet';
  }

  /** A cluster may have grown beyond this member's --initial-cluster. Its other members then reveal it by dialling. */
  #dialled(clusterId: bigint, peerURLs: readonly string[]): void {
    if (this.#dialledBy.size < MAX_LEARNED_PEERS) this.#dialledBy.add(clusterId);
    const plan = this.#seeds?.plan;
    if (typeof plan !== 'object' || plan.clusterId !== clusterId) return;
    const key = peerURLs.join(',');
    if (this.#callers.has(key) || this.#callers.size < MAX_LEARNED_PEERS)
      this.#callers.set(key, this.#parts.clock.nowMs());
  }

  /** Without --self-heal, as in etcd, a member with data ignores errors in its --initial-* flags, and an empty one gives up on a name. */
  async #readSeeds(signal: AbortSignal): Promise<Seeds> {
    const { network, peerURLs, mayReplace } = this.#parts;
    try {
      return await network.seeds({ isEmpty: this.#unusable === undefined, signal });
    } catch (error) {
      if (mayReplace) throw error;
      const { message } = error as Error;
      if (this.#unusable !== undefined) return { ownUrls: peerURLs, others: [], plan: message };
      if (error instanceof FatalError || this.#pacer.waitedMs < RESOLVE_TIMEOUT_MS) throw error;
      throw new FatalError(message, { cause: error });
    }
  }

  async #survey(hasListened: boolean, signal: AbortSignal): Promise<Observation> {
    const { name, peerURLs, network, clock, mayReplace, mayFound } = this.#parts;
    const wasAdded = !mayReplace && !mayFound && this.#unusable === undefined;
    const seeds = await this.#readSeeds(signal);
    this.#seeds = seeds;
    const previous = this.#peers;
    const targets: Omit<Peer, 'standing'>[] = [
      { role: 'own', urls: wasAdded ? seeds.ownUrls : [...new Set([...seeds.ownUrls, ...peerURLs])] },
      ...seeds.others.map((urls) => ({ role: 'founder' as const, urls })),
    ];
    for (const [key, atMs] of this.#callers)
      if (clock.nowMs() - atMs > CALLER_MEMORY_MS) this.#callers.delete(key);
    const limit = targets.length + MAX_LEARNED_PEERS;
    for (const urls of [...this.#known, ...[...this.#callers.keys()].map((key) => key.split(','))]) {
      if (targets.length < limit && !targets.some((target) => sharesUrl(target.urls, urls)))
        targets.push({ role: 'hearsay', urls });
    }
    // Founders mostly wait for hosts that are starting, and short surveys find those sooner.
    const isPatient = wasAdded || this.#pacer.waitedMs >= SLOW_SURVEY_AFTER_MS;
    const isDistant = isPatient && previous.length > 0 && !previous.some(isRunning);
    // A sole founder may advertise a URL that leads elsewhere, because nobody dials it.
    const surveyed = await Promise.all(
      (mayReplace || wasAdded || targets.length > 1 ? targets : []).map(async (target): Promise<Peer> => {
        const standing = await network.ask(
          target.urls,
          isDistant && target.role !== 'own' ? DISTANT_PEER_TIMEOUT_MS : undefined,
        );
        if (standing.kind !== 'silent') return { ...target, standing };
        // Behind NAT, a member cannot reach itself at the name under which it was added.
        const isOwn =
          wasAdded &&
          target.role === 'hearsay' &&
          (await network.sameAddresses?.(target.urls, seeds.ownUrls));
        if (isOwn) return { ...target, role: 'own', standing };
        const before = previous.find(({ urls }) => sharesUrl(urls, target.urls));
        const lastResponse = before?.standing.kind === 'silent' ? before.lastResponse : before?.standing;
        return { ...target, standing, lastResponse };
      }),
    );
    const peers = this.#trust.review(surveyed, [...this.#callers.keys()]);
    this.#peers = peers;
    const count = peers.filter(isRunning).length;
    if (count > this.#mostRunning.count) this.#mostRunning = { count, atMs: this.#pacer.waitedMs };
    const listed = peers.flatMap(({ standing }) => (standing.kind === 'member' ? standing.members : []));
    if (listed.length > 0)
      this.#known = [...new Map(listed.map((one) => [String(one.peerURLs), one.peerURLs])).values()];
    const { disk, paths, maxLearners, clusterVersionLimit } = this.#parts;
    const isRecovered = peers.some(({ standing }) => standing.kind === 'member' && standing.recoveryPoints);
    // A WAL without a store is not searched for unrecovered writes. Its history is unknown, and an operator may have moved the
    // data directory aside to discard those writes.
    if (isRecovered && this.#unusable !== undefined && this.#unusable.trouble !== 'no store')
      this.#log ??= { writes: surveyWrites(disk, paths) };
    const histories = peers.flatMap(({ standing }) => (standing.kind === 'member' && standing.history) || []);
    const own = {
      ...this.#log,
      choice: survivorChoice(paths, this.#stored?.history.id, 'recovered', histories),
      mayReplace,
      mayFound,
      maxLearners,
      clusterVersionLimit,
      enrolment: seeds.roster && this.#enrolment(seeds.roster),
      held: this.#held,
      name,
      token: this.#token,
      unusable: this.#unusable,
      history: this.#stored?.history,
      diskOwner: isCopy(this.#parts) ? undefined : this.#stored?.memberId,
      clearHome: clearAdvice(this.#parts.paths, 'home'),
      formerId: this.#stored?.memberId,
      isJoining: isJoining(this.#parts),
      hasWaited: this.#pacer.waitedMs - this.#mostRunning.atMs >= PATIENCE_MS,
      lostData: this.#lostData,
      dialledBy: [...this.#dialledBy],
      plan: this.#plan(),
    };
    return { ...own, peers, previous, hasListened, archive: this.#archive };
  }

  #enrolment(roster: Enrolment['roster']): Enrolment {
    const { disk, paths } = this.#parts;
    const files = Wal.exists(disk, paths.walDir) ? 'log' : hasStore(disk, paths) ? 'store' : 'none';
    return { roster, unfinished: readJoinRecord(paths), files, dataDir: paths.dataDir };
  }

  /** Makes the member promote itself. A learner that an operator has added and started in etcd's way is left to that operator. */
  #recordJoin(place: ClusterMember | undefined): void {
    if (place?.isLearner === true && !this.#parts.mayFound) return;
    rememberPeers(
      this.#parts,
      this.#known.filter((urls) => this.#trust.isConfirmed(urls)),
      this.#known.filter((urls) => this.#trust.isCandidate(urls)),
    );
  }

  async #act(decision: Decision, signal: AbortSignal): Promise<MemberOrigin | undefined> {
    if ('lostData' in decision) this.#lostData = decision.lostData;
    switch (decision.action) {
      case 'found':
        this.#parts.logger.info('founding a new cluster', {
          'cluster-id': hex64(decision.cluster.clusterId),
        });
        return foundingOrigin(decision.cluster, decision.foundedWith);
      case 'join':
        return this.#join(decision);
      case 'take place':
        return this.#takePlace(decision);
      case 'resume':
        return this.#enter(decision.identity, decision.members);
      case 'discard':
        permit(this.#parts.logger, decision.proof);
        discardJoin(this.#parts.paths);
        return undefined;
      case 'restart':
        if (decision.proof !== undefined) permit(this.#parts.logger, decision.proof);
        return RESTART;
      case 'inspect archive':
        this.#archive = (await this.#inspectArchive(signal)) ? 'holds data' : 'empty';
        return undefined;
      case 'survey again':
        await this.#pacer.pause(this.#parts.mayReplace ? undefined : 0);
        return undefined;
      case 'wait':
        this.#keepsWritesBeyond = decision.keepsWritesBeyond ?? this.#keepsWritesBeyond;
        // The archive may fill while this member waits.
        if (this.#parts.archiveHoldsData !== undefined) this.#archive = 'unknown';
        await this.#pacer.wait(decision.reason);
        return undefined;
      case 'exit': {
        // Unless a running peer has settled it, the other empty members need this one's response to reach the same conclusion.
        const isShared = this.#archive === 'holds data' || !this.#peers.some(isRunning);
        if (this.#unusable === undefined && this.#parts.mayFound && isShared)
          await this.#pacer.pause(2 * LISTEN_MS);
        throw new FatalError(decision.reason);
      }
    }
  }

  async #inspectArchive(signal: AbortSignal): Promise<boolean> {
    const { archiveHoldsData, mayReplace, logger, clock } = this.#parts;
    const deadline = new AbortController();
    const timer = mayReplace
      ? undefined
      : clock.setTimer(ARCHIVE_CHECK_MS, () => deadline.abort(new Error('it did not respond in time')));
    try {
      return (await archiveHoldsData?.(AbortSignal.any([signal, deadline.signal]))) === true;
    } catch (error) {
      const reason = `cannot tell whether the archive holds data: ${(error as Error).message}`;
      if (mayReplace || signal.aborted) throw new Error(reason);
      // Writes never wait for the archive, and what it holds stays there as a history of its own.
      logger.warn('founding a cluster without a look at its archive', { error: reason });
      return false;
    } finally {
      timer?.cancel();
    }
  }

  #takePlace({ via, place, setAside: keepsData }: Extract<Decision, { action: 'take place' }>): MemberOrigin {
    const { logger, disk, paths } = this.#parts;
    if (this.#unusable !== undefined) {
      assert(keepsData !== undefined, 'data is set aside only on evidence');
      checkRoomBeside(disk, paths);
      permit(logger, keepsData);
    }
    if (place.isLearner) this.#recordJoin(place);
    const fields = { 'local-member-id': hex64(place.id) };
    if (hasStarted(place))
      logger.warn('this member has been started before; rejoining without its previous data', fields);
    else logger.info('taking the place that the cluster lists for this member', fields);
    return this.#enter({ memberId: place.id, clusterId: via.standing.clusterId }, via.standing.members);
  }

  #enter({ memberId, clusterId }: OpenedIdentity, remotes: readonly ClusterMember[]): MemberOrigin {
    const { paths } = this.#parts;
    if (this.#seeds?.roster && !readJoinRecord(paths)) writeJoinRecord(paths, { memberId, clusterId });
    return { identity: { memberId, clusterId, founding: undefined, remotes }, foundedWith: [] };
  }

  async #join({
    via,
    replaces,
    setAside: keepsData,
  }: Extract<Decision, { action: 'join' }>): Promise<MemberOrigin> {
    const { network, logger, disk, paths, mayReplace } = this.#parts;
    const { ownUrls } = this.#seeds as Seeds;
    const peer = via[this.#attempts++ % via.length]!;
    const failed = (what: string) => (error: Error) => {
      throw error instanceof FatalError ? error : new Error(`cannot ${what}: ${error.message}`);
    };
    if (this.#unusable !== undefined) checkRoomBeside(disk, paths);
    if (mayReplace) this.#recordJoin(peer.standing.members.find(({ id }) => id === replaces[0]?.id));
    // Remove the old identity first, so that the quorum never counts both identities.
    for (const removal of replaces) {
      const { id } = removal;
      if (!this.#permitted.has(id)) permit(logger, removal);
      this.#permitted.add(id);
      await network
        .change(peer, { kind: 'remove', id })
        .catch(failed(`remove the former identity ${hex64(id)}`));
      logger.info('self-heal: removed the former identity', { 'removed-member-id': hex64(id) });
    }
    const { memberId, members: remotes } = await addLearner(
      (change) => network.change(peer, change),
      ownUrls,
    ).catch(failed('add this member as a learner'));
    logger.info(`${mayReplace ? 'self-heal: ' : ''}added this member as a learner`, {
      'local-member-id': hex64(memberId),
    });
    if (keepsData !== undefined && hasData(disk, paths)) permit(logger, keepsData);
    return this.#enter({ memberId, clusterId: peer.standing.clusterId }, remotes);
  }
}
