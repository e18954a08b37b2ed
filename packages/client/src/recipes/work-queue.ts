/**
 * A queue with at-least-once delivery. Its keys, under `name/`:
 * - `jobs/ID` holds the value until the job is acknowledged. IDs sort by the producer's clock.
 * - `claims/ID` exists under the consumer's lease while it has the job.
 * - `deliveries/ID` counts deliveries in its version.
 * - `pushed/ID` outlives a push for a short time, so that a resent request cannot enqueue the job twice.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { CompareResult, CompareTarget, EventType } from '@quorate/proto';
import { callBack } from '@quorate/wire';
import { linkedController } from '../common/abort.ts';
import { JOB_CANDIDATES, JOB_RETRY_DELAY_MS, PUSH_MARKER_TTL_SECONDS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { hasReason, NotAppliedError } from '../connection/request-error.ts';
import { bytesCodec } from '../keyspace/codec.ts';
import { type RequestOptions, revisionOf, type Scope } from '../keyspace/scope.ts';
import { waitForEvent } from '../keyspace/watcher.ts';
import { acquireOnce, type ClaimOptions, persevere, ttlOf, withinLimit } from './acquire.ts';
import { type BackgroundTask, startTask, type TaskOptions } from './background-task.ts';
import { Claim } from './claim.ts';
import { queueOf } from './coordination.ts';
import { Job } from './job.ts';
import { createdAt } from './lock-queue.ts';
import type { Session } from './session.ts';

/** Strictly increasing, so that the jobs of one process keep their order. */
let lastIdMicros = 0;

function nextId(): string {
  lastIdMicros = Math.max(lastIdMicros + 1, Date.now() * 1000);
  return `${String(lastIdMicros).padStart(17, '0')}-${randomBytes(8).toString('hex')}`;
}

export class WorkQueue<T, Input = T> {
  readonly #scope: Scope<T, Input>;
  /** Shared by the markers of recent pushes. */
  #markerLease: { readonly id: bigint; readonly usableUntilMs: number } | undefined;

  constructor(scope: Scope<T, Input>, name: Bytes) {
    this.#scope = scope.derive(scope.codec, queueOf(name));
  }

