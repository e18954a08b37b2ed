// --join: adds this member as a learner, starts it, and promotes it once it has caught up and its peers can reach it.
// A learner has no vote, so no failure before the promotion can cost the cluster its quorum.
import { setTimeout as sleep } from 'node:timers/promises';
import { FatalError, hex64, nodeDisk, systemClock } from '@quorate/base';
import type { Member } from '@quorate/proto';
import { Wal } from '@quorate/storage';
import { JoinClient, NotYet, type Roster } from '../bootstrap/join-client.ts';
import {
  deleteJoinRecord,
  discardJoin,
  hasStoredData,
  type JoinRecord,
  readJoinRecord,
  writeJoinRecord,
} from '../bootstrap/join-record.ts';
import type { ServerConfig } from '../config/index.ts';
import type { JoinSettings } from '../config/join-settings.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import { type DataPaths, dataPaths, lockDataDir, makeDataDirs } from '../datadir/data-dir.ts';
import type { Logger } from '../log/logger.ts';

export interface StartOptions {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly onFatal: (error: FatalError) => void;
  readonly signal: AbortSignal | undefined;
  /** Called with the hex ID of a member that has opened a stream to this member's peer port. */
  readonly onPeerStream?: (from: string) => void;
}

interface Running {
  readonly member: MemberApi;
  stop(): Promise<void>;
}

type Start<S> = (options: StartOptions) => Promise<S>;

const RETRY_INTERVAL_MS = 500;
/** Members dial a new peer several times a second. If none arrives in this time, none will. */
const CONTACT_TIMEOUT_MS = 30_000;
const ROLLBACK_TIMEOUT_MS = 30_000;

