// Compares this member's keys with each Go member's, which have no digests. It only reports: a difference does not say which side is
// wrong, so it raises no alarm and starts no resync.
import { type Clock, hex64, type Timer } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { hashTimeoutMs, type PeerHash } from '../../peer/requests/hash.ts';
import { type Asking, readBarrier } from './ask-all.ts';
import { GO_COMPARISON_MS, GO_COMPARISON_PAUSE_FACTOR, GO_RECHECK_MS } from './limits.ts';

interface Finding {
  /**
   * `behind`: the peer has the same keys up to its own revision. `unknown`: it
   * lags behind a compaction, so they cannot be compared.
   */
  readonly kind: 'equal' | 'different' | 'behind' | 'unknown';
  readonly revision: number;
  readonly compactRevision: number;
}

type AskingGo = Asking & {
  readonly member: Pick<MemberApi, 'onReady' | 'runsGo' | 'goComparisons' | 'appliedIndex'>;
};
type Result = 'agreed' | 'differed' | 'inconclusive';
type Persist = (id: bigint, differs: boolean) => Promise<void>;

export class GoComparison {
  readonly #asking: AskingGo;
  readonly #clock: Clock;
  readonly #differs: Map<bigint, boolean>;
  /** Each peer's last finding, and since when it has been the same. */
  readonly #previous = new Map<bigint, { readonly finding: Finding; readonly sinceMs: number }>();
  readonly #persist: Persist;
  /** The store's revision when this member became ready; Infinity until then. */
  #startRevision = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;
  #stopped = false;

