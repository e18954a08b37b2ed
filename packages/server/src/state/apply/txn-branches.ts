// Decides which branches a txn takes, nested ones too, on the state before the txn.
import type { Steps } from '@quorate/base';
import type { RequestOp, TxnRequest } from '@quorate/proto';
import type { MvccStore, OnCold } from '@quorate/storage';
import { comparesHold, comparesHoldInSteps } from './compares.ts';
import { spansOfCompares } from './read-spans.ts';

/** The branches that a txn and its nested txns take, in execution order. */
export class BranchPath {
  readonly #taken: boolean[] = [];
  #next = 0;

  add(taken: boolean): void {
    this.#taken.push(taken);
  }

  next(): boolean {
    return this.#taken[this.#next++] === true;
  }

  rewind(): void {
    this.#next = 0;
  }
}

export function decideBranches(store: MvccStore, txn: TxnRequest, path: BranchPath): void {
  const succeeded = comparesHold(store, txn.compare);
  path.add(succeeded);
  const ops = succeeded ? txn.success : txn.failure;
  for (let at = 0; at < ops.length; at++) {
    const nested = (ops[at] as RequestOp).requestTxn;
    if (nested !== undefined) decideBranches(store, nested, path);
  }
}

/** Like `decideBranches`, in steps. Without `onCold`, a step blocks on the disk instead of pausing for a fetch. */
export function* decideBranchesInSteps(
  store: MvccStore,
  txn: TxnRequest,
  path: BranchPath,
  stepKeys: number,
  onCold: OnCold | undefined,
): Steps {
  if (onCold !== undefined && store.prefetcher !== undefined) {
    // Prefetch only single keys. A range is fetched while it is scanned, because its first key may settle the compare.
    const ofOneKey = txn.compare.filter(({ rangeEnd }) => rangeEnd.length === 0);
    yield* store.prefetcher.steps(spansOfCompares(ofOneKey), onCold);
  }
  const succeeded = yield* comparesHoldInSteps(store, txn.compare, stepKeys, onCold);
  path.add(succeeded);
  for (const { requestTxn } of succeeded ? txn.success : txn.failure) {
    if (requestTxn === undefined) continue;
    yield;
    yield* decideBranchesInSteps(store, requestTxn, path, stepKeys, onCold);
  }
}

/** The operations along a path, with those of a nested txn in its place. */
export function* opsTaken(txn: TxnRequest, path: BranchPath): Generator<RequestOp> {
  for (const op of path.next() ? txn.success : txn.failure) {
    if (op.requestTxn === undefined) yield op;
    else yield* opsTaken(op.requestTxn, path);
  }
}
