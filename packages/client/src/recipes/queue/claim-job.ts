/** The transaction that claims a job. */
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  type MessageInit,
  type RequestOp,
  type TxnResponse,
} from '@quorate/proto';
import { isTransient, NotAppliedError, OutcomeUnknownError } from '../../connection/request-error.ts';
import { revisionOf } from '../../keyspace/scope.ts';
import type { OnObstacle } from '../acquire.ts';
import { createdAt } from '../lock-queue.ts';
import { deletion, keyIn, type QueueScope } from './layout.ts';
import { sharedTxn } from './shared-txn.ts';
import type { Candidate } from './survey.ts';

export interface ClaimedJob {
  /** As stored. */
  readonly id: string;
  readonly deliveries: number;
  readonly claimKey: Uint8Array;
  /** The revision at which the claim's key was created. */
  readonly token: number;
  /** The job's value. */
  readonly bytes: Uint8Array;
  /** True for an `isolatedDelivery` whose predecessor was interrupted. */
  readonly mustRunAlone: boolean;
}

export interface ClaimSettings {
  readonly onObstacle?: OnObstacle | undefined;
  /** The number of a delivery that must run alone if the previous one was interrupted, as by a crash. */
  readonly isolatedDelivery?: number | undefined;
  /** Whether the caller runs no other job, so that it may claim such a delivery. */
  readonly isAlone?: boolean | undefined;
}

/** The job was not claimed, because it must run alone. */
export class DeliveryWithheldError extends Error {
  /** Txn conditions that stay true until the job is claimed or removed. */
  readonly #compare: MessageInit<Compare>[];

  constructor(job: KeyValue, counter: KeyValue) {
    super('the job must run alone');
    this.#compare = [job, counter].map(({ key, modRevision }) => ({
      key,
      target: CompareTarget.MOD,
      modRevision,
    }));
  }

  /**
   * Whether the job is still queued and unclaimed. Also false after a permanent error, which the next attempt to claim a job
   * reports.
   */
  isWaiting({ client }: QueueScope, signal: AbortSignal): Promise<boolean> {
    return client.kv
      .txn({ compare: this.#compare }, { signal })
      .then(({ succeeded }) => succeeded, isTransient);
  }
}

const read = (key: Uint8Array): MessageInit<RequestOp> => ({ requestRange: { key } });
const keysIn = ({ responses }: TxnResponse): (KeyValue | undefined)[] =>
  responses.map(({ responseRange }) => responseRange?.kvs[0]);

/**
 * Undefined if another consumer was faster. A second call with the same candidate and lease finds the outcome of the first, which
 * can then no longer be applied. Throws DeliveryWithheldError.
 */
export async function claimJob(
  scope: QueueScope,
  lease: bigint,
  candidate: Candidate,
  { isolatedDelivery, isAlone }: ClaimSettings,
): Promise<ClaimedJob | undefined> {
  const { client } = scope;
  const { id, key, dueMs, createRevision, listedAt } = candidate;
  const jobKey = dueMs > 0 ? keyIn(scope, 'jobs', id) : key;
  const [claimKey, counterKey] = [keyIn(scope, 'claims', id), keyIn(scope, 'deliveries', id)];
  const move: MessageInit<RequestOp>[] = [];
  let value: Uint8Array | undefined;
  if (dueMs > 0) {
    // If the job is gone, the claim fails, unless an earlier call has moved it.
    value = keysIn(await sharedTxn(client, { success: [read(key)] }))[0]?.value;
    move.push(deletion(key), { requestPut: { key: jobKey, value } });
  }
  const compare: MessageInit<Compare>[] = [
    createdAt(key, createRevision),
    // Every claim writes the counter. So this also keeps a late copy of the request from claiming the job a second time.
    { key: counterKey, target: CompareTarget.MOD, result: CompareResult.LESS, modRevision: listedAt + 1 },
  ];
  // A job that has failed waits in `delayed/`, so only one in `jobs/` can have been interrupted.
  const version = dueMs > 0 || isolatedDelivery === undefined ? undefined : isolatedDelivery - 1;
  if (version !== undefined)
    compare.push({
      key: counterKey,
      target: CompareTarget.VERSION,
      result: CompareResult.NOT_EQUAL,
      version,
    });
  const success = [
    ...move,
    { requestPut: { key: claimKey, lease } },
    { requestPut: { key: counterKey, prevKv: true } },
    read(jobKey),
  ];
  const response = await sharedTxn(
    client,
    { compare, success, failure: [read(claimKey)] },
    undefined,
    value?.length,
  );
  const [last] = keysIn(response).slice(-1);
  if (response.succeeded) {
    const deliveries = (response.responses.at(-2)?.responsePut?.prevKv?.version ?? 0) + 1;
    const bytes = (last as KeyValue).value;
    return { id, deliveries, claimKey, token: revisionOf(response), bytes, mustRunAlone: false };
  }
  if (last === undefined ? version === undefined : last.lease !== lease) return undefined;

  // The request was resent and has found its own claim, or the job may have to run alone.
  const [job, counter, owner] = keysIn(
    await sharedTxn(client, { success: [jobKey, counterKey, claimKey].map(read) }).catch((error: unknown) => {
      throw last !== undefined && error instanceof NotAppliedError ? new OutcomeUnknownError(error) : error;
    }),
  );
  if (job === undefined || counter === undefined) return undefined;
  if (owner?.lease === lease) {
    const mustRunAlone = isAlone === true && version === counter.version - 1;
    return {
      id,
      deliveries: counter.version,
      claimKey,
      token: owner.createRevision,
      bytes: job.value,
      mustRunAlone,
    };
  }
  if (owner !== undefined || counter.version !== version || counter.modRevision > listedAt) return undefined;
  // A job key that is newer than the previous delivery was made ready by a stopping consumer of 0.10, so that delivery failed and was not interrupted.
  const mustRunAlone = job.createRevision <= counter.modRevision;
  if (mustRunAlone && isAlone !== true) throw new DeliveryWithheldError(job, counter);
  const claimed = await claimJob(scope, lease, candidate, {});
  return claimed && { ...claimed, mustRunAlone };
}
