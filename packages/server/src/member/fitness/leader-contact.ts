// Measures for how long a follower has not heard from its leader, or a leader from a quorum. It counts ticks instead of time, so
// that a pause of this process is not mistaken for the silence of others.
import { majorityOf } from '@quorate/admin/voters';
import type { MemberParts } from '../member-parts.ts';

export class LeaderContact {
  readonly #parts: Pick<MemberParts, 'node' | 'cluster'>;
  /** The tick of each peer's latest message. */
  readonly #heard = new Map<bigint, number>();
  /** Peers that refuse connections. */
  readonly #gone = new Set<bigint>();
  #ticks = 0;
  #contactTick = 0;

  constructor(parts: Pick<MemberParts, 'node' | 'cluster'>) {
    this.#parts = parts;
  }

  get silentTicks(): number {
    if (this.#ticks - this.#contactTick > 1) this.#update();
    return this.#ticks - this.#contactTick;
  }

  silentTicksOf(id: bigint): number {
    return this.#ticks - (this.#heard.get(id) ?? 0);
  }

  heard(id: bigint): void {
    this.#heard.set(id, this.#ticks);
    if (this.#gone.size > 0) this.#gone.delete(id);
  }

  peerGone(id: bigint): void {
    this.#gone.add(id);
  }

  peerReachable(id: bigint): void {
    this.heard(id);
  }

  isGone(id: bigint): boolean {
    return this.#gone.has(id);
  }

  tick(): void {
    this.#update();
    this.#ticks++;
  }

  #update(): void {
    const { node } = this.#parts;
    const tick = node.isLeader ? this.#quorumTick() : this.#heard.get(node.leader);
    this.#contactTick = Math.max(this.#contactTick, tick ?? 0);
  }

  #quorumTick(): number | undefined {
    const { node, cluster } = this.#parts;
    if (node.isQuorumAlone) return this.#ticks;
    const { voters, majority } = majorityOf(cluster.members());
    const ticks = voters
      .map(({ id }) => (id === node.id ? this.#ticks : (this.#heard.get(id) ?? 0)))
      .sort((a, b) => b - a);
    return ticks[majority - 1];
  }
}
