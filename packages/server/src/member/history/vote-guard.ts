// Keeps this member from electing a leader that lacks committed entries. Raft guarantees that by itself as long as no disk loses
// synced data, so this guard is needed only after a disk was reverted or a WAL was truncated.
import { hex64, Throttle } from '@quorate/base';
import type { LogPosition, PeerReport } from '../../contracts/peer-report.ts';
import { comparePositions, mayHold } from '../../datadir/evidence/log-position.ts';
import { clearAdvice } from '../../datadir/record.ts';
import { REJECTION_REPORT_INTERVAL_MS } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';

/** After truncating a torn WAL tail, a member waits this long for voters that are down before it votes without them. */
export const TORN_TAIL_WAIT_MS = 30_000;

type Context = Pick<
  MemberContext,
  'clock' | 'logger' | 'cluster' | 'node' | 'history' | 'lifecycle' | 'transport'
>;

export class VoteGuard {
  readonly #context: Context;
  readonly #startedMs: number;
  /** What each peer of this history has reported as committed. It stays known when that peer goes down. */
  readonly #committed = new Map<bigint, LogPosition>();
  /** The end of the log of each peer that responds. */
  readonly #last = new Map<bigint, LogPosition>();
  readonly #warnings = new Throttle(REJECTION_REPORT_INTERVAL_MS);

  constructor(context: Context) {
    this.#context = context;
    this.#startedMs = context.clock.nowMs();
  }

  /** @param report a response from the peer's own URL, if it has this member's history */
  responded(id: bigint, { committed, last }: PeerReport): void {
    if (committed !== undefined) this.#committed.set(id, committed);
    if (last !== undefined) this.#last.set(id, last);
  }

  silent(id: bigint): void {
    this.#last.delete(id);
  }

  /** The peer was removed, or belongs to another log. */
  forget(id: bigint): void {
    this.#committed.delete(id);
    this.#last.delete(id);
  }

  tick(): void {
    const { history, lifecycle, node } = this.#context;
    const { index } = history.doubt;
    if (index !== undefined && lifecycle.isReady && node.log.committed >= index) history.endDoubt();
  }

  /** Whether this member may support a candidate, including itself, whose log ends at `last`. */
  mayElect(last: LogPosition): boolean {
    const { node, cluster, clock, logger } = this.#context;
    const voters = cluster.votingMembers();
    // Nobody else could be elected.
    if (voters.length === 1 && voters[0]?.id === cluster.localId) return true;
    // If this member's log is complete, Raft's own comparison is enough.
    const reason = this.#objection(node.log.end) && this.#objection(last);
    if (reason === undefined) return true;
    if (this.#warnings.allows(clock.nowMs())) {
      logger.info('abstaining from the election', { reason });
    }
    return false;
  }

  /** Why a member whose log ends at `last` must not lead. */
  #objection(last: LogPosition): string | undefined {
    for (const [id, committed] of this.#committed) {
      if (!mayHold(last, committed))
        return `member ${hex64(id)} has committed index ${committed.index}, which the candidate lacks`;
    }
    const { doubt, paths } = this.#context.history;
    const { index } = doubt;
    if (index === undefined) return undefined;
    if (last.index < index)
      return `this member has lost entries up to index ${index}, which the candidate lacks too. If no member has them, stop this member, ${clearAdvice(paths, 'catchUp')} and start it again`;
    return index === 0 ? this.#objectionAfterTruncation(last) : undefined;
  }

  /** The truncated entries are on another voter if they were ever committed, so the best log of all voters has them. */
  #objectionAfterTruncation(last: LogPosition): string | undefined {
    const { cluster, clock, transport, history } = this.#context;
    // Stop waiting for absent voters eventually. A power failure tears only
    // unacknowledged entries, and must not block elections forever.
    if (clock.nowMs() - this.#startedMs >= TORN_TAIL_WAIT_MS) return undefined;
    for (const { id } of cluster.votingMembers()) {
      if (id === cluster.localId) continue;
      const theirs = this.#last.get(id);
      // A connection says nothing about a peer's log. It suffices only for a peer that will never report its log position.
      const reports = history.current?.id !== undefined && transport.softwareOf(id)?.isOurs === true;
      const isAbsent = theirs === undefined && (reports || transport.activeSinceMs(id) === undefined);
      if (isAbsent || (theirs !== undefined && comparePositions(theirs, last) > 0))
        return `this member has truncated its WAL, and member ${hex64(id)} may have the lost entries`;
    }
    return undefined;
  }
}
