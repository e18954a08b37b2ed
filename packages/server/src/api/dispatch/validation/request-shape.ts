// Validates the shape of KV requests before anything is read or proposed. Log entries are not checked, because all members must
// apply them alike and other versions accept other shapes. Each check returns the error to respond with, or undefined.
import { type EtcdError, errors } from '@quorate/base';
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { maxTxnDepth } from '../limits.ts';

/** RangeRequest: a key, and sort options that exist. */
export function checkRange(request: RangeRequest): EtcdError | undefined {
  if (request.key.length === 0) return errors.emptyKey;
  const { sortOrder, sortTarget } = request;
  if (sortOrder < SortOrder.NONE || sortOrder > SortOrder.DESCEND) return errors.invalidSortOption;
  if (sortTarget < SortTarget.KEY || sortTarget > SortTarget.VALUE) return errors.invalidSortOption;
  return undefined;
}

/** PutRequest: needs a key, and must not set a value or a lease together with `ignore_value` or `ignore_lease`. */
export function checkPut(request: PutRequest): EtcdError | undefined {
  if (request.key.length === 0) return errors.emptyKey;
  if (request.ignoreValue && request.value.length !== 0) return errors.valueProvided;
  if (request.ignoreLease && request.lease !== 0n) return errors.leaseProvided;
  return undefined;
}

/** DeleteRangeRequest: a key. */
export function checkDeleteRange(request: DeleteRangeRequest): EtcdError | undefined {
  return request.key.length === 0 ? errors.emptyKey : undefined;
}

/**
 * TxnRequest, except for the duplicate key check. `maxOps` limits each of the compare, success and failure lists. Nested txns get
 * `maxOps` minus the length of the longest list.
 */
export function checkTxnShape(request: TxnRequest, maxOps: number, depth = 0): EtcdError | undefined {
  const { compare, success, failure } = request;
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > maxOps || depth > maxTxnDepth) return errors.tooManyOps;
  for (let i = 0; i < compare.length; i++) {
    if (compare[i]!.key.length === 0) return errors.emptyKey;
  }
  return (
    checkOps(success, maxOps - longest, depth) ??
    (failure.length === 0 ? undefined : checkOps(failure, maxOps - longest, depth))
  );
}

function checkOps(ops: readonly RequestOp[], nestedBudget: number, depth: number): EtcdError | undefined {
  for (let i = 0; i < ops.length; i++) {
    const failure = checkOp(ops[i]!, nestedBudget, depth);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

function checkOp(op: RequestOp, nestedBudget: number, depth: number): EtcdError | undefined {
  if (op.requestRange !== undefined) return checkRange(op.requestRange);
  if (op.requestPut !== undefined) return checkPut(op.requestPut);
  if (op.requestDeleteRange !== undefined) return checkDeleteRange(op.requestDeleteRange);
  if (op.requestTxn !== undefined) return checkTxnShape(op.requestTxn, nestedBudget, depth + 1);
  return errors.keyNotFound; // an empty operation; etcd returns the same error
}

/** Whether a txn, or one nested in it, reads at a given revision. */
export function readsRevision({ success, failure }: TxnRequest): boolean {
  return someOp(success, namesRevision) || someOp(failure, namesRevision);
}

/** Whether one branch, with the txns nested in it, both writes and reads at a revision that the store does not have. */
export function writesBesideMissingRevision(
  { success, failure }: TxnRequest,
  store: Pick<MvccStore, 'revision' | 'compactRevision'>,
): boolean {
  const isMissing = ({ requestRange }: RequestOp): boolean => {
    const revision = requestRange?.revision ?? 0;
    return revision !== 0 && (revision > store.revision || revision < store.compactRevision);
  };
  return [success, failure].some(
    (ops) => someOp(ops, isMissing) && someOp(ops, (op) => op.requestRange === undefined),
  );
}

function namesRevision({ requestRange }: RequestOp): boolean {
  return requestRange !== undefined && requestRange.revision !== 0;
}

/** Whether any operation matches, including those in both branches of nested txns. */
function someOp(ops: readonly RequestOp[], matches: (op: RequestOp) => boolean): boolean {
  for (const op of ops) {
    const txn = op.requestTxn;
    if (txn === undefined ? matches(op) : someOp(txn.success, matches) || someOp(txn.failure, matches))
      return true;
  }
  return false;
}

/** Whether a txn can be answered by a read: only ranges, and no nested txn. */
export function isReadOnlyTxn(request: TxnRequest): boolean {
  return onlyRanges(request.success) && onlyRanges(request.failure);
}

/**
 * Whether a read-only txn contains only serializable reads, and so needs no read index. A txn with only comparisons does not
 * count: its result ("am I still the owner?") must not be stale. (etcd serves such a txn without a read index.)
 */
export function isSerializableTxn(request: TxnRequest): boolean {
  const { success, failure } = request;
  return success.length + failure.length > 0 && onlySerializable(success) && onlySerializable(failure);
}

function onlyRanges(ops: readonly RequestOp[]): boolean {
  for (let i = 0; i < ops.length; i++) if (ops[i]!.requestRange === undefined) return false;
  return true;
}

function onlySerializable(ops: readonly RequestOp[]): boolean {
  for (let i = 0; i < ops.length; i++) if (ops[i]!.requestRange?.serializable !== true) return false;
  return true;
}