  /** @param differs receives the result for each Go member that has been compared */
  constructor(asking: AskingGo, clock: Clock, differs: Map<bigint, boolean>, persist: Persist) {
    this.#persist = persist;
    this.#asking = asking;
    this.#clock = clock;
    this.#differs = differs;
    asking.member.onReady(() => {
      this.#startRevision = asking.member.kv.revision;
    });
    this.#schedule(GO_RECHECK_MS);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    if (this.#stopped) return;
    this.#timer = this.#clock.setTimer(delayMs, () => {
      void this.run().then((pauseMs) => this.#schedule(pauseMs));
    });
  }

  /** Compares once with every Go member. Never rejects. @returns the pause until the next round */
  async run(): Promise<number> {
    const { member, logger } = this.#asking;
    // Skip members without a name, which have never caught up.
    const peers = member.membership.members().filter(({ id, name }) => name !== '' && member.runsGo(id));
    for (const known of [this.#previous, this.#differs]) {
      for (const id of known.keys()) if (!peers.some((peer) => peer.id === id)) known.delete(id);
    }
    let pauseMs = peers.length === 0 ? GO_RECHECK_MS : GO_COMPARISON_MS;
    let isUnconfirmed = false;
    for (const peer of peers) {
      const startedMs = this.#clock.nowMs();
      try {
        const finding = await this.#compare(peer);
        pauseMs = Math.max(pauseMs, GO_COMPARISON_PAUSE_FACTOR * (this.#clock.nowMs() - startedMs));
        this.#count(this.#judge(peer.id, finding), finding.revision);
        const differs = this.#differs.get(peer.id);
        // Only `equal` clears a recorded difference. After a restart, a peer that
        // is `behind` may be the one that skipped a write.
        if (!this.#stopped && (differs === true || finding.kind === 'equal'))
          await this.#persist(peer.id, differs === true);
        isUnconfirmed ||= finding.kind === 'different' && differs !== true;
      } catch (error) {
        this.#count('inconclusive');
        logger.debug('cannot compare keys with a Go etcd member', {
          'remote-peer-id': hex64(peer.id),
          error: String(error),
        });
      }
    }
    return isUnconfirmed ? GO_RECHECK_MS : pauseMs;
  }

  async #hashOf(peer: ClusterMember, revision: number): Promise<PeerHash> {
    const { member, ask } = this.#asking;
    const timeoutMs = hashTimeoutMs(this.#asking.timeoutMs, member.backend);
    const response = await ask({
      urls: peer.peerURLs,
      clusterId: member.clusterId,
      revision,
      timeoutMs,
      probe: false,
    });
    if (response.kind !== 'hash')
      throw new Error(response.kind === 'failed' ? response.error : response.kind);
    if (revision !== 0) return { ...response.found, revision };
    // After a compaction at revision 0, Go etcd treats revision 0 as a request for that
    // compaction's hash. So ask again with an explicit revision.
    const isOutdated = response.found.compactRevision < 0 && member.kv.compactRevision >= 0;
    return isOutdated ? this.#hashOf(peer, Math.max(response.found.revision, 1)) : response.found;
  }

  async #compare(peer: ClusterMember): Promise<Finding> {
    const { member } = this.#asking;
    const { kv } = member;
    const { hash, revision, compactRevision } = await this.#hashOf(peer, 0);
    // After this, everything that the peer had applied is applied here.
    await readBarrier(member);
    const found = (kind: Finding['kind']): Finding => ({ kind, revision, compactRevision });
    if (revision > kv.revision) return found('different');
    if (this.#differsByBump(revision)) return found('different');
    const isCurrent = revision === kv.revision;
    if (!isCurrent && revision <= kv.compactRevision) return found('unknown');
    const own = await kv.hashByRevision(isCurrent ? 0 : revision);
    if (own.hashRevision !== revision || own.compactRevision !== compactRevision) {
      if (isCurrent) throw new Error('the compact revisions differ');
      return found('unknown');
    }
    if (own.hash !== hash) return found('different');
    return found(isCurrent ? 'equal' : 'behind');
  }

  /** An entry adds at most one revision, so no lag explains such a distance. */
  #differsByBump(peerRevision: number): boolean {
    const { member } = this.#asking;
    return Math.abs(member.kv.revision - peerRevision) > member.appliedIndex();
  }

  #causeOf(peerRevision: number): string {
    return this.#differsByBump(peerRevision)
      ? 'the members were restored with different --bump-revision values; restore all of them with the same one'
      : 'it applied an entry differently';
  }

  /**
   * A difference must be found twice. A peer that stays behind without progress is reported
   * too, because one that skipped the last write only seems to lag.
   */
  #judge(id: bigint, finding: Finding): Result {
    const { member, logger } = this.#asking;
    const { kind, revision, compactRevision } = finding;
    const nowMs = this.#clock.nowMs();
    const previous = this.#previous.get(id);
    const isRepeated = previous?.finding.kind === kind;
    const isUnchanged =
      isRepeated &&
      previous.finding.revision === revision &&
      previous.finding.compactRevision === compactRevision;
    const sinceMs = isUnchanged ? previous.sinceMs : nowMs;
    this.#previous.set(id, { finding, sinceMs });
    const fields = {
      'remote-peer-id': hex64(id),
      'remote-peer-revision': revision,
      'local-member-revision': member.kv.revision,
    };
    if (kind === 'different' ? isRepeated : kind !== 'equal' && nowMs - sinceMs >= GO_COMPARISON_MS) {
      this.#differs.set(id, true);
      logger.error('keys differ from a Go etcd member; nothing is overwritten', {
        ...fields,
        reason: kind === 'different' ? this.#causeOf(revision) : 'it skipped a write, or is stuck',
        advice:
          'save a snapshot of each member with --consistency s, then follow "If members differ" in the migration guide',
      });
      // Do not count a stalled peer as `differed`. It may merely be partitioned from its leader, and the count cannot be undone.
      return kind === 'different' ? 'differed' : 'inconclusive';
    }
    if (kind !== 'equal' && kind !== 'behind') return 'inconclusive';
    if (this.#differs.get(id) === true) logger.info('keys match the Go etcd member again', fields);
    this.#differs.set(id, false);
    return 'agreed';
  }

  #count(result: Result, revision = 0): void {
    const totals = this.#asking.member.goComparisons;
    totals[result]++;
    totals.sinceMs ||= this.#clock.wallMs();
    if (result === 'agreed') totals.revision = Math.max(totals.revision, revision);
    totals.newRevisions = Math.max(0, totals.revision - this.#startRevision);
  }
}
