// Logs why automatic actions wait, as a warning once a wait lasts.
import { type Clock, hex64 } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { MembershipApi } from '../../contracts/member-api.ts';
import type { AutomaticAction, LastingWait, Waits } from '../../contracts/upkeep.ts';
import { WAIT } from '../limits.ts';

interface Parts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: Pick<MembershipApi, 'members'>;
}

interface Wait {
  readonly sinceMs: number;
  reason: string;
  logged?: { readonly level: string; readonly reason: string; readonly atMs: number };
}

export class WaitLog implements Waits {
  readonly #parts: Parts;
  readonly #waits = new Map<AutomaticAction, Wait>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  note(action: AutomaticAction, reason: string | undefined): void {
    if (reason === undefined) {
      this.#waits.delete(action);
      return;
    }
    const { clock, logger, cluster } = this.#parts;
    const atMs = clock.nowMs();
    const wait = this.#waits.get(action) ?? { sinceMs: atMs, reason };
    this.#waits.set(action, wait);
    wait.reason = reason;
    const level = atMs - wait.sinceMs >= WAIT.lastingMs ? 'warn' : 'info';
    const { logged } = wait;
    if (
      logged?.level === level &&
      atMs - logged.atMs < (reason === logged.reason ? WAIT.reminderMs : WAIT.quietMs)
    )
      return;
    wait.logged = { level, reason, atMs };
    const nameOf = (word: string): string =>
      cluster.members().find(({ id }) => hex64(id) === word)?.name || word;
    logger[level](`postponed ${action}`, { reason: reason.replace(/(?<=member )\w+/g, nameOf) });
  }

  lasting(): LastingWait[] {
    const nowMs = this.#parts.clock.nowMs();
    return [...this.#waits]
      .filter(([, { sinceMs }]) => nowMs - sinceMs >= WAIT.lastingMs)
      .map(([action, { reason, sinceMs }]) => ({
        action,
        reason,
        seconds: Math.floor((nowMs - sinceMs) / 1000),
      }));
  }
}
