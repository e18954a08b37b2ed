// Takes a backup whenever the newest one is an interval old, so restarts neither skip backups nor rotate good ones out.
// Only the backups of the member's own history count, and only they are removed. A failure is logged and counted, and changes nothing else.
import { assert, type Clock, type Timer } from '@quorate/base';
import { rm } from '@quorate/host';
import type { BackupSettings } from '../../config/backup-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { StoreFile } from '../../peer/snapshot-files/store-source.ts';
import type { BackupDirectory } from './backup-directory.ts';
import { MAX_TIMER_MS, RETRY_MS } from './limits.ts';

export interface BackupCounters {
  /** 0 if there is no backup. */
  lastSuccessWallMs: number;
  failures: number;
}

export interface SchedulerOptions {
  readonly settings: BackupSettings;
  readonly directory: BackupDirectory;
  readonly openSnapshot: () => Promise<StoreFile>;
  /** The ID of the member's history. Empty in a cluster that Go etcd founded, while it has Go members. */
  readonly history: () => string;
  readonly counters: BackupCounters;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class BackupScheduler {
  readonly #options: SchedulerOptions;
  readonly #stopping = new AbortController();
  #timer: Timer | undefined;

  constructor(options: SchedulerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#schedule(0);
  }

  /** Aborts a backup in progress without waiting for its disk. */
  stop(): void {
    this.#stopping.abort();
    this.#timer?.cancel();
  }

  /** Takes a backup if one is due. Never rejects. @returns the time until the next attempt */
  async run(): Promise<number> {
    const { settings, counters, logger } = this.#options;
    try {
      return await this.#backUpIfDue();
    } catch (error) {
      if (!this.#stopping.signal.aborted) {
        counters.failures++;
        logger.error('backup failed', { 'backup-dir': settings.directory, error: (error as Error).message });
      }
      return Math.min(settings.intervalMs, RETRY_MS);
    }
  }

  #schedule(delayMs: number): void {
    if (this.#stopping.signal.aborted) return;
    this.#timer = this.#options.clock.setTimer(Math.min(delayMs, MAX_TIMER_MS), () => {
      void this.run().then((nextMs) => this.#schedule(nextMs));
    });
  }

  async #backUpIfDue(): Promise<number> {
    const { settings, directory, openSnapshot, history, counters, clock, logger } = this.#options;
    const { signal } = this.#stopping;
    const found = await directory.ofHistory(await directory.prepare(), history(), signal);
    const nowMs = clock.wallMs();
    // Backups dated in the future, by a clock that was wrong, must not suspend the schedule.
    const past = found.filter(({ wallMs }) => wallMs <= nowMs);
    counters.lastSuccessWallMs = past.at(-1)?.wallMs ?? 0;
    const waitMs = counters.lastSuccessWallMs + settings.intervalMs - nowMs;
    if (waitMs > 0) return waitMs;
    signal.throwIfAborted();
    const snapshot = await openSnapshot();
    const path = await directory.add(snapshot, nowMs, signal);
    counters.lastSuccessWallMs = nowMs;
    logger.info('saved backup', { path, 'size-bytes': snapshot.sizeBytes });
    const excess = settings.keep === 0 ? 0 : Math.max(0, found.length + 1 - settings.keep);
    // Backups dated in the future were taken before the clock was corrected, so they are the oldest.
    const oldestFirst = [...found.slice(past.length), ...past];
    const expired = oldestFirst.slice(0, excess);
    // The new backup is the only one that is known to be intact.
    assert(
      expired.every((old) => old.path !== path),
      'rotation keeps the newest backup',
    );
    for (const old of expired) await rm(old.path, { force: true });
    return Math.max(0, nowMs + settings.intervalMs - clock.wallMs());
  }
}
