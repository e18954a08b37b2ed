// Computes the cost of writes against the backend quota, as etcd does, and checks whether the quota is exceeded.
import type { PutRequest, RequestOp, TxnRequest } from '@quorate/proto';
import {
  DEFAULT_QUOTA_BYTES,
  KEY_OVERHEAD_BYTES,
  LEASE_OVERHEAD_BYTES,
  QUOTA_CLEAR_SHARE,
} from './limits.ts';

export function putCost(request: PutRequest): number {
  return KEY_OVERHEAD_BYTES + request.key.length + request.value.length;
}

export function leaseGrantCost(): number {
  return LEASE_OVERHEAD_BYTES;
}

function opsCost(ops: readonly RequestOp[]): number {
  let cost = 0;
  for (const op of ops) {
    if (op.requestPut !== undefined) cost += putCost(op.requestPut);
    else if (op.requestTxn !== undefined) cost += txnCost(op.requestTxn);
  }
  return cost;
}

/** The cost of the more expensive branch, including nested txns. It is 0 if the txn has no put. */
export function txnCost(request: TxnRequest): number {
  return Math.max(opsCost(request.success), opsCost(request.failure));
}

/** Whether a NOSPACE alarm prevents a committed txn from being applied. Every release refuses a txn with a top-level put. */
export function isCapped(request: TxnRequest, { capsNestedPuts } = { capsNestedPuts: false }): boolean {
  return capsNestedPuts ? txnCost(request) > 0 : request.success.some(isPut) || request.failure.some(isPut);
}

function isPut(op: RequestOp): boolean {
  return op.requestPut !== undefined;
}

/** Tells how much of the backend is in use. */
export interface UsageGauge {
  /** The last measurement and what was written since; cheap. */
  estimateBytes(): number;
  /** Measures now. */
  measureBytes(): number;
  noteWritten(bytes: number): void;
}

/** The backend quota of a member. */
export class Quota {
  /** Bytes; Infinity when disabled. */
  readonly limitBytes: number;
  readonly #usage: UsageGauge;

  /** `configured`: 0 means the default, negative no quota. */
  constructor(configured: number, usage: UsageGauge) {
    this.limitBytes =
      configured === 0 ? DEFAULT_QUOTA_BYTES : configured < 0 ? Number.POSITIVE_INFINITY : configured;
    this.#usage = usage;
  }

  /** Whether a write of this cost fits. A write with cost 0 always fits. */
  fits(cost: number): boolean {
    if (cost === 0 || this.#usage.estimateBytes() + cost < this.limitBytes) return true;
    // The estimate may be too high, so measure before refusing.
    return this.#usage.measureBytes() + cost < this.limitBytes;
  }

  /** A write of this cost was applied. */
  charge(cost: number): void {
    this.#usage.noteWritten(cost);
  }

  /** Whether usage is far enough below the quota to clear the alarm. */
  hasRecovered(): boolean {
    return this.#usage.measureBytes() < this.limitBytes * QUOTA_CLEAR_SHARE;
  }
}
