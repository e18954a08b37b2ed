/** Enqueues jobs. */
import { CompareTarget, type MessageInit, type RequestOp } from '@quorate/proto';
import { BRIEF_ERROR_CHARS, PUSH_MARKER_TTL_SECONDS, SMALL_JOB_BYTES } from '../../common/limits.ts';
import { Batcher } from '../../connection/batcher.ts';
import { hasReason, NotAppliedError } from '../../connection/request-error.ts';
import { duration, type RequestOptions, type Scope } from '../../keyspace/scope.ts';
import { type JobOptions, type NewJob, paddingFor } from '../../keyspace/transaction.ts';
import { createdAt } from '../lock-queue.ts';
import { isStoredId, nameOf, nextId } from './job-id.ts';
import { delayedKey, deletion, dueAfter, keyIn, type QueueScope } from './layout.ts';
import { locate } from './locate.ts';
import { hasSettings, sharedTxn } from './shared-txn.ts';

/** The claim of a delayed job names 13 keys. A dead letter adds a header, in which JSON may take six bytes for a character. */
const MOVE_KEYS = 13;
const MOVE_BYTES = 6 * BRIEF_ERROR_CHARS + 256;

/**
 * Only the member knows how large a request may be. So the deletion of a key that never exists makes the push of a large job as large as
 * the requests that move it later, and the member refuses the push rather than those.
 */
function padding(scope: QueueScope, id: string, value: Uint8Array): Uint8Array | undefined {
  if (value.length <= SMALL_JOB_BYTES) return undefined;
  const bytes = MOVE_KEYS * delayedKey(scope, id, 0).length + MOVE_BYTES;
  return keyIn(scope, 'pushed', '-'.repeat(bytes));
}

/** A consumer of 0.10, or a person, can remove a job and leave its name behind. */
async function freeIfUnused(scope: QueueScope, key: Uint8Array, options?: RequestOptions): Promise<void> {
  const { responses } = await sharedTxn(scope.client, { success: [{ requestRange: { key } }] }, options);
  const entry = responses[0]?.responseRange?.kvs[0];
  if (entry === undefined || (await locate(scope, Buffer.from(entry.value).toString(), options))) return;
  const compare = [{ key, target: CompareTarget.MOD, modRevision: entry.modRevision }];
  await sharedTxn(scope.client, { compare, success: [deletion(key)] }, options);
}

export async function newJob<Input>(
  scope: Scope<unknown, Input>,
  input: Input,
  { delayMs = 0, id: ownId }: JobOptions,
  options?: RequestOptions,
): Promise<NewJob> {
  const dueMs = duration('delayMs', delayMs) > 0 ? dueAfter(delayMs) : 0;
  const name = ownId === undefined ? undefined : nameOf(ownId);
  const id = nextId(dueMs, name);
  const key = dueMs > 0 ? delayedKey(scope, id, dueMs) : keyIn(scope, 'jobs', id);
  const value = await scope.codec.encode(input, key);
  const put = { requestPut: { key, value } };
  let operation: MessageInit<RequestOp> = put;
  // A generated ID has no entry in `ids/`. It is never used again, so a read is enough to tell that it is free.
  if (name !== undefined && isStoredId(name) && (await locate(scope, name, options)))
    operation = { requestTxn: {} };
  else if (name !== undefined) {
    const nameKey = keyIn(scope, 'ids', name);
    await freeIfUnused(scope, nameKey, options);
    const success = [{ requestPut: { key: nameKey, value: Buffer.from(id) } }, put];
    operation = { requestTxn: { compare: [createdAt(nameKey, 0)], success } };
  }
  return { id: ownId ?? id, operation, bytes: value.length, paddingKey: padding(scope, id, value) };
}

export class Producer {
  readonly #scope: QueueScope;
  readonly #batcher = new Batcher<NewJob, void>((jobs) => this.#send(jobs).then(() => []));
  /** Shared by the markers of recent pushes. */
  #markerLease: { readonly id: bigint; readonly usableUntilMs: number } | undefined;

  constructor(scope: QueueScope) {
    this.#scope = scope;
  }

  push(job: NewJob, options: RequestOptions): Promise<void> {
    return hasSettings(options) ? this.#send([job], options) : this.#batcher.add(job, job.bytes);
  }

  async #send(jobs: readonly NewJob[], options?: RequestOptions): Promise<void> {
    const { client } = this.#scope;
    const marker = keyIn(this.#scope, 'pushed', nextId(0, undefined));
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
        const success = [
          { requestPut: { key: marker, lease: lease.id } },
          ...jobs.map(({ operation }) => operation),
        ];
        await client.kv.txn(
          { compare: [createdAt(marker, 0)], success, failure: paddingFor(jobs) },
          settings,
        );
        return;
      } catch (error) {
        if (!hasReason(error, 'leaseNotFound')) throw error;
        this.#markerLease = undefined;
        if (lease !== cached || !(error instanceof NotAppliedError)) throw error;
      }
    }
  }
}
