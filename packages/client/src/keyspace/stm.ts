/** Software transactional memory: read at one revision, buffer the writes, commit if nothing that was read has changed. */
import { backoffMs, keepAliveTimers, StringMap, sleep } from '@quorate/base';
import {
  CompareTarget,
  type KeyValue,
  type MessageInit,
  type RangeResponse,
  type RequestOp,
} from '@quorate/proto';
import { type OptionNames, warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { DEFAULT_STM_ATTEMPTS, STM_BACKOFF_MAX_MS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { hasReason } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import { ValidationError } from './codec.ts';
import { checkedExpiry, EXPIRY_OPTIONS, type ExpiryOptions, WriteLeases } from './expiry.ts';
import { roundedNumbers, writtenNumbers } from './rounded-numbers.ts';
import {
  positiveInteger,
  REQUEST_OPTIONS,
  type RequestOptions,
  revisionOf,
  type Scope,
  type Scoped,
} from './scope.ts';
import { checkPush, type JobOptions, type JobSink, NEW_JOB, type NewJob, paddingFor } from './transaction.ts';

export interface StmOptions extends RequestOptions {
  /** Attempts before ConflictError is thrown. Default: 100. */
  readonly maxAttempts?: number | undefined;
  /** The keys that are written expire after this time, unless their `put` has a `lease` or `ttlSeconds` of its own. */
  readonly ttlSeconds?: number | undefined;
}

const STM_OPTIONS: OptionNames<StmOptions> = { maxAttempts: true, ttlSeconds: true, ...REQUEST_OPTIONS };

/** Every attempt of a read-modify-write conflicted with another writer. Nothing was written. */
export class ConflictError extends Error {
  override readonly name = 'ConflictError';
  readonly outcome = 'not-applied';

  constructor(attempts: number) {
    super(
      `transaction conflicted with other writers in all ${attempts} attempts; raise maxAttempts or use a lock`,
    );
  }
}

/** The view of the store inside `stm()`. */
export interface Stm<T, Input = T> {
  /** Reads from the transaction's snapshot, or its own earlier write. */
  get(key: Bytes): Promise<T | undefined>;
  /** Buffers a write. A key that the transaction has read keeps its lease unless an expiry is given; lease 0n detaches it. */
  put(key: Bytes, value: Input, options?: ExpiryOptions): void;
  delete(key: Bytes): void;
  /** Enqueues a job if the transaction commits. The queue may belong to any keyspace of the same client. */
  push<Value>(queue: JobSink<Value>, value: Value, options?: JobOptions): void;
  /** The same transaction, with the keys and values of another keyspace. */
  in<U, UInput>(keyspace: Scoped<U, UInput>): Stm<U, UInput>;
}

/** Runs `body` until it commits. Only conflicts are retried, never a commit whose outcome is unknown. */
export async function runStm<T, Input, Result>(
  scope: Scope<T, Input>,
  body: (tx: Stm<T, Input>) => Result | Promise<Result>,
  options: StmOptions,
): Promise<Result> {
  warnOfIgnoredOptions('update() or stm()', options, STM_OPTIONS);
  const maxAttempts = positiveInteger('maxAttempts', options.maxAttempts ?? DEFAULT_STM_ATTEMPTS);
  for (let count = 1; ; count++) {
    const attempt = new Attempt(scope.client, options);
    try {
      const result = await body(attempt.view(scope));
      if (await attempt.commit()) return result;
    } catch (error) {
      if (!hasReason(error, 'compacted')) throw error;
    }
    if (count === maxAttempts) throw new ConflictError(count);
    await sleep(keepAliveTimers, Math.random() * backoffMs(2, STM_BACKOFF_MAX_MS, count - 1));
  }
}

interface Write {
  readonly key: Buffer;
  /** Absent for a delete. */
  readonly value?: Promise<Uint8Array>;
  readonly expiry?: ExpiryOptions;
}

class Attempt {
  readonly #client: Services;
  readonly #options: StmOptions;
  /** Both maps are keyed by the stored key in hex. */
  readonly #reads = new StringMap<Promise<KeyValue | undefined>>();
  readonly #writes = new StringMap<Write>();
  readonly #jobs: Promise<NewJob>[] = [];
  /** The numbers that reading has rounded, by the text that writing them back would store. */
  readonly #rounded = new StringMap<{ readonly key: Buffer; readonly stored: string }>();
  /** Fixes the revision of all other reads. */
  #firstRead: Promise<RangeResponse> | undefined;
  #isFinished = false;

  constructor(client: Services, options: StmOptions) {
    this.#client = client;
    this.#options = options;
  }

  view<T, Input>(scope: Scope<T, Input>): Stm<T, Input> {
    return {
      get: async (relative) => {
        const key = scope.key(relative);
        const bytes = await this.#read(key);
        if (bytes === undefined) return undefined;
        const value = await scope.codec.decode(bytes, key);
        if (scope.codec.isJson === true) {
          for (const { stored, written } of roundedNumbers(Buffer.from(bytes).toString()))
            this.#rounded.set(written, { key, stored });
        }
        return value;
      },
      put: (relative, input, options) => {
        warnOfIgnoredOptions('put() in a transaction', options, EXPIRY_OPTIONS);
        const key = scope.key(relative);
        const value = scope.codec.encode(input, key);
        // An invalid value is reported by the commit.
        value.catch(() => {});
        const hasOwn = options?.lease !== undefined || options?.ttlSeconds !== undefined;
        this.#write({
          key,
          value,
          expiry: checkedExpiry(hasOwn ? options : { ttlSeconds: this.#options.ttlSeconds }),
        });
      },
      delete: (relative) => this.#write({ key: scope.key(relative) }),
      push: (queue, input, options = {}) => {
        checkPush(scope, queue, options);
        this.#assertOpen();
        const job = queue[NEW_JOB](input, options);
        // An invalid job is reported by the commit.
        job.catch(() => {});
        this.#jobs.push(job);
      },
      in: (keyspace) => this.view(scope.sibling(keyspace)),
    };
  }

  /** False on a conflict. */
  async commit(): Promise<boolean> {
    this.#isFinished = true;
    if (this.#writes.size + this.#jobs.length === 0) return true;
    const compare = await Promise.all(
      [...this.#reads].map(async ([id, read]) => ({
        key: Buffer.from(id, 'hex'),
        target: CompareTarget.MOD,
        modRevision: (await read)?.modRevision ?? 0,
      })),
    );
    const leases = new WriteLeases(this.#client.lease, this.#options);
    try {
      const success: MessageInit<RequestOp>[] = [];
      for (const [id, { key, value, expiry = {} }] of this.#writes) {
        if (value === undefined) success.push({ requestDeleteRange: { key } });
        else {
          const bytes = await value;
          this.#refuseRounded(bytes);
          const lease = (await leases.leaseFor(expiry)) ?? (await this.#reads.get(id))?.lease;
          success.push({ requestPut: { key, value: bytes, lease } });
        }
      }
      const jobs = await Promise.all(this.#jobs);
      for (const { operation } of jobs) success.push(operation);
      const failure = paddingFor(jobs);
      const { succeeded } = await this.#client.kv.txn({ compare, success, failure }, this.#options);
      if (!succeeded) await leases.revoke();
      return succeeded;
    } catch (error) {
      await leases.revokeAfter(error);
      throw error;
    }
  }

  /** Keeping the stored digits instead would be a guess, because neighbouring IDs round to the same number. */
  #refuseRounded(value: Uint8Array): void {
    if (this.#rounded.size === 0) return;
    for (const written of writtenNumbers(value)) {
      const read = this.#rounded.get(written);
      if (read === undefined) continue;
      const cure =
        'store it as a string, or update the key through text() with a parser that keeps such numbers';
      const message = `JavaScript cannot hold the number ${read.stored}, and would write ${written}; ${cure}`;
      throw new ValidationError(read.key, [{ message }]);
    }
  }

  #assertOpen(): void {
    if (this.#isFinished)
      throw new Error('the transaction has finished; await all work inside the stm() callback');
  }

  #write(write: Write): void {
    this.#assertOpen();
    this.#writes.set(write.key.toString('hex'), write);
  }

  async #read(key: Buffer): Promise<Uint8Array | undefined> {
    const id = key.toString('hex');
    if (this.#writes.has(id)) return this.#writes.get(id)?.value;
    if (!this.#reads.has(id)) this.#reads.set(id, this.#fetch(key));
    return (await this.#reads.get(id))?.value;
  }

  async #fetch(key: Buffer): Promise<KeyValue | undefined> {
    const revision = this.#firstRead === undefined ? 0 : revisionOf(await this.#firstRead);
    const response = this.#client.kv.range({ key, revision }, this.#options);
    this.#firstRead ??= response;
    return (await response).kvs[0];
  }
}
