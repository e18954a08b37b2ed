/** The jobs that a consumer gave up on. They stay until they are retried or discarded. */
import type { ListOptions, RequestOptions, Scope } from '../../keyspace/scope.ts';
import { createdAt } from '../lock-queue.ts';
import { type Delivery, moveJob } from './delivery.ts';
import { type ErrorSummary, summarize } from './error-summary.ts';
import { isJobId, keyIn, lazyValue, parseKey, type QueueScope } from './layout.ts';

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

export function bury(
  scope: QueueScope,
  delivery: Delivery,
  deliveries: number,
  error: unknown,
  signal: AbortSignal,
): Promise<void> {
  const { id, bytes } = delivery;
  const header: Header = {
    ...summarize(error),
    deliveries,
    failedAtMs: Date.now(),
  };
  const value = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), bytes]);
  return moveJob(
    scope,
    delivery,
    [
      { requestPut: { key: keyIn(scope, 'dead', id), value } },
      { requestDeleteRange: { key: keyIn(scope, 'deliveries', id) } },
    ],
    signal,
  );
}

function split(stored: Uint8Array): { readonly header: Header; readonly bytes: Uint8Array } {
  const end = stored.indexOf(0x0a);
  return {
    header: JSON.parse(Buffer.from(stored.subarray(0, end)).toString()) as Header,
    bytes: stored.subarray(end + 1),
  };
}

/** The jobs that failed `maxDeliveries` times. */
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
    for await (const { kvs } of folder.pages('', { ...options, keysOnly: false })) {
      for (const { key, value: stored } of kvs) {
        const { id } = parseKey(scope, key);
        if (!isJobId(id)) continue;
        const { header, bytes } = split(stored);
        const value = await lazyValue(scope, bytes, key);
        const { failedAtMs, ...failure } = header;
        yield {
          id,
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
    const key = keyIn(this.#scope, 'dead', id);
    const dead = await kv.get(key, options);
    if (dead === undefined) return false;
    const requestPut = { key: keyIn(this.#scope, 'jobs', id), value: split(dead.value).bytes };
    const success = [{ requestDeleteRange: { key } }, { requestPut }];
    return (await kv.txn({ compare: [createdAt(key, dead.createRevision)], success }, options)).succeeded;
  }

  /** Deletes a dead letter. False if there is none with this ID. */
  async discard(id: string, options?: RequestOptions): Promise<boolean> {
    return (await this.#scope.client.kv.delete(keyIn(this.#scope, 'dead', id), options)).deleted > 0;
  }
}
