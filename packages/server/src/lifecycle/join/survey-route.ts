// A member restarts on its data. If it has none or cannot use it, it surveys its peers, and does what `Permits` allows.

import { type FatalError, hex64 } from '@quorate/base';
import type { MemberOrigin, OpenedIdentity, UnusableData } from '../../contracts/healing.ts';
import { hasData } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { withQuorum } from '../decision/observation.ts';
import { asUnusable, expectWalDirectory, lacksStore, setAsideDirectories } from '../local-data.ts';
import type { RouteParts } from '../parts.ts';
import { RetryPacer } from '../retry-pacer.ts';
import type { Attempt, AttemptContext, Instance, Route } from '../route.ts';
import { NotYet, promote } from './engine.ts';
import { findPlace, RESTART } from './find-place.ts';
import { followMove } from './follow-move.ts';
import { homeUrls, judgeHome, recordHome } from './home.ts';
import { forgetPeers, isJoining } from './known-peers.ts';
import { watchStart } from './watch-start.ts';

export class SurveyRoute implements Route {
  readonly #parts: RouteParts;
  readonly #whenRemoved: 'wait' | 'fail';
  #homeWrites = Promise.resolve();

  constructor(parts: RouteParts, whenRemoved: 'wait' | 'fail') {
    this.#parts = parts;
    this.#whenRemoved = whenRemoved;
  }

  heals(error: FatalError): boolean {
    return this.#curable(error) !== undefined;
  }

  /** The failure, if this route has a cure for it. */
  #curable(failure: unknown): UnusableData | undefined {
    const unusable = asUnusable(failure);
    const keepsIdentity = unusable?.trouble === 'blank' || unusable?.trouble === 'relocated';
    return keepsIdentity || this.#parts.mayReplace ? unusable : undefined;
  }

  async next(context: AttemptContext<Instance>): Promise<Attempt> {
    const parts = this.#parts;
    // Finish recording the home first, because the directory may be set aside next.
    await this.#homeWrites;
    const origin = await this.#origin(context).finally(() => parts.network.disconnect());
    const { mayReplace } = parts;
    const watch = watchStart(parts, context);
    let isFollowing = origin.identity !== undefined;
    const onOpened = (identity: OpenedIdentity): void => {
      if (!mayReplace) return;
      watch.begin(identity);
      if (!isFollowing)
        void followMove(parts, identity.memberId, homeUrls(parts), context.instance, context.signal, () =>
          this.#recordHome(parts.peerURLs),
        );
      isFollowing = true;
    };
    return {
      settings: { origin: { ...origin, onOpened } },
      reportsEarlyFailure: !mayReplace,
      complete: async (learner) => {
        watch.end();
        const listed = learner.member.membership.member(learner.member.memberId)?.peerURLs ?? [];
        // With --self-heal, the former URLs stay in the record until `followMove` has told the cluster.
        const isAgreed = !mayReplace || sharesUrl(listed, parts.peerURLs);
        const recorded = this.#recordHome(isAgreed ? parts.peerURLs : undefined);
        // The start ends without waiting, because a signal during a start ends the process without a clean stop.
        if (!mayReplace) return;
        await recorded;
        context.signal.throwIfAborted();
        const paths = setAsideDirectories(parts.disk, parts.paths);
        if (paths.length > 0) {
          const { freeBytes } = parts.disk.space(parts.paths.dataDir);
          parts.logger.warn('self-heal: set-aside data takes up disk space', {
            paths,
            'free-bytes': freeBytes,
          });
        }
        if (!learner.member.isLearner()) return forgetPeers(parts);
        if (!isJoining(parts)) {
          const command = `etcdctl member promote ${hex64(learner.member.memberId)}`;
          return parts.logger.warn(
            `self-heal: this member was added as a learner, and stays one until "${command}"`,
          );
        }
        let requests = 0;
        await promote(parts, learner, new RetryPacer(parts), context.signal, () =>
          this.#requestPromotion(learner.member, requests++),
        );
        await forgetPeers(parts);
        parts.logger.info('self-heal: joined the cluster as a voting member', {
          'local-member-id': hex64(learner.member.memberId),
        });
      },
      end: () => {
        watch.end();
        parts.network.disconnect();
      },
    };
  }

  #recordHome(agreedUrls: readonly string[] | undefined): Promise<void> {
    this.#homeWrites = this.#homeWrites.then(() => recordHome(this.#parts, agreedUrls));
    return this.#homeWrites;
  }

  /** @throws the failure (rejects), unless a new identity is the remedy */
  async #origin({ failure, hasServed, signal }: AttemptContext<Instance>): Promise<MemberOrigin> {
    const parts = this.#parts;
    const unusable = this.#curable(failure);
    if (failure !== undefined && unusable === undefined) throw failure;
    if (unusable?.trouble === 'removed' && hasServed) {
      // An operator has removed the running member. Joining again would undo that, and so would a supervisor's restart.
      if (this.#whenRemoved === 'wait') await this.#idle(signal);
      throw failure;
    }
    if (unusable?.trouble === 'damaged log') expectWalDirectory(parts.disk, parts.paths);
    const restarts = unusable === undefined && hasData(parts.disk, parts.paths);
    const place = restarts ? undefined : await findPlace(parts, unusable, signal);
    if (place !== undefined) return place;
    const directory = judgeHome(parts);
    return { ...RESTART, directory, lacksStore: parts.mayReplace && lacksStore(parts.disk, parts.paths) };
  }

  /** Serves the probes until the server stops. */
  async #idle(signal: AbortSignal): Promise<void> {
    const { network, logger, state } = this.#parts;
    const close = await network.listen({
      standing: () => ({ kind: 'waiting', token: '', founds: undefined }),
      dialled: () => {},
    });
    const reason = 'this member was removed; stop it, or restart it to join again';
    state.enter('halted', reason);
    logger.warn(`self-heal: ${reason}`);
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
    close();
    signal.throwIfAborted();
  }

  async #requestPromotion(
    { memberId, clusterId, membership }: Instance['member'],
    turn: number,
  ): Promise<void> {
    const { network } = this.#parts;
    const voters = membership.members().filter(({ isLearner }) => !isLearner);
    const peers = await Promise.all(
      voters.map(async ({ peerURLs: urls }) => ({
        role: 'learned' as const,
        urls,
        standing: await network.ask(urls),
      })),
    );
    // The source of a copied cluster has the same cluster ID, but does not list this member.
    const via = withQuorum(peers).filter(
      ({ standing }) =>
        standing.clusterId === clusterId && standing.members.some(({ id }) => id === memberId),
    );
    if (via.length === 0) throw new NotYet('cannot promote this member: the cluster has no quorum');
    await network.change(via[turn % via.length]!, { kind: 'promote', id: memberId }).catch((error: Error) => {
      throw new NotYet(`cannot promote this member: ${error.message}`);
    });
  }
}
