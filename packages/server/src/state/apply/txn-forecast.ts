// Tells in bounded time which branches a txn would take now, so that estimates leave out the others. A forecast is exact until
// the store changes. It decides only how a txn is scheduled, never its result.
import type { Compare, RequestOp, TxnRequest } from '@quorate/proto';
import { MvccError, type MvccStore, StoreDamageError } from '@quorate/storage';
import { comparesHold, compareWork, needsRecord } from './compares.ts';
import { FORECAST_KEYS, FORECAST_KEYS_PER_RECORD } from './limits.ts';

/** Whether compares hold; undefined if that is not known. */
export type Predict = (compares: readonly Compare[]) => boolean | undefined;

export const unpredictable: Predict = () => undefined;

/**
 * A predictor for one traversal of one txn. It gives no result for a compare that covers many keys or would wait for the disk.
 */
export function forecast(store: MvccStore): Predict {
  let keysLeft = FORECAST_KEYS;
  const isAffordable = (compare: Compare): boolean => {
    // Measuring a compare is work too.
    if (keysLeft-- <= 0) return false;
    const keys = compareWork(compare, store, keysLeft);
    const cost = needsRecord(compare) ? (keys || 1) * FORECAST_KEYS_PER_RECORD : keys;
    if (cost > keysLeft) return false;
    keysLeft -= cost;
    return true;
  };
  return (compares) => {
    const affordable = compares.filter(isAffordable);
    const holds = tryCompares(store, affordable);
    return holds === true && affordable.length < compares.length ? undefined : holds;
  };
}

function tryCompares(store: MvccStore, compares: readonly Compare[]): boolean | undefined {
  const { counters, prefetcher } = store;
  const { ranges } = counters;
  const evaluate = (): boolean => comparesHold(store, compares);
  try {
    return prefetcher === undefined ? evaluate() : (prefetcher.attempt(evaluate) ?? undefined);
  } catch (error) {
    // Give no prediction. The txn reports the same error when it runs.
    if (error instanceof MvccError || error instanceof StoreDamageError) return undefined;
    throw error;
  } finally {
    counters.ranges = ranges;
  }
}

/** The branch that is taken, or both. */
export function branchesOf(
  { compare, success, failure }: TxnRequest,
  predict: Predict,
): (readonly RequestOp[])[] {
  const holds = compare.length === 0 || predict(compare);
  return holds === undefined ? [success, failure] : [holds ? success : failure];
}

export interface TxnCosts<Store> {
  ofCompare(compare: Compare, store: Store): number;
  /** The cost of one operation. It is not called for a nested txn. */
  ofOp(op: RequestOp, store: Store): number;
}

/** The cost of the compares and of the branch that is taken, or of the costlier one if that is not known. */
export function costOfTxn<Store>(
  txn: TxnRequest,
  store: Store,
  costs: TxnCosts<Store>,
  predict: Predict,
): number {
  let total = 0;
  // Branches of single keys are not worth a forecast.
  for (const ops of branchesOf(txn, hasWideBranch(txn) ? predict : unpredictable)) {
    let cost = 0;
    for (const op of ops)
      cost +=
        op.requestTxn === undefined ? costs.ofOp(op, store) : costOfTxn(op.requestTxn, store, costs, predict);
    total = Math.max(total, cost);
  }
  for (const compare of txn.compare) total += costs.ofCompare(compare, store);
  return total;
}

/** Whether a branch holds a range of keys or a nested txn. */
export function hasWideBranch({ success, failure }: TxnRequest): boolean {
  return success.some(isWideOp) || failure.some(isWideOp);
}

function isWideOp({ requestRange, requestDeleteRange, requestTxn }: RequestOp): boolean {
  return requestTxn !== undefined || ((requestRange ?? requestDeleteRange)?.rangeEnd.length ?? 0) > 0;
}
