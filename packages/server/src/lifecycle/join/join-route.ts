// --join permits one attempt to add this member through the client API of a running cluster. `findPlace` makes it, as for any other
// empty member. This route adds a deadline, and rolls the attempt back if it fails.

import { FatalError, hex64 } from '@quorate/base';
import { Wal } from '@quorate/storage';
import type { JoinSettings } from '../../config/join-settings.ts';
import type { MemberOrigin } from '../../contracts/healing.ts';
import { lockDataDir, makeDataDirs } from '../../datadir/data-dir.ts';
import { objectionTo, permit } from '../../datadir/evidence/gate.ts';
import type { RunningInstance } from '../instance/instance.ts';
import type { RouteParts } from '../parts.ts';
import { RetryPacer } from '../retry-pacer.ts';
import type { Attempt, AttemptContext, Route } from '../route.ts';
import { NotYet, promote, retry, unreachable } from './engine.ts';
import { findPlace } from './find-place.ts';
import { JoinClient } from './join-client.ts';
import { deleteJoinRecordInBackground, discardJoin, readJoinRecord } from './join-record.ts';

/** Members dial a new peer several times a second. If none arrives in this time, none will. */
const CONTACT_TIMEOUT_MS = 30_000;
const ROLLBACK_TIMEOUT_MS = 30_000;

/** Undefined if the member has joined before. @throws FatalError */
export function joinRoute(parts: RouteParts, settings: JoinSettings): Route<RunningInstance> | undefined {
  const { disk, paths } = parts;
  makeDataDirs(disk, paths);
  if (readJoinRecord(paths) === undefined && Wal.exists(disk, paths.walDir)) {
    parts.logger.info('ignoring --join because the data directory already belongs to a cluster');
    return undefined;
  }
  return {
    heals: () => false,
    next: async (context) => {
      try {
        if (context.failure !== undefined) throw context.failure;
        return await new Join(parts, settings, context).begin();
      } catch (cause) {
        const message = `cannot join ${settings.endpoints.join(',')}: ${(cause as Error).message}`;
        throw new FatalError(message, { cause });
      }
    },
  };
}

class Join {
  readonly #parts: RouteParts;
  readonly #timeoutMs: number;
  readonly #context: AttemptContext<RunningInstance>;
  readonly #client: JoinClient;
  readonly #pacer: RetryPacer;
  readonly #timers: NodeJS.Timeout[] = [];
  #mayBeVoter = false;

  constructor(parts: RouteParts, settings: JoinSettings, context: AttemptContext<RunningInstance>) {
    this.#parts = parts;
    this.#timeoutMs = settings.timeoutMs;
    this.#context = context;
    this.#client = new JoinClient(settings);
    this.#pacer = new RetryPacer(parts);
  }

  async begin(): Promise<Attempt> {
    const { peerURLs, state, disk, paths } = this.#parts;
    const { signal, fail } = this.#context;
    const end = (): void => {
      for (const timer of this.#timers) clearTimeout(timer);
    };
    let waitingFor = (): string => state.reason;
    this.#after(this.#timeoutMs, () => fail(new Error(`--join-timeout expired: ${waitingFor()}`)));
    const origin = await this.#findPlace().catch((error: unknown) => {
      end();
      throw error;
    });
    const { memberId } = origin.identity;
    this.#mayBeVoter = Wal.exists(disk, paths.walDir);
    const hasContact = (): boolean => this.#context.instance()?.wasDialled() === true;
    waitingFor = () =>
      hasContact() ? 'this member has not caught up with the leader' : unreachable(peerURLs);
    this.#after(CONTACT_TIMEOUT_MS, () => {
      if (!hasContact() && !this.#mayBeVoter) fail(new Error(unreachable(peerURLs)));
    });
    return {
      settings: { origin },
      complete: async (learner) => {
        waitingFor = () => state.reason;
        await promote(this.#parts, learner, this.#pacer, signal, () => this.#promote(memberId));
        await this.#finish(memberId);
      },
      rollBack: (error, member) => this.#rollBack(memberId, error as Error, member),
      end,
    };
  }

  async #findPlace(): Promise<MemberOrigin & { readonly identity: object }> {
    const { network, paths } = this.#parts;
    const origin = await findPlace(this.#parts, undefined, this.#context.signal).finally(() =>
      network.disconnect(),
    );
    if (origin?.identity !== undefined) return { ...origin, identity: origin.identity };
    throw new Error(`files have appeared in ${paths.dataDir}; start this member again`);
  }

  async #promote(id: bigint): Promise<void> {
    const member = this.#context.instance()?.member;
    const leader = member?.membership.member(member.leaderId());
    this.#mayBeVoter = true;
    await this.#client.promote(id, leader?.clientURLs ?? []);
  }

  async #finish(memberId: bigint): Promise<void> {
    await deleteJoinRecordInBackground(this.#parts.paths);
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
    if (outcome === 'removed') this.#discard();
    const result =
      outcome === 'removed'
        ? 'The learner was removed again, so the membership is unchanged'
        : `This member is still registered: run the command again, or "etcdctl member remove ${hex64(memberId)}"`;
    throw new Error(`${error.message}. ${result}`);
  }

  async #removeLearner(memberId: bigint): Promise<'removed' | 'voter'> {
    const { clusterId, members } = await this.#client.list();
    if (clusterId !== readJoinRecord(this.#parts.paths)?.clusterId)
      throw new Error('another cluster responded');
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

  /** A second process on the same directory may have resumed this join. */
  #discard(): void {
    const { disk, paths } = this.#parts;
    const lock = lockDataDir(disk, paths);
    try {
      discardJoin(paths);
    } finally {
      lock.release();
    }
  }
}