/** Starts a member, joining first if --join is set and the member has not joined yet. @throws FatalError */
export async function startOrJoin<S extends Running>(options: StartOptions, start: Start<S>): Promise<S> {
  const { config } = options;
  const paths = dataPaths(config.dataDir, config.walDir);
  if (config.join === undefined) {
    const server = await start(options);
    // The operator has taken over an unfinished join, so a later --join must not discard this data.
    deleteJoinRecord(paths);
    return server;
  }
  makeDataDirs(nodeDisk, paths);
  const existing: StartOptions = { ...options, config: { ...config, initialClusterState: 'existing' } };
  if (readJoinRecord(paths) === undefined && Wal.exists(nodeDisk, paths.walDir)) {
    options.logger.info('ignoring --join because the data directory already belongs to a cluster');
    return start(existing);
  }
  try {
    return await new Join(existing, config.join, paths, start).run();
  } catch (cause) {
    options.signal?.throwIfAborted();
    throw new FatalError(`cannot join ${config.join.endpoints.join(',')}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

class Join<S extends Running> {
  readonly #options: StartOptions;
  readonly #timeoutMs: number;
  readonly #paths: DataPaths;
  readonly #start: Start<S>;
  readonly #client: JoinClient;
  /** Aborted with the reason why the join has failed. */
  readonly #failure = new AbortController();
  readonly #contacts = new Set<string>();
  #waitingFor = 'the cluster did not respond';
  #mayBeVoter = false;
  #fatal: FatalError | undefined;
  #isFinished = false;

  constructor(options: StartOptions, settings: JoinSettings, paths: DataPaths, start: Start<S>) {
    this.#options = options;
    this.#timeoutMs = settings.timeoutMs;
    this.#paths = paths;
    this.#start = start;
    this.#client = new JoinClient(settings);
  }

  async run(): Promise<S> {
    const { signal } = this.#options;
    const cancel = (): void => this.#failure.abort(signal?.reason);
    const timer = systemClock.setTimer(this.#timeoutMs, () =>
      this.#failure.abort(new Error(`--join-timeout expired: ${this.#waitingFor}`)),
    );
    signal?.addEventListener('abort', cancel);
    try {
      const place = await this.#locked(() => this.#retry(() => this.#register(), this.#failure.signal));
      const server = await this.#complete(place);
      if (this.#fatal !== undefined) {
        await server.stop();
        throw this.#fatal;
      }
      this.#isFinished = true;
      return server;
    } finally {
      timer.cancel();
      signal?.removeEventListener('abort', cancel);
    }
  }

  /** Finds this member in the cluster, or adds it. */
  async #register(): Promise<JoinRecord & Roster> {
    const { config, logger } = this.#options;
    const record = readJoinRecord(this.#paths);
    this.#mayBeVoter = record !== undefined && Wal.exists(nodeDisk, this.#paths.walDir);
    let roster: Roster;
    try {
      roster = await this.#client.list();
    } catch (error) {
      // After a crash just past the promotion, the cluster may need this member's vote to respond at all.
      if (record !== undefined && this.#mayBeVoter) return { ...record, members: [] };
      throw error;
    }
    if (record !== undefined) {
      if (record.clusterId !== roster.clusterId) {
        throw new Error(
          `${config.dataDir} holds an unfinished join of cluster ${hex64(record.clusterId)}, not ${hex64(roster.clusterId)}`,
        );
      }
      if (roster.members.some(({ ID }) => ID === record.memberId)) return { ...record, ...roster };
      discardJoin(this.#paths);
      this.#mayBeVoter = false;
    }
    if (hasStoredData(this.#paths))
      throw new Error(
        `${this.#paths.snapDir} holds data without a WAL; check --wal-dir, or use an empty --data-dir`,
      );
    const unstarted = findUnstartedLearner(roster.members, config);
    const { learner, members } = unstarted
      ? { ...roster, learner: unstarted }
      : await this.#client.addLearner(config.initialAdvertisePeerUrls);
    const place = { clusterId: roster.clusterId, memberId: learner.ID, members };
    writeJoinRecord(this.#paths, place);
    logger.info('added this member as a learner', { 'local-member-id': hex64(learner.ID) });
    return place;
  }

  async #complete({ memberId, members }: JoinRecord & Roster): Promise<S> {
    const { logger } = this.#options;
    let server: S | undefined;
    try {
      server = await this.#catchUp(memberId, members);
      const running = server;
      await this.#retry(() => this.#promote(running.member), this.#failure.signal);
    } catch (error) {
      const outcome = await this.#retry(
        () => this.#removeLearner(memberId),
        AbortSignal.timeout(ROLLBACK_TIMEOUT_MS),
      ).catch(() => 'unknown' as const);
      if (outcome === 'removed' || server === undefined || (outcome === 'unknown' && !this.#mayBeVoter)) {
        await server?.stop();
        if (outcome === 'removed') await this.#locked(async () => discardJoin(this.#paths));
        const state =
          outcome === 'removed'
            ? 'The learner was removed again, so the membership is unchanged'
            : `This member is still registered: run the command again, or "etcdctl member remove ${hex64(memberId)}"`;
        throw new Error(`${(error as Error).message}. ${state}`);
      }
      if (outcome === 'unknown') {
        // Stopping a member that may have a vote could cost the quorum.
        logger.warn(
          'cannot confirm the promotion; check "etcdctl member list", and restart this member if it is a learner',
          { error },
        );
        return server;
      }
    }
    deleteJoinRecord(this.#paths);
    logger.info('joined the cluster as a voting member', { 'local-member-id': hex64(memberId) });
    return server;
  }

  /** The start resolves when the member has applied an entry of its own, and thus everything before it. */
  #catchUp(memberId: bigint, members: readonly Member[]): Promise<S> {
    const { config, logger, onFatal } = this.#options;
    const pairs = members.flatMap(({ ID, peerURLs }) =>
      peerURLs.map((url) => `${ID === memberId ? config.name : hex64(ID)}=${url}`),
    );
    this.#waitingFor = this.#unreachable();
    setTimeout(() => {
      if (this.#contacts.size === 0 && !this.#mayBeVoter) this.#failure.abort(new Error(this.#unreachable()));
    }, CONTACT_TIMEOUT_MS).unref();
    return this.#start({
      config: { ...config, initialCluster: pairs.join(',') || config.initialCluster },
      logger,
      signal: this.#failure.signal,
      onPeerStream: (from) => {
        if (this.#isFinished) return;
        if (this.#contacts.size === 0) this.#waitingFor = 'this member has not caught up with the leader';
        this.#contacts.add(from);
      },
      onFatal: (error) => {
        if (this.#isFinished) return onFatal(error);
        this.#fatal = error;
        this.#failure.abort(error);
      },
    });
  }

  async #promote(member: MemberApi): Promise<void> {
    const members = member.membership.members();
    if (members.some(({ id, isLearner }) => id === member.memberId && !isLearner)) return;
    // A learner with a wrong peer URL still catches up, over the connections that it opens itself.
    const voters = members.filter(({ isLearner }) => !isLearner);
    if (2 * voters.filter(({ id }) => this.#contacts.has(hex64(id))).length <= voters.length)
      throw new NotYet(this.#unreachable());
    this.#mayBeVoter = true;
    await this.#client.promote(
      member.memberId,
      members.find(({ id }) => id === member.leaderId())?.clientURLs ?? [],
    );
    throw new NotYet('this member has not applied its promotion yet');
  }

  async #removeLearner(memberId: bigint): Promise<'removed' | 'voter'> {
    const { clusterId, members } = await this.#client.list();
    if (clusterId !== readJoinRecord(this.#paths)?.clusterId) throw new Error('another cluster responded');
    const listed = members.find(({ ID }) => ID === memberId);
    if (listed?.isLearner === false) return 'voter';
    if (listed !== undefined) await this.#client.remove(memberId);
    return 'removed';
  }

  #unreachable(): string {
    const urls = this.#options.config.initialAdvertisePeerUrls.join(',');
    return `the other members have not connected to ${urls}; check --initial-advertise-peer-urls, --listen-peer-urls, firewalls and peer certificates`;
  }

  async #retry<T>(step: () => Promise<T>, signal: AbortSignal): Promise<T> {
    let logged = '';
    for (;;) {
      signal.throwIfAborted();
      try {
        return await step();
      } catch (error) {
        if (!(error instanceof NotYet)) throw error;
        if (error.message !== logged)
          this.#options.logger.info('waiting to join the cluster', { reason: error.message });
        logged = error.message;
        this.#waitingFor = error.message;
      }
      await sleep(RETRY_INTERVAL_MS);
    }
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
  members: readonly Member[],
  { name, initialAdvertisePeerUrls: urls }: ServerConfig,
): Member | undefined {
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
    `member ${hex64(clash.ID)} already has this ${sharesUrl ? '--initial-advertise-peer-urls' : '--name'}; ` +
      `choose another, or run "etcdctl member remove ${hex64(clash.ID)}" if this member replaces it`,
  );
}
