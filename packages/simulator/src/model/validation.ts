// The KV requests that are invalid in every state.
import type { RangeRequest, RequestOp, TxnRequest } from '@quorate/proto';
import { type Plain, refuse } from './expected.ts';
import { contains } from './state.ts';

export type Op = Partial<Plain<RequestOp>>;

/** An operation and all that are nested in it, in either branch. */
export function flatten(op: Op): Op[] {
  const txn = op.requestTxn;
  return txn === undefined ? [op] : [op, ...[...txn.success, ...txn.failure].flatMap(flatten)];
}

/** Whether a NOSPACE alarm refuses the operation. Like etcd 3.7.0, it overlooks the puts of nested txns. */
export function needsSpace({ requestPut, requestTxn: txn }: Op): boolean {
  return txn ? [...txn.success, ...txn.failure].some((op) => op.requestPut) : requestPut !== undefined;
}

export function validate(op: Op): void {
  const all = flatten(op);
  for (const { requestRange, requestPut: put, requestDeleteRange, requestTxn } of all) {
    const ranges = requestTxn?.compare ?? [requestRange ?? put ?? requestDeleteRange];
    if (ranges.some((range) => range?.key === '')) refuse('InvalidArgument', 'key is not provided');
    if (put?.ignoreValue && put.value !== '') refuse('InvalidArgument', 'value is provided');
    if (put?.ignoreLease && put.lease !== 0n) refuse('InvalidArgument', 'lease is provided');
  }
  if (all.some(({ requestTxn }) => requestTxn && writesTwice(requestTxn)))
    refuse('InvalidArgument', 'duplicate key given in txn request');
}

function writesTwice({ success, failure }: Plain<TxnRequest>): boolean {
  return [success, failure].some((ops) =>
    ops.some((op, at) =>
      ops.some((other, otherAt) => {
        if (at === otherAt) return false;
        // etcd overlooks a delete without an upper bound, and one in a later nested txn than the put's.
        const seesDeletes = !(op.requestTxn && other.requestTxn && otherAt > at);
        const written = flatten(other).flatMap(
          ({ requestPut, requestDeleteRange: range }) =>
            requestPut ?? (range && seesDeletes && range.rangeEnd !== '\0' ? range : []),
        );
        return flatten(op).some(
          ({ requestPut: put }) => put && written.some((range) => contains(range, put.key)),
        );
      }),
    ),
  );
}

export function hasRevisionFilter(range: Plain<RangeRequest>): boolean {
  return [range.minModRevision, range.maxModRevision, range.minCreateRevision, range.maxCreateRevision].some(
    Boolean,
  );
}

export function validateStream(range: Plain<RangeRequest>): void {
  validate({ requestRange: range });
  const ascendsByKey = range.sortOrder === 1 && range.sortTarget === 0;
  if (range.sortOrder !== 0 && !ascendsByKey)
    refuse('Unimplemented', 'RangeStream does not support custom sort orders', '');
  if (hasRevisionFilter(range)) refuse('Unimplemented', 'RangeStream does not support revision filters', '');
}
