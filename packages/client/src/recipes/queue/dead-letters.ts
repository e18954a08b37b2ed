/** The jobs that a consumer gave up on. They stay until they are retried or discarded. */
import { BRIEF_ERROR_CHARS } from '../../common/limits.ts';
import type { ListOptions, RequestOptions, Scope } from '../../keyspace/scope.ts';
import { createdAt } from '../lock-queue.ts';
import type { Delivery } from './delivery.ts';
import { type ErrorSummary, summarize } from './error-summary.ts';
import { isStoredId, publicId } from './job-id.ts';
import {
  deletion,
  exists,
  isJobId,
  isTooLarge,
  keyIn,
  lazyValue,
  parseKey,
  type QueueScope,
  traces,
} from './layout.ts';
import { storedIdOf } from './locate.ts';

export interface DeadLetter<T> extends ErrorSummary {
  /** What `push` returned. */
  readonly id: string;
  /** Throws ValidationError for an invalid value. */
  readonly value: T;
  /** The text of the last error, up to 1000 characters. */
  readonly error: string;
  readonly deliveries: number;
  readonly failedAt: Date;
}

interface Header extends ErrorSummary {
  readonly deliveries: number;
  readonly failedAtMs: number;
}

/** Keeps less of the error if the job leaves no room for it. */
export async function bury(
  scope: QueueScope,
  delivery: Delivery,
  deliveries: number,
  error: unknown,
  signal: AbortSignal,
): Promise<void> {
  const { id, bytes } = delivery.job;
  const write = (summary: ErrorSummary): Promise<void> => {
    const header: Header = { ...summary, deliveries, failedAtMs: Date.now() };
    const value = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), bytes]);
    const requestPut = { key: keyIn(scope, 'dead', id), value };
    return delivery.move([{ requestPut }, deletion(keyIn(scope, 'deliveries', id))], signal);
  };
  const summary = summarize(error);
  await write(summary).catch((refusal: unknown) => {
    if (!isTooLarge(refusal)) throw refusal;
    return write({ error: summary.error.slice(0, BRIEF_ERROR_CHARS) });
  });
}

export function split(stored: Uint8Array): { readonly header: Header; readonly bytes: Uint8Array } {
  const end = stored.indexOf(0x0a);
  return {
    header: JSON.parse(Buffer.from(stored.subarray(0, end)).toString()) as Header,
    bytes: stored.subarray(end + 1),
  };
}

/** The jobs that a consumer has given up on. */
export class DeadLetters<T> {
  readonly #scope: Scope<T, never>;

  constructor(scope: Scope<T, never>) {
    this.#scope = scope;
  }

  async size(options?: RequestOptions): Promise<number> {
    return (await this.#scope.client.kv.range({ ...this.#scope.range('dead/'), countOnly: true }, options))
      .count;
  }

  /** Iterates in the order of the pushes, at one revision. `startAfter` is the `id` of a dead letter. */
  async *list(options: ListOptions = {}): AsyncGenerator<DeadLetter<T>, void> {
    const scope = this.#scope;
    const folder = scope.derive(scope.codec, 'dead/');
    let { startAfter } = options;
    if (typeof startAfter === 'string' && startAfter !== '') {
      startAfter = await storedIdOf(scope, startAfter, options);
      if (!isStoredId(startAfter))
        throw new RangeError(
          `startAfter must be a job that still exists, or an ID that push() has generated`,
        );
    }
    for await (const { kvs } of folder.pages('', { ...options, startAfter, keysOnly: false })) {
      for (const { key, value: stored } of kvs) {
        const { id } = parseKey(scope, key);
        if (!isJobId(id)) continue;
        const { header, bytes } = split(stored);
        const value = await lazyValue(scope, bytes, key);
        const { failedAtMs, ...failure } = header;
        yield {
          id: publicId(id),
          get value() {
            return value();
          },
          ...failure,
          failedAt: new Date(failedAtMs),
        };
      }
    }
  }

  /** Returns a job to the queue, with its ID and a new count of deliveries. False if there is no such dead letter. */
  async retry(id: string, options?: RequestOptions): Promise<boolean> {
    const { kv } = this.#scope.client;
    const storedId = await storedIdOf(this.#scope, id, options);
    const key = keyIn(this.#scope, 'dead', storedId);
    const dead = await kv.get(key, options);
    if (dead === undefined) return false;
    const requestPut = { key: keyIn(this.#scope, 'jobs', storedId), value: split(dead.value).bytes };
    const success = [{ requestDeleteRange: { key } }, { requestPut }];
    return (await kv.txn({ compare: [createdAt(key, dead.createRevision)], success }, options)).succeeded;
  }

  /** Deletes a dead letter. False if there is none with this ID. */
  async discard(id: string, options?: RequestOptions): Promise<boolean> {
    const scope = this.#scope;
    const storedId = await storedIdOf(scope, id, options);
    const key = keyIn(scope, 'dead', storedId);
    const txn = { compare: [exists(key)], success: [deletion(key), ...traces(scope, storedId)] };
    return (await scope.client.kv.txn(txn, options)).succeeded;
  }
}
