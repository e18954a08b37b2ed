// Tells admission whether Raft, the apply loop and the store can take more writes.
import type { LogState } from '../admission/checks.ts';
import type { FitnessWatch } from '../fitness/fitness-watch.ts';
import type { Leadership } from '../leadership/leadership.ts';
import {
  BUSY_STORE_BYTES,
  MAX_APPLY_LAG_ENTRIES,
  MAX_BATCH_ENTRIES,
  MAX_PENDING_PROPOSALS,
  MAX_UNAPPLIED_BYTES,
} from '../limits.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';
import type { MemberContext } from '../member-parts.ts';
import type { Proposals } from './proposals.ts';

interface Parts extends Pick<MemberContext, 'node' | 'backend' | 'transport'> {
  readonly loop: ApplyLoop;
  readonly leadership: Leadership;
  readonly fitness: FitnessWatch;
  /** A function, because the proposals are created after the backlog that they drain. */
  readonly proposals: () => Proposals;
}

export class MemberLogState implements LogState {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  appliedIndex(): number {
    return this.#parts.loop.appliedIndex;
  }

  isCurrent(): boolean {
    return (this.#parts.leadership.ownReadIndex() ?? Number.POSITIVE_INFINITY) <= this.appliedIndex();
  }

  isStoreBusy(): boolean {
    return this.#parts.backend.pendingBytes > BUSY_STORE_BYTES;
  }

  hasLeader(): boolean {
    return this.#parts.node.obstacle('entry') === undefined;
  }

  isUnresponsive(): boolean {
    return this.#parts.fitness.holdsProposals;
  }

  hasEarlierTerm(): boolean {
    return this.#parts.proposals().hasEarlierTerm;
  }

  isPosting(): boolean {
    const { node, proposals, transport } = this.#parts;
    return proposals().inFlight > 0 && transport.isPostingProposal(node.leader) === true;
  }

  isApplyBehind(): boolean {
    const { loop, node, proposals } = this.#parts;
    return (
      node.log.committed - loop.appliedIndex > MAX_APPLY_LAG_ENTRIES ||
      loop.waitingBytes > MAX_UNAPPLIED_BYTES ||
      proposals().pending + MAX_BATCH_ENTRIES > MAX_PENDING_PROPOSALS
    );
  }

  mayChangeMembership(): boolean {
    const { loop, node, proposals } = this.#parts;
    return !loop.isMidEntry && node.obstacle('change') === undefined && !proposals().batchChangesMembership;
  }
}
