// Removes from both responses the fields that may differ between Quorate and Go etcd 3.4. Each function gives its reason.
import type {
  HashKVResponse,
  LeaseLeasesResponse,
  LeaseTimeToLiveResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from '@quorate/proto';

/** Since etcd 3.7, a key that is returned without its value also lacks its lease. */
export function leasesOfKeysOnly({ keysOnly }: RangeRequest, { kvs }: RangeResponse): void {
  if (keysOnly) for (const kv of kvs) kv.lease = 0n;
}

/** The same for the ranges in a txn. */
export function leasesOfKeysOnlyInTxn(request: TxnRequest, { succeeded, responses }: TxnResponse): void {
  for (const [at, { requestRange, requestTxn }] of (succeeded
    ? request.success
    : request.failure
  ).entries()) {
    const response = responses[at];
    if (requestRange !== undefined && response?.responseRange !== undefined) {
      leasesOfKeysOnly(requestRange, response.responseRange);
    }
    if (requestTxn !== undefined && response?.responseTxn !== undefined) {
      leasesOfKeysOnlyInTxn(requestTxn, response.responseTxn);
    }
  }
}

/** The field exists only since etcd 3.6. */
export function hashRevision(_: unknown, response: HashKVResponse): void {
  response.hashRevision = 0;
}

/** Time passes between the two responses, and Go lists keys in no particular order. */
export function timeLeftAndKeyOrder(_: unknown, response: LeaseTimeToLiveResponse): void {
  response.TTL = Math.sign(response.TTL);
  response.keys.sort(Buffer.compare);
}

/** Leases come in the order in which they end, and some of them end at the same time. */
export function leaseOrder(_: unknown, { leases }: LeaseLeasesResponse): void {
  leases.sort((one, other) => (one.ID < other.ID ? -1 : 1));
}

/** Of several errors in a txn, 3.7 reports the first. 3.4 checks puts before reads, and a put's key before its lease. */
export function differInTxnErrorOrder(responses: readonly unknown[]): boolean {
  const [quorate = '', go = ''] = responses.map((response) => JSON.stringify(response));
  if (quorate.includes('mvcc: required revision')) return /(key|requested lease) not found/.test(go);
  return quorate.includes('requested lease not found') && go.includes('key not found');
}
