// A member named by a CORRUPT alarm compares its hash with the others'. If a majority of all members agree on a different hash,
// it resyncs. If it matches the majority, it disarms the alarm. Otherwise the alarm stays, for an operator to resolve.
import { type Clock, hex64, type Timer } from '@quorate/base';
import type { ResyncOrder } from '../../datadir/record-fields.ts';
import { hasCorruptAlarm, lowerCorruptAlarm } from '../../maintenance/corruption/alarm.ts';
import { type Asking, askAll, readBarrier } from '../../maintenance/corruption/ask-all.ts';
import { MAX_RESYNCS, QUARANTINE_INTERVAL_MS } from '../../maintenance/corruption/limits.ts';
import { judge, withDigests } from '../../maintenance/corruption/verdict.ts';
import type { PeerHash } from '../../peer/requests/hash.ts';

export interface QuarantineOptions extends Asking {
  readonly clock: Clock;
  /** Resyncs that this process has attempted. Failed ones count, so that it also stops trying when no member can supply a store. */
  readonly resyncs: number;
  /** Whether Go etcd wrote a peer's data. All such peers together have one vote against this member. */
  readonly holdsGoData?: (id: bigint) => boolean;
  /** Persists the order and restarts the member. */
  readonly resync: (order: ResyncOrder) => void;
}

export class Quarantine {
  readonly #options: QuarantineOptions;
  readonly #unsubscribe: () => void;
  #timer: Timer | undefined;
  #looking = false;
  #ended = false;

  constructor(options: QuarantineOptions) {
    this.#options = options;
    this.#unsubscribe = options.member.onAlarm(() => this.#begin());
    this.#begin();
  }

  stop(): void {
    this.#ended = true;
    this.#unsubscribe();
    this.#timer?.cancel();
  }

  #begin(): void {
    const { member, logger } = this.#options;
    if (this.#looking || this.#ended || !hasCorruptAlarm(member, member.memberId)) return;
    logger.warn('quarantined: local data may be corrupt; rejecting reads', {
      'local-member-id': hex64(member.memberId),
    });
    this.#looking = true;
    this.#look();
  }

  #look(): void {
    this.look()
      .catch((error: Error) => {
        if (!this.#ended) {
          this.#options.logger.warn('failed to compare local data with peers', { error: error.message });
        }
      })
      .finally(() => this.#again());
  }

  #again(): void {
    const { member, clock, logger } = this.#options;
    if (this.#ended) return;
    if (!hasCorruptAlarm(member, member.memberId)) {
      this.#looking = false;
      logger.info('quarantine lifted', { 'local-member-id': hex64(member.memberId) });
      return;
    }
    this.#timer = clock.setTimer(QUARANTINE_INTERVAL_MS, () => this.#look());
  }

  /** Compares the hashes once and acts on the result. Rejects if they could not be compared. */
  async look(): Promise<void> {
    const { member, logger } = this.#options;
    const { memberId, kv } = member;
    // Equal hashes do not make a damaged store sound; damage-response.ts deals with it.
    if (member.backend.damage !== undefined) return;
    // The alarm stops writes: once it has been applied everywhere, all members are at the same revision.
    await readBarrier(member);
    const { hash, compactRevision, currentRevision } = await kv.hashByRevision(0);
    const own: PeerHash = { hash, compactRevision, revision: currentRevision };
    const answers = await askAll(this.#options, 0);
    if (this.#ended || !hasCorruptAlarm(member, memberId)) return;
    const byHash = judge(own, answers, member.membership.members().length, this.#options.holdsGoData);
    const verdict = withDigests(byHash, member.agreement.digests());
    const fields = {
      'local-member-id': hex64(memberId),
      'local-member-revision': own.revision,
      'local-member-compact-revision': own.compactRevision,
      'local-member-hash': own.hash,
    };
    switch (verdict.kind) {
      case 'sound':
        logger.info('local data matches the majority; disarming alarm', fields);
        lowerCorruptAlarm(member, memberId, logger);
        return;
      case 'unclear':
        logger.warn('no majority of the other members agrees; alarm remains active', fields);
        return;
      case 'corrupt':
        await this.#throwAway(verdict.agreeing, fields);
    }
  }

  async #throwAway(agreeing: readonly bigint[], fields: Readonly<Record<string, unknown>>): Promise<void> {
    const { member, logger, resyncs, resync } = this.#options;
    const { memberId, clusterId, membership } = member;
    if (resyncs >= MAX_RESYNCS) {
      logger.error('local data still differs from the majority after a resync; replace this member', fields);
      return;
    }
    // A leader is replaced by one whose data is known to be good.
    if (member.isLeader()) await member.moveLeader(agreeing[0] as bigint);
    const others = membership
      .members()
      .filter(({ id }) => id !== memberId)
      .map(({ id, peerURLs }) => ({ id, urls: peerURLs, isSource: agreeing.includes(id) }));
    logger.error('local data differs from the majority; starting resync', fields);
    this.stop();
    resync({ memberId, clusterId, others });
  }
}
