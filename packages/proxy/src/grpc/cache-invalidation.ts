// Which cache entries each RPC invalidates.
import {
  type AnyMethodInfo,
  DecodeError,
  DeleteRangeRequest,
  PutRequest,
  type RequestOp,
  services,
  TxnRequest,
} from '@quorate/proto';
import type { RangeCache } from './range-cache.ts';

/** Applies the effect of a request that may have changed the cluster. Any RPC that is not listed clears the cache. */
export function invalidate(cache: RangeCache, method: AnyMethodInfo, request: Uint8Array): void {
  const { KV, Lease, Auth } = services;
  if (cache.size === 0 || method === Lease.LeaseGrant || method === Auth.Authenticate) return;
  try {
    if (method === KV.Put) invalidateOp(cache, { requestPut: PutRequest.decode(request) });
    else if (method === KV.DeleteRange)
      invalidateOp(cache, { requestDeleteRange: DeleteRangeRequest.decode(request) });
    else if (method === KV.Txn) invalidateOp(cache, { requestTxn: TxnRequest.decode(request) });
    else cache.clear();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    cache.clear();
  }
}

function invalidateOp(
  cache: RangeCache,
  { requestPut, requestDeleteRange, requestTxn }: Partial<RequestOp>,
): void {
  if (requestPut !== undefined) cache.invalidate(requestPut.key);
  else if (requestDeleteRange?.rangeEnd.length === 0) cache.invalidate(requestDeleteRange.key);
  else if (requestDeleteRange !== undefined) cache.clear();
  else if (requestTxn !== undefined) {
    for (const op of [...requestTxn.success, ...requestTxn.failure]) invalidateOp(cache, op);
  }
}
