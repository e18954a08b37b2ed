// What a running member does when a read finds its store damaged: it raises the CORRUPT alarm and, in a cluster, restarts.
// The start verifies the store and resyncs it (ready-store.ts); the quarantine then lowers the alarm.
import type { Clock, Timer } from '@quorate/base';
import { StoreDamageError } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import { hasCorruptAlarm, raiseCorruptAlarm } from '../../maintenance/corruption/alarm.ts';
import type { CheckedMember } from '../../maintenance/corruption/checked-member.ts';
import {
  DAMAGE_ALARM_TRIES,
  MAX_RESYNCS,
  QUARANTINE_INTERVAL_MS,
} from '../../maintenance/corruption/limits.ts';
import type { ResyncAttempts } from './resync.ts';

export interface DamageResponseOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly attempts: ResyncAttempts;
  /** Undefined if the member is not to resync. */
  readonly restart: (() => void) | undefined;
  /** A restart would then close files that may be the last copy. */
  readonly hasLostFiles: () => boolean;
}

export class DamageResponse {
  readonly #options: DamageResponseOptions;
  #member: CheckedMember | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: DamageResponseOptions) {
    this.#options = options;
  }

  start(member: CheckedMember): void {
    this.#member = member;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Called inside the read that failed, so it acts in a later turn. */
  found(error: StoreDamageError): void {
    this.#options.logger.error('the store is CORRUPT', { error: error.message });
    this.#raiseAfter(0, 0);
  }

  /** A member that failed on a damaged record while applying an entry cannot propose an alarm. @returns whether it restarts */
  recoversFrom(failure: Error): boolean {
    return failure instanceof StoreDamageError && this.#restart();
  }

  #raiseAfter(delayMs: number, tries: number): void {
    if (this.#isStopped) return;
    const { clock, logger, hasLostFiles } = this.#options;
    this.#timer = clock.setTimer(delayMs, () => {
      const member = this.#member;
      if (member !== undefined) {
        if (member.isStopping()) return;
        if (hasLostFiles()) return this.#raiseAfter(QUARANTINE_INTERVAL_MS, tries);
        const isDue = hasCorruptAlarm(member, member.memberId) || tries >= DAMAGE_ALARM_TRIES;
        if (isDue && this.#restart()) return;
        raiseCorruptAlarm(member, member.memberId, logger);
      }
      this.#raiseAfter(QUARANTINE_INTERVAL_MS, tries + 1);
    });
  }

  #restart(): boolean {
    if (this.#isStopped) return true;
    const { restart, attempts } = this.#options;
    const { restarts = 0 } = attempts;
    const hasPeers = (this.#member?.membership.members().length ?? 0) > 1;
    if (restart === undefined || !hasPeers || restarts >= MAX_RESYNCS) return false;
    attempts.restarts = restarts + 1;
    this.stop();
    restart();
    return true;
  }
}
