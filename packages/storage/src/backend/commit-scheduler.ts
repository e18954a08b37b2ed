// Decides when the next commit is due: some time after the first write, or as soon as many records are pending. A commit always
// starts in its own turn of the event loop, so that the writes of one turn are committed together.
import { type Clock, clearTimer, type Timer } from '@quorate/base';

export interface CommitSchedulerOptions {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly records: number;
  /** Starts a commit. Called in its own turn of the event loop. */
  readonly commit: () => void;
}

export class CommitScheduler {
  private readonly clock: Clock;
  private readonly intervalMs: number;
  private readonly records: number;
  private readonly commit: () => void;
  private waiting = 0;
  private timer: Timer | undefined;
  private deferred = false;
  private stopped = false;

  constructor(options: CommitSchedulerOptions) {
    this.clock = options.clock;
    this.intervalMs = options.intervalMs;
    this.records = options.records;
    this.commit = options.commit;
  }

  /** Records were written. */
  noteWrite(records = 1): void {
    this.waiting += records;
    if (this.waiting === records) {
      this.retry();
    } else if (this.waiting >= this.records && !this.deferred && !this.stopped) {
      this.deferred = true;
      this.clock.defer(() => {
        this.deferred = false;
        this.fire();
      });
    }
  }

  /** Tries again after the interval, for a commit that could not start yet. */
  retry(): void {
    if (this.stopped || this.timer !== undefined) return;
    this.timer = this.clock.setTimer(this.intervalMs, () => {
      this.timer = undefined;
      this.fire();
    });
  }

  /** Everything written so far has been taken into a commit. */
  noteCut(): void {
    this.waiting = 0;
    clearTimer(this.timer);
    this.timer = undefined;
  }

  /** No further commit is started from here. */
  stop(): void {
    this.stopped = true;
    clearTimer(this.timer);
    this.timer = undefined;
  }

  private fire(): void {
    if (!this.stopped && this.waiting > 0) this.commit();
  }
}