  /** The number of unacknowledged jobs, including those in progress. */
  async size(options?: RequestOptions): Promise<number> {
    return (await this.#scope.client.kv.range({ ...this.#scope.range('jobs/'), countOnly: true }, options))
      .count;
  }

  /** Enqueues a job once, also across a failover, and returns its ID. */
  async push(input: Input, options?: RequestOptions): Promise<string> {
    const { client, codec } = this.#scope;
    const id = nextId();
    const [key, marker] = [this.#scope.key(`jobs/${id}`), this.#scope.key(`pushed/${id}`)];
    const value = await codec.encode(input, key);
    const settings = { ...options, idempotent: true };
    for (;;) {
      const cached = this.#markerLease;
      let lease = cached;
      if (lease === undefined || performance.now() > lease.usableUntilMs) {
        const usableUntilMs = performance.now() + (PUSH_MARKER_TTL_SECONDS * 1000) / 2;
        lease = { id: (await client.lease.grant(PUSH_MARKER_TTL_SECONDS, 0n, settings)).ID, usableUntilMs };
        this.#markerLease = lease;
      }
      try {
        // A duplicate finds the marker or, once that has expired, fails for lack of the lease.
        const success = [{ requestPut: { key: marker, lease: lease.id } }, { requestPut: { key, value } }];
        await client.kv.txn({ compare: [createdAt(marker, 0)], success }, settings);
        return id;
      } catch (error) {
        if (!hasReason(error, 'leaseNotFound')) throw error;
        this.#markerLease = undefined;
        if (lease !== cached || !(error instanceof NotAppliedError)) throw error;
      }
    }
  }

  /** Waits for the oldest job that no consumer has, through any outage. */
  take(options: ClaimOptions = {}): Promise<Job<T>> {
    const { client } = this.#scope;
    return withinLimit(options, async (signal) => {
      const ttlSeconds = ttlOf(options);
      for (;;) {
        const job = await persevere(client, signal, async () => {
          const ids = await this.#waitForUnclaimed(signal);
          // The lease ends with the attempt, so that a delayed request cannot claim a job for an idle consumer.
          return acquireOnce(client, { ttlSeconds, signal }, async (session, untilLost) => {
            for (const id of ids) {
              const claimed = await this.#claim(session, id, untilLost);
              if (claimed !== undefined) return claimed;
            }
            return undefined;
          });
        });
        if (job !== undefined) return job;
      }
    });
  }

  /**
   * Handles jobs one at a time, and acknowledges each when `handler` returns. If it throws, the error goes to `onError`, or
   * else becomes a process warning, and the job is delivered again a second later.
   */
  consume(handler: (job: Job<T>, signal: AbortSignal) => unknown, options: TaskOptions = {}): BackgroundTask {
    if (typeof handler !== 'function') throw new TypeError('the handler of consume() must be a function');
    const { ttlSeconds, onError = (error) => process.emitWarning(`a job failed: ${String(error)}`) } =
      options;
    return startTask(this.#scope.client, options, async (stopping) => {
      const job = await this.take({ ttlSeconds, signal: stopping });
      const { controller, unlink } = linkedController([stopping, job.claim.signal]);
      try {
        controller.signal.throwIfAborted();
        await handler(job, controller.signal);
      } catch (error) {
        if (stopping.aborted) return await job.release();
        callBack(onError, error);
        // Meanwhile the claim keeps a job that always fails from starving the others.
        void delay(JOB_RETRY_DELAY_MS, undefined, { signal: stopping })
          .catch(() => {})
          .then(() => job.release());
        return;
      } finally {
        unlink();
      }
      await job.ack({ signal: job.claim.signal }).finally(() => job.release());
    });
  }

  async #waitForUnclaimed(signal: AbortSignal): Promise<string[]> {
    const scope = this.#scope;
    const { client } = scope;
    const idOf = ({ key }: { readonly key: Uint8Array }): string => scope.relative(key).replace(/^\w+\//, '');
    for (;;) {
      const claims = await client.kv.range({ ...scope.range('claims/'), keysOnly: true }, { signal });
      const limit = claims.kvs.length + JOB_CANDIDATES;
      const jobs = await client.kv.range({ ...scope.range('jobs/'), keysOnly: true, limit }, { signal });
      const claimed = new Set(claims.kvs.map(idOf));
      const ids = jobs.kvs.map(idOf).filter((id) => !claimed.has(id));
      if (ids.length > 0) return ids;
      await waitForEvent(client, scope.range(''), revisionOf(claims), signal, ({ type, kv }) =>
        scope.relative(kv?.key ?? new Uint8Array()).startsWith(type === EventType.PUT ? 'jobs/' : 'claims/'),
      );
    }
  }

  async #claim(session: Session, id: string, signal: AbortSignal): Promise<Job<T> | undefined> {
    const { client, codec } = this.#scope;
    const keyIn = (folder: string): Buffer => this.#scope.key(`${folder}/${id}`);
    const [jobKey, claimKey, counterKey] = [keyIn('jobs'), keyIn('claims'), keyIn('deliveries')];
    const reads = [jobKey, claimKey, counterKey].map((key) => ({ requestRange: { key } }));
    const { responses } = await client.kv.txn(
      {
        compare: [
          { key: jobKey, target: CompareTarget.VERSION, result: CompareResult.GREATER, version: 0 },
          createdAt(claimKey, 0),
        ],
        success: [
          { requestPut: { key: claimKey, lease: session.leaseId } },
          { requestPut: { key: counterKey } },
          ...reads,
        ],
        // A resent request finds its own claim here.
        failure: reads,
      },
      { signal, idempotent: true },
    );
    const [job, claim, counter] = responses
      .slice(-reads.length)
      .map(({ responseRange }) => responseRange?.kvs[0]);
    if (job === undefined || claim?.lease !== session.leaseId) return undefined;
    const value = await codec.decode(job.value, jobKey).then(
      (decoded) => () => decoded,
      (error: unknown) => (): T => {
        throw error;
      },
    );
    return new Job(client, {
      id,
      value,
      deliveries: counter?.version ?? 1,
      claim: new Claim(session, bytesCodec, claimKey, claim.createRevision),
      keys: [jobKey, counterKey],
    });
  }
}
