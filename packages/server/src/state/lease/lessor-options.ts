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

/** The proposals that the lessor asks the member to make, on the primary only. */
export interface LessorEffects {
  /** These leases have expired. They are reported again every LEASE_REVOKE_RETRY_MS until they are revoked. */
  expired(ids: readonly bigint[]): void;
  /** Proposes these checkpoints, in call order. `checkpointEnded` must be called once for each call. */
  checkpoint(records: readonly LeaseCheckpointRecord[]): void;
  /** For metrics. */
  granted?(ttlSeconds: number): void;
}

/**
 * The checkpoint policy. 'made': write checkpoints periodically. 'taken back': reset existing checkpoints, because the
 * next leader might not reset them on renewal. 'left': do neither.
 */
export type CheckpointRule = 'made' | 'taken back' | 'left';

export interface LessorOptions {
  readonly clock: Clock;
  readonly bucket: LeaseBucket;
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  readonly effects: LessorEffects;
  /** The current policy. Under any policy, a renewal resets a checkpoint that another leader wrote. */
  readonly checkpoints: () => CheckpointRule;
  readonly checkpointIntervalMs?: number;
  readonly revokeRetryMs?: number;
  /** A longer gap between ticks is a pause of the process, after which expiry waits for renewals. Default: never. */
  readonly pauseMs?: number;
}
