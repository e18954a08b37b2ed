// How much may be proposed and not yet applied. The window follows the latency of writes: it is as large as the disks and the
// network need to stay busy, and no larger, because whatever is in flight delays every later write of every client.
import { assert, type Clock, coverageMark } from '@quorate/base';
import {
  initialWindowUnits,
  latencyPeriodMs,
  maxWaivedKeys,
  maxWindowUnits,
  minWindowUnits,
  probeEntries,
  probeIntervalMs,
  probeMs,
  probeSamples,
  probeUnits,
  revocationUnits,
  smallestWindowUnits,
  spareUnits,
  targetLatencyFactor,
  targetLatencySlackMs,
  tolerableLatencyMs,
} from './limits.ts';

/** What a write in flight counts against: the window, or one of the fixed allowances beyond it. */
export const Pool = { window: 0, spare: 1, revocations: 2 } as const;
export type Pool = (typeof Pool)[keyof typeof Pool];

export interface WindowUser {
  readonly units: number;
  readonly waivedKeys?: number;
  /** Set while it holds room. */
  pool: Pool | undefined;
}

/** One write at a time is timed. */
interface Sample {
  readonly write: WindowUser;
  readonly startedMs: number;
  readonly unitsAhead: number;
  readonly appliedIndex: number;
}

export class WriteWindow {
  readonly #clock: Clock;
  readonly #appliedIndex: () => number;
  /** Units in flight, by pool. */
  readonly #used = [0, 0, 0];
  #waivedKeys = 0;
  #limit = initialWindowUnits;
  #sample: Sample | undefined;
  /** Whether the window has been full during the current sample. */
  #wasFull = false;
  #period = 0;
  #lowestMs = Number.POSITIVE_INFINITY;
  #previousLowestMs = Number.POSITIVE_INFINITY;
  /** Set while the window is narrowed, to time writes that have almost nothing ahead of them. */
  #probe: { samples: number; totalMs: number; isAlone: boolean } | undefined;
  #probedMs = Number.NEGATIVE_INFINITY;
  #hasProbed = false;

  constructor(clock: Clock, appliedIndex: () => number) {
    this.#clock = clock;
    this.#appliedIndex = appliedIndex;
  }

  /** The window takes a write of any cost while it is not full, so that large ones are not starved. */
  hasRoom(): boolean {
    if (this.#used[Pool.window]! < (this.#probe === undefined ? this.#limit : probeUnits)) return true;
    this.#wasFull = true;
    return false;
  }

  fitsBeyond(pool: Pool, units: number): boolean {
    return this.#used[pool]! + units <= (pool === Pool.spare ? spareUnits : revocationUnits);
  }

  /**
   * Whether a txn may go uncharged for the keys of the branch that it is not expected to take. The limit bounds the
   * extra work if every txn in flight takes that branch after all, as in a race for one key.
   */
  mayWaive(keys: number): boolean {
    return this.#waivedKeys === 0 || this.#waivedKeys + keys <= maxWaivedKeys;
  }

  admit(write: WindowUser, pool: Pool): void {
    assert(write.pool === undefined, 'a write takes room once');
    write.pool = pool;
    this.#sample ??= {
      write,
      startedMs: this.#clock.nowMs(),
      unitsAhead: this.#used[Pool.window]!,
      appliedIndex: this.#appliedIndex(),
    };
    this.#used[pool]! += write.units;
    this.#waivedKeys += write.waivedKeys ?? 0;
  }

  /** Frees a write's room, if it holds any. A write that was not applied is discarded as a latency sample. */
  release(write: WindowUser, outcome?: 'applied'): void {
    if (write.pool === undefined) return;
    this.#used[write.pool]! -= write.units;
    this.#waivedKeys -= write.waivedKeys ?? 0;
    assert(this.#used[write.pool]! >= 0, 'a write frees the room that it took');
    write.pool = undefined;
    if (outcome === undefined && this.#sample?.write === write) this.#sample = undefined;
  }

  /** Call it when a batch of entries has been applied. */
  applied(): void {
    const sample = this.#sample;
    if (sample === undefined || sample.write.pool !== undefined) return;
    this.#sample = undefined;
    this.#adapt(this.#clock.nowMs() - sample.startedMs, sample);
    this.#wasFull = false;
  }

  /** Called when no write is waiting, so that a later burst does not find the window narrowed. */
  stopProbing(): void {
    this.#probe = undefined;
  }

  #adapt(latencyMs: number, { unitsAhead, appliedIndex }: Sample): void {
    this.#lowestMs = Math.min(this.#lowestMs, latencyMs);
    const probe = this.#probe;
    if (probe !== undefined) {
      if (unitsAhead > probeUnits) return;
      probe.totalMs += latencyMs;
      probe.isAlone &&= this.#appliedIndex() - appliedIndex <= probeEntries;
      this.#hasProbed = ++probe.samples >= probeSamples || probe.totalMs >= probeMs;
      if (!this.#hasProbed) return;
      this.#probe = undefined;
      coverageMark('the write window ends a probe');
      this.#probedMs = this.#clock.nowMs();
      // If no backlog explains a high latency, a disk or the network has become slower, so use it as the new baseline.
      const meanMs = probe.totalMs / probe.samples;
      if (probe.isAlone && meanMs > this.#targetMs) {
        this.#lowestMs = meanMs;
        this.#previousLowestMs = meanMs;
      }
      return;
    }
    if (this.#wasFull && this.#hasProbed) {
      const ratio = this.#targetMs / Math.max(latencyMs, 1);
      if (ratio < 0.5 && this.#clock.nowMs() - this.#probedMs >= probeIntervalMs) this.#hasProbed = false;
      const limit = Math.round(this.#limit * Math.max(0.5, Math.min(ratio, Math.sqrt(ratio), 2)));
      const tolerable = Math.floor((this.#limit * tolerableLatencyMs) / Math.max(latencyMs, 1));
      const least = Math.max(smallestWindowUnits, Math.min(tolerable, minWindowUnits));
      this.#limit = Math.max(least, Math.min(limit, maxWindowUnits));
    }
    // Periods follow the wall clock, so that all members probe together. Otherwise each would mistake the others' backlog for
    // disk latency.
    const period = Math.floor(this.#clock.wallMs() / latencyPeriodMs);
    if (period !== this.#period) {
      this.#period = period;
      this.#previousLowestMs = this.#lowestMs;
      this.#lowestMs = Number.POSITIVE_INFINITY;
      this.#hasProbed = false;
    }
    if (this.#wasFull && !this.#hasProbed) this.#probe = { samples: 0, totalMs: 0, isAlone: true };
  }

  get #targetMs(): number {
    return targetLatencyFactor * Math.min(this.#lowestMs, this.#previousLowestMs) + targetLatencySlackMs;
  }
}
