/** Lets the independent transactions of a client's queues share a request, and thus a log entry and a disk sync. */
import type { MessageInit, TxnRequest, TxnResponse } from '@quorate/proto';
import { Batcher } from '../../connection/batcher.ts';
import type { Services } from '../../connection/services.ts';
import type { RequestOptions } from '../../keyspace/scope.ts';

type Txn = MessageInit<TxnRequest>;

const IDEMPOTENT = { idempotent: true };
const batchers = new WeakMap<Services, Batcher<Txn, TxnResponse>>();

async function sendAll({ kv }: Services, txns: readonly Txn[]): Promise<TxnResponse[]> {
  // A single transaction is not nested, because a prefix quota's reserve recognizes only that form.
  if (txns.length === 1) return [await kv.txn(txns[0] as Txn, IDEMPOTENT)];
  const { header, responses } = await kv.txn(
    { success: txns.map((requestTxn) => ({ requestTxn })) },
    IDEMPOTENT,
  );
  return responses.map(({ responseTxn }) => ({ ...(responseTxn as TxnResponse), header }));
}

/** Whether a call asks for something that cannot apply to the other calls of a batch. */
export const hasSettings = (options: RequestOptions | undefined): boolean =>
  options !== undefined && Object.values(options).some((value) => value !== undefined);

/** The transaction must be harmless if it is applied twice or late. */
export function sharedTxn(
  client: Services,
  txn: Txn,
  options?: RequestOptions,
  bytes = 0,
): Promise<TxnResponse> {
  if (hasSettings(options)) return client.kv.txn(txn, { ...options, ...IDEMPOTENT });
  let batcher = batchers.get(client);
  if (batcher === undefined) {
    batcher = new Batcher((txns) => sendAll(client, txns));
    batchers.set(client, batcher);
  }
  return batcher.add(txn, bytes);
}
