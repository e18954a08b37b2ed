// Remembers the digests of the v3 and v2 stores after recent entries, and compares them with the peers' at equal indexes.
import { voteAmong } from '@quorate/admin/voters';
import { hex64 } from '@quorate/base';
import type { DigestStatus } from '../../contracts/agreement.ts';
import type { DigestReport, PeerReport } from '../../contracts/peer-report.ts';
import { DIGEST_ENTRIES } from '../limits.ts';
import { Listeners } from '../listeners.ts';
import type { MemberParts } from '../member-parts.ts';

/** Stands in for the v2 digest while a large deleted directory is being released. Real v2 digests are always odd. */
const UNKNOWN = 0;
/**
 * If no majority differs from this member, it reports `isInDoubt` only in the second round, so that the other side can go first.
 */
const ROUNDS_UNTIL_DOUBT = 2;

interface Peer {
  readonly instance: string;
  /** A digest at an index that this member has yet to apply. */
  waiting: DigestReport | undefined;
  last: { readonly differs: 'v3' | 'v2' | undefined; readonly agreesWith: readonly bigint[] } | undefined;
  /** Consecutive comparisons that differed. */
  rounds: number;
}

export class Digests {
  readonly mismatched = new Listeners<[]>();
  readonly #parts: Pick<MemberParts, 'kv' | 'v2' | 'cluster' | 'logger'>;
  /** A ring of pairs, v3 and v2. */
  readonly #ring = new Int32Array(2 * DIGEST_ENTRIES);
  readonly #peers = new Map<bigint, Peer>();
  /**
   * The first and last log index whose digests were recorded. Both are 0 until the replay has reached the store's consistent
   * index.
   */
  #firstIndex = 0;
  #lastIndex = 0;

  constructor(parts: Pick<MemberParts, 'kv' | 'v2' | 'cluster' | 'logger'>) {
    this.#parts = parts;
  }

  /** To be called after every entry, in order. */
  applied(index: number): void {
    const { kv, v2 } = this.#parts;
    if (index < kv.consistentIndex) return;
    const at = 2 * (index % DIGEST_ENTRIES);
    const tree = v2.digest;
    this.#ring[at] = kv.digest + kv.revision;
    this.#ring[at + 1] = tree === undefined ? UNKNOWN : tree | 1;
    if (this.#firstIndex === 0) this.#firstIndex = index;
    this.#lastIndex = index;
  }

  report(): DigestReport | undefined {
    const index = this.#lastIndex;
    const own = this.#at(index);
    return own && { index, ...own, agreesWith: this.#peersWhere(({ last }) => last?.differs === undefined) };
  }

  /** @param report the response of a peer with this history; undefined if it did not respond */
  received(id: bigint, report: PeerReport | undefined): void {
    if (report?.digest === undefined) {
      this.#peers.delete(id);
      return;
    }
    const { instance, digest } = report;
    const known = this.#peers.get(id);
    const peer =
      known?.instance === instance ? known : { instance, waiting: undefined, last: undefined, rounds: 0 };
    this.#peers.set(id, peer);
    // Keep the earlier digest. Otherwise a member that always lags would never reach the index of any.
    peer.waiting ??= digest;
    this.compare();
  }

  /** Compares the digests whose index has been reached. */
  compare(): void {
    for (const [id, peer] of this.#peers) {
      const theirs = peer.waiting;
      if (theirs === undefined || theirs.index > this.#lastIndex) continue;
      peer.waiting = undefined;
      const own = this.#at(theirs.index);
      if (own === undefined) continue;
      const isV2Known = own.v2 !== UNKNOWN && theirs.v2 !== UNKNOWN;
      const differs = isV2Known && own.v2 !== theirs.v2 ? 'v2' : own.v3 === theirs.v3 ? undefined : 'v3';
      if (differs !== undefined && peer.last?.differs === undefined) {
        const fields = { 'remote-peer-id': hex64(id), index: theirs.index, store: differs };
        this.#parts.logger.warn("a peer's data differs from this member's", fields);
      }
      peer.last = { differs, agreesWith: theirs.agreesWith };
      peer.rounds = differs === undefined ? 0 : peer.rounds + 1;
      if (differs !== undefined) this.mismatched.notify();
    }
  }

  status(): DigestStatus {
    const { cluster } = this.#parts;
    const vote = voteAmong(cluster.members().length);
    const equal = this.#peersWhere(({ last }) => last?.differs === undefined);
    const different = this.#peersWhere(({ last }) => last?.differs !== undefined);
    const groups = different.map((id) =>
      different.filter((other) => other === id || this.#peers.get(id)?.last?.agreesWith.includes(other)),
    );
    const isBacked = vote.isWonBy(equal.length + 1);
    const hasLasted = this.#peersWhere(({ rounds }) => rounds >= ROUNDS_UNTIL_DOUBT).length > 0;
    return {
      equal,
      different,
      outvotedBy: groups.find((group) => vote.isWonBy(group.length)) ?? [],
      isInDoubt: vote.isWonBy(different.length) || (!isBacked && hasLasted),
      isV2Disputed: !isBacked && this.#peersWhere(({ last }) => last?.differs === 'v2').length > 0,
    };
  }

  #at(index: number): { v3: number; v2: number } | undefined {
    if (index === 0 || index < this.#firstIndex || index <= this.#lastIndex - DIGEST_ENTRIES)
      return undefined;
    const at = 2 * (index % DIGEST_ENTRIES);
    return { v3: this.#ring[at] as number, v2: this.#ring[at + 1] as number };
  }

  /** Among the members that have been compared. */
  #peersWhere(holds: (peer: Peer) => boolean): bigint[] {
    const { cluster } = this.#parts;
    return [...this.#peers].flatMap(([id, peer]) =>
      peer.last !== undefined && cluster.member(id) !== undefined && holds(peer) ? [id] : [],
    );
  }
}
