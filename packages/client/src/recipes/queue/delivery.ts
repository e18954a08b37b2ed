/** The transactions that claim a job, and that move a claimed job elsewhere. */
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  type MessageInit,
  type RequestOp,
} from '@quorate/proto';
import { isTransient } from '../../connection/request-error.ts';
import { bytesCodec } from '../../keyspace/codec.ts';
import { stillHeld } from '../../keyspace/transaction.ts';
import type { OnObstacle } from '../acquire.ts';
import { Claim } from '../claim.ts';
import { createdAt } from '../lock-queue.ts';
import type { Session } from '../session.ts';
import { exists, keyIn, type QueueScope } from './layout.ts';
import type { Candidate } from './survey.ts';

/** A claimed job, with its value as stored. */
export interface Delivery {
  readonly id: string;
  readonly deliveries: number;
  readonly claim: Claim;
  readonly bytes: Uint8Array;
  readonly held: boolean;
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

/** Undefined if another consumer was faster. Throws DeliveryWithheldError. */
export async function claimJob(
  scope: QueueScope,
  session: Session,
  candidate: Candidate,
  signal: AbortSignal,
  { onObstacle, isolatedDelivery, isAlone }: ClaimSettings,
): Promise<Delivery | undefined> {
  const { kv } = scope.client;
  const { id, key, dueMs, createRevision } = candidate;
  const [jobKey, claimKey, counterKey] = [
    keyIn(scope, 'jobs', id),
    keyIn(scope, 'claims', id),
    keyIn(scope, 'deliveries', id),
  ];
  const move: MessageInit<RequestOp>[] = [];
  if (dueMs > 0) {
    const delayed = await kv.get(key, { signal });
    if (delayed === undefined) return undefined;
    move.push({ requestDeleteRange: { key } }, { requestPut: { key: jobKey, value: delayed.value } });
  }
  const compare: MessageInit<Compare>[] = [createdAt(key, createRevision), createdAt(claimKey, 0)];
  // A job that has failed waits in `delayed/`, so only one in `jobs/` can have been interrupted.
  const version = dueMs > 0 || isolatedDelivery === undefined ? undefined : isolatedDelivery - 1;
  if (version !== undefined)
    compare.push({
      key: counterKey,
      target: CompareTarget.VERSION,
      result: CompareResult.NOT_EQUAL,
      version,
    });
  const reads = [jobKey, claimKey, counterKey].map((key) => ({ requestRange: { key } }));
  const { responses } = await kv.txn(
    {
      compare,
      success: [
        ...move,
        { requestPut: { key: claimKey, lease: session.leaseId } },
        { requestPut: { key: counterKey } },
        ...reads,
      ],
      // A resent request finds its own claim here.
      failure: reads,
    },
    { signal, idempotent: true },
  );
  const [job, owner, counter] = responses
    .slice(-reads.length)
    .map(({ responseRange }) => responseRange?.kvs[0]);
  if (job === undefined) return undefined;
  if (owner === undefined && version !== undefined && counter?.version === version) {
    // A job key that is newer than the previous delivery was made ready by a stopping consumer of 0.10, so that delivery failed and was not interrupted.
    const mustRunAlone = job.createRevision <= counter.modRevision;
    if (mustRunAlone && isAlone !== true) throw new DeliveryWithheldError(job, counter);
    const delivery = await claimJob(scope, session, candidate, signal, { onObstacle });
    return delivery && { ...delivery, mustRunAlone };
  }
  if (owner?.lease !== session.leaseId) return undefined;
  const claim = new Claim(session, bytesCodec, claimKey, owner.createRevision, onObstacle);
  return {
    id,
    deliveries: counter?.version ?? 1,
    claim,
    bytes: job.value,
    held: claim.held,
    mustRunAlone: false,
  };
}

/** Takes the job out of `jobs/` together with `operations`. Does nothing if its claim has ended or it was acknowledged. */
export async function moveJob(
  scope: QueueScope,
  { id, claim }: Delivery,
  operations: readonly MessageInit<RequestOp>[],
  signal: AbortSignal,
): Promise<void> {
  const key = keyIn(scope, 'jobs', id);
  await scope.client.kv.txn(
    { compare: [stillHeld(claim), exists(key)], success: [{ requestDeleteRange: { key } }, ...operations] },
    { signal, idempotent: true },
  );
}
