// Evaluates the compares of a txn against a view of the store. The outcome is replicated, so it follows etcd's rules exactly.
import { compareBytes, emptyBytes, type Steps } from '@quorate/base';
import { type Compare, CompareResult, CompareTarget, KeyValue, RangeRequest } from '@quorate/proto';
import type { MvccStore, OnCold } from '@quorate/storage';
import { COMPARE_SCAN_BYTES, COMPARE_SCAN_KEYS, COUNT_STEP_KEYS } from './limits.ts';

const NO_KEY_VALUE: KeyValue = KeyValue.create();
const KEY_ONLY: RangeRequest = RangeRequest.create({ keysOnly: true });

/** Whether all compares hold. */
export function comparesHold(store: MvccStore, compares: readonly Compare[]): boolean {
  for (let at = 0; at < compares.length; at++) {
    if (!compareHolds(store, compares[at] as Compare)) return false;
  }
  return true;
}

/** Like `comparesHold`, looking at `stepKeys` keys of a range in each step. The store must not change between the steps. */
export function* comparesHoldInSteps(
  store: MvccStore,
  compares: readonly Compare[],
  stepKeys: number,
  onCold?: OnCold,
): Steps<boolean> {
  for (const compare of compares) {
    const holds =
      compare.rangeEnd.length > 0
        ? yield* compareInSteps(store, compare, stepKeys, 0, onCold)
        : compareHolds(store, compare);
    if (!holds) return false;
  }
  return true;
}

/** How many keys of its range a compare may visit. A result above `threshold` may be far too low. */
export function compareWork({ key, rangeEnd }: Compare, store: MvccStore, threshold: number): number {
  if (rangeEnd.length === 0) return 0;
  return store.countingWork(key, rangeEnd, 0, threshold + 1) || store.estimateCount(key, rangeEnd);
}

function compareHolds(store: MvccStore, compare: Compare): boolean {
  if (compare.rangeEnd.length > 0) return rangeCompareHolds(store, compare);
  const kv = needsRecord(compare) ? store.get(compare.key) : fromIndex(store, compare.key);
  return kv === undefined ? missingHolds(compare) : keyValueHolds(compare, KeyValue.decode(kv));
}

/** The index holds a key's version and revisions, but neither its value nor its lease. */
export function needsRecord({ target }: Compare): boolean {
  return target === CompareTarget.VALUE || target === CompareTarget.LEASE;
}

/**
 * Reads a key's metadata without its record. A compare-and-swap replaces that record at once, so it would only pollute the cache.
 */
function fromIndex(store: MvccStore, key: Uint8Array): Uint8Array | undefined {
  return store.range({ ...KEY_ONLY, key }).kvs[0];
}

// A missing key has no value to compare with; its version, revisions and lease count as 0.
function missingHolds(compare: Compare): boolean {
  return compare.target !== CompareTarget.VALUE && keyValueHolds(compare, NO_KEY_VALUE);
}

function rangeCompareHolds(store: MvccStore, compare: Compare): boolean {
  const steps = compareInSteps(store, compare, COMPARE_SCAN_KEYS, 0);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Evaluates one compare at a revision (0: the current one). @throws MvccError compacted, if a compaction overtakes it */
export function* compareInSteps(
  store: Pick<MvccStore, 'openScan'>,
  compare: Compare,
  stepKeys: number,
  revision: number,
  onCold?: OnCold,
): Steps<boolean> {
  const keysOnly = !needsRecord(compare);
  const scan = store.openScan(compare.key, compare.rangeEnd, revision, 0, keysOnly);
  if (onCold !== undefined) scan.pauseWhenCold(onCold);
  try {
    while (scan.countSome(COUNT_STEP_KEYS)) yield;
    if (scan.count === 0) return missingHolds(compare);
    while (!scan.done) {
      for (const kv of scan.next(stepKeys, COMPARE_SCAN_BYTES)) {
        if (!keyValueHolds(compare, KeyValue.decode(kv))) return false;
      }
      yield;
    }
    return true;
  } finally {
    scan.close();
  }
}

function keyValueHolds(compare: Compare, kv: KeyValue): boolean {
  const order = orderOf(compare, kv);
  switch (compare.result) {
    case CompareResult.EQUAL:
      return order === 0;
    case CompareResult.NOT_EQUAL:
      return order !== 0;
    case CompareResult.GREATER:
      return order > 0;
    case CompareResult.LESS:
      return order < 0;
    default:
      return true; // an unknown operator holds, as in etcd
  }
}

function orderOf(compare: Compare, kv: KeyValue): number {
  switch (compare.target) {
    case CompareTarget.VALUE:
      return compareBytes(kv.value, compare.value ?? emptyBytes);
    case CompareTarget.CREATE:
      return kv.createRevision - (compare.createRevision ?? 0);
    case CompareTarget.MOD:
      return kv.modRevision - (compare.modRevision ?? 0);
    case CompareTarget.VERSION:
      return kv.version - (compare.version ?? 0);
    case CompareTarget.LEASE: {
      const wanted = compare.lease ?? 0n;
      return kv.lease === wanted ? 0 : kv.lease > wanted ? 1 : -1;
    }
    default:
      return 0;
  }
}
