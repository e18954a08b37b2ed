// Gathers the facts from which the evidence gate decides whether a member may change its own peer URL.
import { compareHistories } from '@quorate/storage';
import { lists, sharesUrl } from '../../datadir/evidence/authority.ts';
import type { Step } from '../../datadir/evidence/gate.ts';
import type { RouteParts } from '../parts.ts';
import type { Instance } from '../route.ts';

export interface Move {
  /** The peer URLs that the cluster has for this member. */
  readonly listed: readonly string[];
  readonly step: Extract<Step, { step: 'change the peer URL' }>;
}

export class MoveEvidence {
  readonly #parts: RouteParts;
  readonly #formerUrls: readonly string[];
  #silentSinceMs: number | undefined;

  /** @param formerUrls those at which the member last served */
  constructor(parts: RouteParts, formerUrls: readonly string[]) {
    this.#parts = parts;
    this.#formerUrls = formerUrls;
  }

  /** @returns undefined if the member is removed, or reachable at its listed URLs */
  async gather(instance: Instance): Promise<Move | undefined> {
    const { clock, network, peerURLs, listed: configured = [] } = this.#parts;
    const { memberId, membership } = instance.member;
    const members = membership.members();
    const wasDialled = members.some(({ id }) => instance.wasDialledBy(id));
    const listed = members.find(({ id }) => id === memberId)?.peerURLs;
    if (wasDialled || listed === undefined || sharesUrl(listed, peerURLs)) return undefined;

    const [there, here] = await Promise.all([network.ask(listed), network.ask(peerURLs)]);
    // If this member was recovered from a copy, the original responds at the listed URL with the same ID but another history.
    const isSource =
      there.kind === 'member' &&
      here.kind === 'member' &&
      !['same', 'unknown'].includes(compareHistories(here.history, there.history));
    if (there.kind === 'member' && (there.memberId ?? memberId) === memberId && !isSource) return undefined;
    const seeds = await network.seeds().catch(() => undefined);
    const others = { members: members.filter(({ id }) => id !== memberId) };
    const isStarting = there.kind === 'silent' && there.sign === 'responded';
    this.#silentSinceMs = isStarting ? undefined : (this.#silentSinceMs ?? clock.nowMs());
    const step: Move['step'] = {
      step: 'change the peer URL',
      wasDialled,
      hasMoved: !sharesUrl(this.#formerUrls, peerURLs),
      isConfigured: members.length === 1 || lists(others, [...(seeds?.others.flat() ?? []), ...configured]),
      silentMs: clock.nowMs() - (this.#silentSinceMs ?? clock.nowMs()),
      leadsHere: here.kind === 'member' && here.memberId === memberId,
    };
    return { listed, step };
  }
}
