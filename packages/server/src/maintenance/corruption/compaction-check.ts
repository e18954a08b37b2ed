// `--compact-hash-check-enabled`: each member hashes its store at every compaction, and the leader compares those hashes. All
// members apply the same compactions, so they need not be at the leader's current revision.
import { errors, hex64 } from '@quorate/base';
import type { RevisionHash } from '@quorate/storage';
import type { PeerHash } from '../../peer/requests/hash.ts';
import { raiseCorruptAlarm } from './alarm.ts';
import { type Asking, askAll } from './ask-all.ts';
import { outvoted } from './compare.ts';

export class CompactionCheck {
  readonly #asking: Asking;
  /** The newest revision at which all members were found to be equal, or the alarm was raised. */
  #checkedRevision = 0;

  constructor(asking: Asking) {
    this.#asking = asking;
  }

  /**
   * Compares the hashes of the newest compaction. It tries older compactions only if some member has no hash for a newer one.
   * Rejects if leadership was lost meanwhile.
   */
  async run(): Promise<void> {
    const { member, logger } = this.#asking;
    const unchecked = member.kv
      .compactionHashRevisions()
      .filter((revision) => revision > this.#checkedRevision);
    let compared = 0;
    for (const revision of unchecked) {
      const own = await member.kv.hashByRevision(revision);
      if (own.isIncomparable === true) continue;
      const answers = await askAll(this.#asking, revision);
      if (member.isStopping() || !member.isLeader()) throw errors.leaderChanged;
      compared++;
      if (!this.#isSettled(own, answers)) continue;
      this.#checkedRevision = revision;
      break;
    }
    logger.info('finished compaction hash check', {
      'number-of-hashes-checked': compared,
      'number-of-hashes': unchecked.length,
    });
  }

  /** Whether the result is conclusive, so that older compactions need not be compared. */
  #isSettled(own: RevisionHash, answers: ReadonlyMap<bigint, PeerHash>): boolean {
    const { member, logger } = this.#asking;
    const members = member.membership.members().length;
    const votes = new Map([[member.memberId, own.hash]]);
    for (const [id, { hash, compactRevision }] of answers) {
      if (compactRevision === own.compactRevision) votes.set(id, hash);
      else {
        logger.warn("skipped a peer's compaction hash: its previous compact revision differs", {
          'remote-peer-id': hex64(id),
          'compact-revision': own.hashRevision,
        });
      }
    }
    const differing = outvoted(votes, members);
    for (const id of differing) {
      logger.error('detected compaction hash mismatch', {
        'member-id': hex64(id),
        'compact-revision': own.hashRevision,
        'leader-hash': own.hash,
        'member-hash': votes.get(id),
      });
      raiseCorruptAlarm(member, id, logger);
    }
    return differing.length > 0 || votes.size === members;
  }
}
