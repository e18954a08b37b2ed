// The keys, leases and watches that the v3 dimensions share.
import {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  services,
  WatchCreateRequest,
  type WatchRequest,
} from '@quorate/proto';
import { type Client, LAST_VALUE, repeat } from './client.ts';
import { type Action, listOf, send } from './dimension.ts';

const { KV, Lease } = services;

/** The prefix of all keys. */
export const ALL = { key: Buffer.from('/app/'), rangeEnd: Buffer.from('/app0') };
export const LEASE = { ID: 1n, TTL: 3600 };
const VALUE = Buffer.alloc(32, 'v');
const TXN_BYTES = 32 * 1024;

/** Distinct, and not in the order of `n`. Padding comes first, so that comparisons must read it. */
export function keyOf(n: number, length = 24): Buffer {
  return Buffer.from(`/app/${(Math.imul(n, 0x9e3779b1) >>> 0).toString(16).padStart(length - 5, '0')}`);
}

export const putOp = (fields: Partial<PutRequest>): RequestOp =>
  RequestOp.create({ requestPut: PutRequest.create(fields) });
export const rangeOp = (fields: Partial<RangeRequest>): RequestOp =>
  RequestOp.create({ requestRange: RangeRequest.create(fields) });
export const deleteOp = (fields: Partial<DeleteRangeRequest>): RequestOp =>
  RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create(fields) });
export const watchOf = (fields: Partial<WatchCreateRequest>): Partial<WatchRequest> => ({
  createRequest: WatchCreateRequest.create(fields),
});

export function putKeys(
  client: Client,
  count: number,
  fieldsOf?: (n: number) => Partial<PutRequest>,
): Promise<void> {
  const opOf = (n: number): RequestOp => putOp({ key: keyOf(n), value: VALUE, ...fieldsOf?.(n) });
  const perTxn = Math.ceil(TXN_BYTES / RequestOp.encode(opOf(0)).length);
  return repeat(count / perTxn, (txn) => {
    const first = txn * perTxn;
    return client.grpc(KV.Txn, { success: listOf(Math.min(perTxn, count - first), (n) => opOf(first + n)) });
  });
}

/** Runs `fill` unless the keys are there. */
export function ifEmpty(fill: Action): Action {
  return async (client, size) => {
    if ((await client.grpc(KV.Range, { ...ALL, countOnly: true })).count <= 1) await fill(client, size);
  };
}

export const grantLease: Action = send(Lease.LeaseGrant, LEASE);

export const putLeasedKeys: Action = async (client, size) => {
  await grantLease(client, size);
  await putKeys(client, size, () => ({ lease: LEASE.ID }));
};

/** Waits until the open watches of the prefix have received every event. */
export const awaitEvents: Action = async (client) => {
  await client.grpc(KV.Put, { key: ALL.key, value: LAST_VALUE });
  await client.awaitLastValue();
};
