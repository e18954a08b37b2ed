// Detects keys that a txn writes more than once. etcd's rule: on any path through the branches, a key may not be put twice. Nor
// may a key be put if a delete in the same branch, an enclosing branch or an earlier nested txn covers it. The success and
// failure branches of one txn never both run, so they may put the same key.
//
// etcd's own check misses from-key deletes (range_end `\0`), so it accepts a put together with one, and so does this check. One
// case is refused, because it makes a Go member panic in apply: a put with ignore_value or ignore_lease after a from-key delete
// that removes its key.

import { type EtcdError, errors, latin1Key, StringSet } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { DeleteRangeRequest, RequestOp, TxnRequest } from '@quorate/proto';
import { isFromKey } from '../../../state/apply/key-range.ts';
import { IntervalSet } from './interval-set.ts';

/** Checks both branches of a txn whose shape is already known to be good. */
export function checkOverlaps(request: TxnRequest): EtcdError | undefined {
  return checkBranch(request.success) ?? checkBranch(request.failure);
}

function checkBranch(ops: readonly RequestOp[]): EtcdError | undefined {
  if (ops.length < 2 && ops[0]?.requestTxn === undefined) return undefined;
  if (putsDistinctKeysOnly(ops)) return undefined;
  return writesOf(ops) === undefined || ignoresDeleted(ops, new FromKeyDeletes())
    ? errors.duplicateKey
    : undefined;
}

/** Checks the common case with checksums, which are much cheaper than a string for each key. False means unknown. */
function putsDistinctKeysOnly(ops: readonly RequestOp[]): boolean {
  const checksums = new Set<number>();
  for (const { requestPut, requestDeleteRange, requestTxn } of ops) {
    if (requestDeleteRange !== undefined || requestTxn !== undefined) return false;
    if (requestPut === undefined) continue;
    const checksum = crc32c(requestPut.key) | 0;
    if (checksums.has(checksum)) return false;
    checksums.add(checksum);
  }
  return true;
}

/** What one branch writes, nested txns included. */
interface Writes {
  readonly puts: Set<string>;
  readonly deletes: IntervalSet;
}

/** The writes of a branch, or undefined when they clash. */
function writesOf(ops: readonly RequestOp[]): Writes | undefined {
  const deletes = new IntervalSet();
  const puts = new StringSet();
  for (const op of ops) if (op.requestDeleteRange !== undefined) addDelete(deletes, op.requestDeleteRange);
  for (const op of ops) {
    if (op.requestTxn !== undefined && !addNested(op.requestTxn, puts, deletes)) return undefined;
  }
  for (const op of ops) {
    if (op.requestPut === undefined) continue;
    const key = latin1Key(op.requestPut.key);
    if (puts.has(key) || deletes.has(key)) return undefined;
    puts.add(key);
  }
  return { puts, deletes };
}

/** Adds what a nested txn may write; false on a clash. */
function addNested(txn: TxnRequest, puts: Set<string>, deletes: IntervalSet): boolean {
  const then = writesOf(txn.success);
  const otherwise = writesOf(txn.failure);
  if (then === undefined || otherwise === undefined) return false;
  for (const branch of [then, otherwise]) {
    for (const key of branch.puts) if (puts.has(key) || deletes.has(key)) return false;
  }
  for (const branch of [then, otherwise]) {
    for (const key of branch.puts) puts.add(key);
    deletes.addAll(branch.deletes);
  }
  return true;
}

function addDelete(deletes: IntervalSet, request: DeleteRangeRequest): void {
  const start = latin1Key(request.key);
  const { rangeEnd } = request;
  if (rangeEnd.length === 0) deletes.add(start, `${start}\0`);
  else if (!isFromKey(rangeEnd)) deletes.add(start, latin1Key(rangeEnd)); // from-key: see above
}

/** From-key deletes met so far on a walk in order of execution: only the lowest start matters. */
class FromKeyDeletes {
  #lowest: string | undefined;
  add(start: string): void {
    if (this.#lowest === undefined || start < this.#lowest) this.#lowest = start;
  }
  covers(key: string): boolean {
    return this.#lowest !== undefined && key >= this.#lowest;
  }
}

/** Whether a put that needs its key's old state comes after a from-key delete of it. Branches count as both taken. */
function ignoresDeleted(ops: readonly RequestOp[], deleted: FromKeyDeletes): boolean {
  for (const op of ops) {
    const put = op.requestPut;
    if (put !== undefined) {
      if ((put.ignoreValue || put.ignoreLease) && deleted.covers(latin1Key(put.key))) return true;
    } else if (op.requestDeleteRange !== undefined) {
      if (isFromKey(op.requestDeleteRange.rangeEnd)) deleted.add(latin1Key(op.requestDeleteRange.key));
    } else if (op.requestTxn !== undefined) {
      if (ignoresDeleted(op.requestTxn.success, deleted) || ignoresDeleted(op.requestTxn.failure, deleted)) {
        return true;
      }
    }
  }
  return false;
}
