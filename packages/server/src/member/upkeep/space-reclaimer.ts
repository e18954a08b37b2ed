// Watches how much of the quota is in use. It warns at 80 %, and with --auto-compaction-mode=space compacts the oldest
// history. Unlike the timed compactors it is part of the member, because a write that outruns it has to wait for it.
import { Throttle } from '@quorate/base';
import { CompactionRequest } from '@quorate/proto';
import type { MemberContext } from '../member-parts.ts';
import type { Submit } from './quota-alarm.ts';

type Parts = Pick<
  MemberContext,
  'settings' | 'quota' | 'kv' | 'backend' | 'alarms' | 'node' | 'logger' | 'isPassive'
>;

const HIGH_SHARE = 0.8;
/**
 * The share of the quota at which a follower compacts. It is above `HIGH_SHARE` to let the leader act first. A follower cannot
 * rely on the leader, which may have other settings.
 */
const FOLLOWER_HIGH_SHARE = 0.9;
const WARNING_INTERVAL_MS = 10 * 60_000;
/** After this many compactions in a row that left no room, the current data is what fills the quota. */
const MAX_FUTILE_COMPACTIONS = 8;

export class SpaceReclaimer {
  readonly #parts: Parts;
  readonly #submit: Submit;
  #isBusy = false;
  /** The latest compaction, by anyone, that the backend's size reflects. */
  #settledRevision = -1;
  /** Usage after that compaction. */
  #floorBytes = 0;
  /** The cost of the largest write that has not fitted since then. */
  #wantedBytes = 0;
  #futileCompactions = 0;
  readonly #warnings = new Throttle(WARNING_INTERVAL_MS);

  constructor(parts: Parts, submit: Submit) {
    this.#parts = parts;
    this.#submit = submit;
  }

  get #compacts(): boolean {
    return this.#parts.settings.compactsForSpace && !this.#parts.isPassive();
  }

  /** Called for a write that does not fit. True if compaction may still make room, so no alarm is due yet. */
  requestSpace(costBytes: number): boolean {
    const { alarms, kv, quota } = this.#parts;
    if (!this.#compacts || alarms.noSpace || costBytes >= quota.limitBytes) return false;
    if (this.#settledRevision >= kv.revision || this.#futileCompactions >= MAX_FUTILE_COMPACTIONS)
      return false;
    this.#wantedBytes = Math.max(this.#wantedBytes, costBytes, 1);
    return true;
  }

  tick(nowMs: number): void {
    const { backend, kv, alarms, quota, node } = this.#parts;
    const usedBytes = backend.size().quotaBytes;
    if ((this.#compacts ? Math.min(usedBytes, this.#floorBytes) : usedBytes) >= HIGH_SHARE * quota.limitBytes)
      this.#warn(usedBytes, nowMs);
    if (usedBytes >= HIGH_SHARE * quota.limitBytes || this.#wantedBytes > 0) kv.expediteCompaction();
    if (!this.#compacts || this.#isBusy || kv.compacting) return;
    if (kv.compactRevision !== this.#settledRevision) {
      this.#settle();
      return;
    }
    // Live data alone may exceed the threshold. To avoid a compaction per write, wait until half of the remaining room is used.
    const markBytes = Math.max(
      (node.isLeader ? HIGH_SHARE : FOLLOWER_HIGH_SHARE) * quota.limitBytes,
      (this.#floorBytes + quota.limitBytes) / 2,
    );
    const isAlarmed = alarms.noSpace && usedBytes >= HIGH_SHARE * quota.limitBytes;
    if (kv.compactRevision >= kv.revision) return;
    if (isAlarmed || (this.#wantedBytes > 0 && this.#futileCompactions > 0))
      this.#compact(kv.revision, usedBytes);
    else if (this.#wantedBytes > 0 || usedBytes >= markBytes) {
      this.#compact(Math.ceil((Math.max(0, kv.compactRevision) + kv.revision) / 2), usedBytes);
    }
  }

  #warn(usedBytes: number, nowMs: number): void {
    if (!this.#warnings.allows(nowMs)) return;
    const { logger, quota } = this.#parts;
    const advice = this.#parts.isPassive()
      ? '; raise --quota-backend-bytes before you promote this learner'
      : this.#compacts
        ? ' after compaction; delete keys or raise --quota-backend-bytes'
        : '; compact the history or set --auto-compaction-mode=space, or writes will fail with NOSPACE';
    logger.warn(`over 80% of the backend quota is in use${advice}`, {
      'size-in-use-bytes': usedBytes,
      'quota-size-bytes': quota.limitBytes,
    });
  }

  #compact(revision: number, usedBytes: number): void {
    const { logger } = this.#parts;
    this.#isBusy = true;
    logger.info('starting auto space compaction', { revision, 'size-in-use-bytes': usedBytes });
    // After a failure the next tick decides again.
    this.#submit(
      {
        kind: 'compaction',
        request: CompactionRequest.create({ revision }),
        raw: undefined,
        requester: undefined,
      },
      this.#release,
      this.#release,
    );
  }

  /** The size changes only when a compaction's deletions are committed. The backend reports its own failures. */
  #settle(): void {
    const { backend, kv, quota } = this.#parts;
    const revision = kv.compactRevision;
    this.#isBusy = true;
    backend.forceCommit().then(() => {
      this.#settledRevision = revision;
      this.#floorBytes = backend.size().quotaBytes;
      this.#futileCompactions =
        this.#floorBytes + this.#wantedBytes < quota.limitBytes ? 0 : this.#futileCompactions + 1;
      this.#wantedBytes = 0;
      this.#release();
    }, this.#release);
  }

  readonly #release = (): void => {
    this.#isBusy = false;
  };
}
