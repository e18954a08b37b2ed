// --join: one attempt through the client API of a running cluster, which is rolled back if it fails or takes too long.

import { FatalError, hex64, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { Wal } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import type { JoinSettings } from '../../config/join-settings.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Logger } from '../../contracts/logger.ts';
import { type DataPaths, dataPaths, lockDataDir, makeDataDirs } from '../../datadir/data-dir.ts';
import { objectionTo, permit } from '../../datadir/evidence/gate.ts';
import type { RunningInstance } from '../instance/instance.ts';
import { RetryPacer } from '../retry-pacer.ts';
import type { Attempt, AttemptContext, Route } from '../route.ts';
import type { LifecycleState } from '../state.ts';
import { addLearner, NotYet, promote, retry, unreachable } from './engine.ts';
import { JoinClient, type Roster } from './join-client.ts';
import {
  deleteJoinRecordInBackground,
  discardJoin,
  hasStoredData,
  type JoinRecord,
  readJoinRecord,
  writeJoinRecord,
} from './join-record.ts';

/** Members dial a new peer several times a second. If none arrives in this time, none will. */
const CONTACT_TIMEOUT_MS = 30_000;
const ROLLBACK_TIMEOUT_MS = 30_000;

interface JoinParts {
  readonly config: ServerConfig;
  readonly settings: JoinSettings;
  readonly logger: Logger;
  readonly state: LifecycleState;
}

/** Undefined if the member has joined before. @throws FatalError */
export function joinRoute(parts: JoinParts): Route<RunningInstance> | undefined {
  const paths = dataPaths(parts.config.dataDir, parts.config.walDir);
  makeDataDirs(nodeDisk, paths);
  if (readJoinRecord(paths) === undefined && Wal.exists(nodeDisk, paths.walDir)) {
    parts.logger.info('ignoring --join because the data directory already belongs to a cluster');
    return undefined;
  }
  return {
    heals: () => false,
    next: async (context) => {
      try {
        if (context.failure !== undefined) throw context.failure;
        return await new Join(parts, paths, context).begin();
      } catch (cause) {
        const message = `cannot join ${parts.settings.endpoints.join(',')}: ${(cause as Error).message}`;
        throw new FatalError(message, { cause });
      }
    },
  };
}

class Join {
  readonly #parts: JoinParts;
  readonly #paths: DataPaths;
  readonly #context: AttemptContext<RunningInstance>;
  readonly #client: JoinClient;
  readonly #pacer: RetryPacer;
  readonly #timers: NodeJS.Timeout[] = [];
  #waitingFor = (): string => this.#pacer.reason || 'the cluster did not respond';
  #mayBeVoter = false;

  constructor(parts: JoinParts, paths: DataPaths, context: AttemptContext<RunningInstance>) {
    this.#parts = parts;
    this.#paths = paths;
    this.#context = context;
    this.#client = new JoinClient(parts.settings);
    this.#pacer = new RetryPacer({ ...parts, clock: systemClock }, (reason) =>
      parts.logger.info('waiting to join the cluster', { reason }),
    );
  }

  async begin(): Promise<Attempt> {
    const { config, settings, state } = this.#parts;
    const { signal, fail } = this.#context;
    const end = (): void => {
      for (const timer of this.#timers) clearTimeout(timer);
    };
    state.enter('joining', `adding this member through ${settings.endpoints}`);
    this.#after(settings.timeoutMs, () => fail(new Error(`--join-timeout expired: ${this.#waitingFor()}`)));
    const { memberId, members } = await this.#locked(() =>
      retry(this.#pacer, signal, () => this.#register()),
    ).catch((error: unknown) => {
      end();
      throw error;
    });
    state.explain(`catching up as the learner ${hex64(memberId)}`);
    const noContact = unreachable(config.initialAdvertisePeerUrls);
    const hasContact = (): boolean => this.#context.instance()?.wasDialled() === true;
    this.#waitingFor = () => (hasContact() ? 'this member has not caught up with the leader' : noContact);
    this.#after(CONTACT_TIMEOUT_MS, () => {
      if (!hasContact() && !this.#mayBeVoter) fail(new Error(noContact));
    });
    const pairs = members.flatMap(({ id, peerURLs }) =>
      peerURLs.map((url) => `${id === memberId ? config.name : hex64(id)}=${url}`),
    );
    return {
      settings: { initialClusterState: 'existing', initialCluster: pairs.join(',') || config.initialCluster },
      complete: async (learner) => {
        this.#waitingFor = () => state.reason;
        const peerURLs = config.initialAdvertisePeerUrls;
        await promote({ peerURLs, state }, learner, this.#pacer, signal, () => this.#promote(memberId));
        await this.#finish(memberId);
      },
      rollBack: (error, member) => this.#rollBack(memberId, error as Error, member),
      end,
    };
  }

  /** Finds this member in the cluster, or adds it. */
  async #register(): Promise<JoinRecord & Roster> {
    const { config, logger } = this.#parts;
    const record = readJoinRecord(this.#paths);
    this.#mayBeVoter = record !== undefined && Wal.exists(nodeDisk, this.#paths.walDir);
    let roster: Roster;
    try {
      roster = await this.#client.list();
    } catch (error) {
      // Start without a member list: after a crash just past the promotion, the cluster may need this member's vote to respond.
      if (record !== undefined && this.#mayBeVoter) return { ...record, members: [] };
      throw error;
    }
    if (record !== undefined) {
      if (record.clusterId !== roster.clusterId) {
        throw new Error(
          `${config.dataDir} holds an unfinished join of cluster ${hex64(record.clusterId)}, not ${hex64(roster.clusterId)}`,
        );
      }
      const isListed = roster.members.some(({ id }) => id === record.memberId);
      if (isListed) return { ...record, ...roster };
      permit(logger, { step: 'discard an unfinished join', isListed });
      discardJoin(this.#paths);
      this.#mayBeVoter = false;
    }
    if (hasStoredData(this.#paths))
      throw new Error(
        `${this.#paths.snapDir} holds data without a WAL; check --wal-dir, or use an empty --data-dir`,
      );
    const unstarted = findUnstartedLearner(roster.members, config);
    const added = unstarted
      ? { memberId: unstarted.id, members: roster.members }
      : await addLearner((change) => this.#client.change(change), config.initialAdvertisePeerUrls);
    const place = { clusterId: roster.clusterId, ...added };
    writeJoinRecord(this.#paths, place);
    logger.info('added this member as a learner', { 'local-member-id': hex64(added.memberId) });
    return place;
  }

  async #promote(id: bigint): Promise<void> {
    const member = this.#context.instance()?.member;
    const leader = member?.membership.member(member.leaderId());
    this.#mayBeVoter = true;
    await this.#client.promote(id, leader?.clientURLs ?? []);
  }

  async #finish(memberId: bigint): Promise<void> {
    await deleteJoinRecordInBackground(this.#paths);
    this.#parts.logger.info('joined the cluster as a voting member', { 'local-member-id': hex64(memberId) });
  }

  async #rollBack(
    memberId: bigint,
    error: Error,
    member: { readonly isServing: boolean; stop(): Promise<void> },
  ): Promise<void> {
    const deadline = new AbortController();
    this.#after(ROLLBACK_TIMEOUT_MS, () => deadline.abort());
    if (!member.isServing) await member.stop();
    const outcome = await retry(this.#pacer, deadline.signal, () => this.#removeLearner(memberId)).catch(
      () => 'unknown' as const,
    );
    if (member.isServing && outcome === 'voter') return this.#finish(memberId);
    if (member.isServing && outcome === 'unknown' && this.#mayBeVoter) {
      // Stopping a member that may have a vote could cost the quorum.
      this.#parts.logger.warn(
        'cannot confirm the promotion; check "etcdctl member list", and restart this member if it is a learner',
        { error },
      );
      return;
    }
    await member.stop();
    if (outcome === 'removed') await this.#locked(async () => discardJoin(this.#paths));
    const result =
      outcome === 'removed'
        ? 'The learner was removed again, so the membership is unchanged'
        : `This member is still registered: run the command again, or "etcdctl member remove ${hex64(memberId)}"`;
    throw new Error(`${error.message}. ${result}`);
  }

  async #removeLearner(memberId: bigint): Promise<'removed' | 'voter'> {
    const { clusterId, members } = await this.#client.list();
    if (clusterId !== readJoinRecord(this.#paths)?.clusterId) throw new Error('another cluster responded');
    const listed = members.find(({ id }) => id === memberId);
    if (listed?.isLearner === false) return 'voter';
    let remaining = members;
    if (listed !== undefined) {
      const claim = { by: 'own addition', isLearner: listed.isLearner } as const;
      permit(this.#parts.logger, { step: 'remove a member', id: memberId, claim });
      remaining = await this.#client.change({ kind: 'remove', id: memberId });
    }
    const step = {
      step: 'discard an unfinished join',
      isListed: remaining.some(({ id }) => id === memberId),
    } as const;
    const objection = objectionTo(step);
    if (objection !== undefined) throw new NotYet(objection);
    permit(this.#parts.logger, step);
    return 'removed';
  }

  /** Unlike the clock's timers, these keep the process alive while no port is open. */
  #after(delayMs: number, run: () => void): void {
    this.#timers.push(setTimeout(run, Math.min(delayMs, 2 ** 31 - 1)));
  }

  /** A second process on the same directory must not resume, or roll back, this one's join. */
  async #locked<T>(work: () => Promise<T>): Promise<T> {
    const lock = lockDataDir(nodeDisk, this.#paths);
    try {
      return await work();
    } finally {
      lock.release();
    }
  }
}

/** The learner that an attempt added just before a crash. @throws Error if another member has this name or peer URL */
function findUnstartedLearner(
  members: readonly ClusterMember[],
  { name, initialAdvertisePeerUrls: urls }: ServerConfig,
): ClusterMember | undefined {
  const sharesUrl = members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url)));
  if (
    sharesUrl?.isLearner &&
    sharesUrl.name === '' &&
    String(sharesUrl.peerURLs.toSorted()) === String(urls.toSorted())
  )
    return sharesUrl;
  const clash = sharesUrl ?? members.find((member) => member.name === name);
  if (clash === undefined) return undefined;
  throw new Error(
    `member ${hex64(clash.id)} already has this ${sharesUrl ? '--initial-advertise-peer-urls' : '--name'}; ` +
      `choose another, or run "etcdctl member remove ${hex64(clash.id)}" if this member replaces it`,
  );
}
