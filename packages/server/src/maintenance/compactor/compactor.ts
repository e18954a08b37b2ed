// The part of automatic compaction that both modes share. A compactor watches the clock and the store's revision, and requests
// compactions. It does not touch the log: the host's `compact` proposes them.
import { assert, type Clock, type Timer } from '@quorate/base';

/** What a compactor needs of the member it works for. */
export interface CompactorHost {
  readonly clock: Clock;
  /** The store's current revision. */
  revision(): number;
  /**
   * Compacts at `revision` and calls `done` once, with the failure if there was one. A failure with `isCompacted` counts as a
   * success.
   */
  compact(revision: number, done: (failure: CompactionFailure | undefined) => void): void;
  /** Structured log, in etcd's field names. */
  log?(level: 'info' | 'warn', message: string, fields: Readonly<Record<string, unknown>>): void;
}

/** Why a compaction failed. */
export interface CompactionFailure {
  readonly message: string;
  /** True when the revision had been compacted before: nothing is left to do. */
  readonly isCompacted: boolean;
}

/** What differs between the modes: when to compact, and up to which revision. */
export interface CompactionPolicy {
  readonly mode: 'periodic' | 'revision';
  /** How often the policy is asked. A failed compaction is tried again after this time. */
  readonly tickMs: number;
  /** The retention, as it is logged. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** Called at the start and after each tick, also while the compactor is paused. */
  sample?(): void;
  /**
   * The revision to compact now, if any.
   * @param elapsedMs the time since the last successful compaction began, or else since the start
   */
  dueRevision(lastRevision: number, elapsedMs: number): number | undefined;
}

export class Compactor {
  readonly #host: CompactorHost;
  readonly #policy: CompactionPolicy;
  #timer: Timer | undefined;
  #paused = false;
  #busy = false;
  #lastDoneMs = 0;
  #lastRevision = 0;

  constructor(host: CompactorHost, policy: CompactionPolicy) {
    this.#host = host;
    this.#policy = policy;
  }

  start(): void {
    assert(this.#timer === undefined, 'compactor started twice');
    this.#lastDoneMs = this.#host.clock.nowMs();
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** A follower leaves compaction to the leader. It keeps sampling, so that it is ready when it becomes the leader. */
  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
  }

  #schedule(): void {
    this.#policy.sample?.();
    this.#timer = this.#host.clock.setTimer(this.#policy.tickMs, () => {
      if (!this.#paused && !this.#busy) this.#compactIfDue();
      this.#schedule();
    });
  }

  #compactIfDue(): void {
    const { mode, tickMs } = this.#policy;
    const startedMs = this.#host.clock.nowMs();
    const revision = this.#policy.dueRevision(this.#lastRevision, startedMs - this.#lastDoneMs);
    if (revision === undefined) return;
    this.#busy = true;
    const fields = { revision, ...this.#policy.fields };
    this.#host.log?.('info', `starting auto ${mode} compaction`, fields);
    this.#host.compact(revision, (failure) => {
      this.#busy = false;
      if (failure !== undefined && !failure.isCompacted) {
        this.#host.log?.('warn', `failed auto ${mode} compaction`, {
          ...fields,
          'retry-interval': `${tickMs}ms`,
          error: failure.message,
        });
        return;
      }
      this.#lastDoneMs = startedMs;
      this.#lastRevision = revision;
      this.#host.log?.('info', `completed auto ${mode} compaction`, {
        ...fields,
        took: `${Math.round(this.#host.clock.nowMs() - startedMs)}ms`,
      });
    });
  }
}
