// Estimates what a write costs the cluster, before it is proposed.

import type { TxnRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import { leaseGrantCost, putCost, txnCost } from '../../state/apply/quota.ts';
import { forecast, hasWideBranch } from '../../state/apply/txn-forecast.ts';
import { byDelete, byTxn, type StoredKeys } from './keys-scanned.ts';
import { bytesPerUnit, keysPerUnit, maxWriteUnits, operationsPerUnit } from './limits.ts';

/** Memory of a decoded operation of a txn. */
const OPERATION_BYTES = 256;

/** How many more keys the larger branches of a txn cover than the branches that it would take now. */
export function untakenKeysOf(op: RaftOp, store: MvccStore): number {
  if (op.kind !== 'txn' || !hasWideBranch(op.request)) return 0;
  return byTxn(op.request, store) - byTxn(op.request, store, forecast(store));
}

/** In units of one small put. A txn costs its larger branches, less `waivedKeys`. */
export function unitsOf(op: RaftOp, keys: StoredKeys, waivedKeys = 0): number {
  let units = 1 + contentBytes(op) / bytesPerUnit;
  if (op.kind === 'deleteRange') units += byDelete(op.request, keys) / keysPerUnit;
  else if (op.kind === 'txn') {
    units +=
      operationsOf(op.request) / operationsPerUnit + (byTxn(op.request, keys) - waivedKeys) / keysPerUnit;
  }
  return Math.min(Math.floor(units), maxWriteUnits);
}

/** The memory that a write holds while it waits. */
export function memoryOf(op: RaftOp): number {
  // Count a v2 value four times: it is on the heap in two forms, and the heap is at most half of the memory.
  if (op.kind === 'v2') return 4 * contentBytes(op);
  return contentBytes(op) + (op.kind === 'txn' ? operationsOf(op.request) * OPERATION_BYTES : 0);
}

/** The bytes that it adds to the store. */
export function storeCostOf(op: RaftOp | InternalOp): number {
  if (op.kind === 'put') return putCost(op.request);
  if (op.kind === 'txn') return txnCost(op.request);
  return op.kind === 'leaseGrant' ? leaseGrantCost() : 0;
}

/** A v2 write other than a delete costs as much as a put of its value. */
export function diskCostOf(op: RaftOp | InternalOp): number {
  if (op.kind !== 'v2') return storeCostOf(op);
  const { method, path, val } = op.request;
  return method === 'PUT' || method === 'POST' ? path.length + val.length : 0;
}

function contentBytes(op: RaftOp): number {
  return op.kind === 'v2' ? op.request.path.length + op.request.val.length : (op.raw?.length ?? 0);
}

function operationsOf({ compare, success, failure }: TxnRequest): number {
  let count = compare.length + success.length + failure.length;
  for (const { requestTxn } of success) if (requestTxn !== undefined) count += operationsOf(requestTxn);
  for (const { requestTxn } of failure) if (requestTxn !== undefined) count += operationsOf(requestTxn);
  return count;
}
