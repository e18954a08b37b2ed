// What the lessor needs from the member around it.
import type { Clock } from '@quorate/base';

/** Where lease records are kept; writes join the backend transaction of the entry being applied. */
export interface LeaseBucket {
  put(key: Uint8Array, value: Uint8Array): void;
  delete(key: Uint8Array): void;
  entries(): Iterable<readonly [Uint8Array, Uint8Array]>;
}

/** Remaining time of one lease, as checkpoint entries carry it. */
export interface LeaseCheckpointRecord {
  readonly id: bigint;
  readonly remainingTtlSeconds: number;
}

/** What the lessor asks the log to do. Called from `tick` and `renew`, on the primary only. */
export interface LessorEffects {
  /** These leases are past their deadline. Named again after LEASE_REVOKE_RETRY_MS while they still exist. */
  expired(ids: readonly bigint[]): void;
  /** Write these remaining times down, in the order of the calls; `checkpointEnded` must be called once for each. */
  checkpoint(records: readonly LeaseCheckpointRecord[]): void;
  /** For metrics. */
  granted?(ttlSeconds: number): void;
}

/**
 * Remaining times are written down from time to time, or those that were are taken back, because whoever leads next may not reset
 * them on renewals; or neither.
 */
export type CheckpointRule = 'made' | 'taken back' | 'left';

export interface LessorOptions {
  readonly clock: Clock;
  readonly bucket: LeaseBucket;
  /** Shorter TTLs are lifted to this. */
  readonly minTtlSeconds: number;
  readonly effects: LessorEffects;
  /** What happens now with remaining times. Those that another leader has written are reset by renewals in any case. */
  readonly checkpoints: () => CheckpointRule;
  readonly checkpointIntervalMs?: number;
  readonly revokeRetryMs?: number;
  /** A longer gap between ticks is a pause of the process, after which expiry waits for renewals. Default: never. */
  readonly pauseMs?: number;
}
