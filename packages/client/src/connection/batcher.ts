/** Sends the operations of one turn of the event loop in few requests. */
import { MAX_BATCH_BYTES, MAX_BATCH_OPERATIONS } from '../common/limits.ts';
import { hasKind, hasReason, NotAppliedError } from './request-error.ts';

interface Pending<Operation, Result> {
  readonly operation: Operation;
  readonly bytes: number;
  resolve(result: Result): void;
  reject(error: unknown): void;
}

/** Whether a part of the batch may be to blame, as by its size, a quota or a permission. */
const mayBeOneFault = (error: unknown): boolean =>
  error instanceof NotAppliedError && !hasKind(error, 'outage', 'overload', 'sentElsewhere', 'learner');

/** A refused batch is sent again in halves, so that each operation ends as it would have by itself. */
export class Batcher<Operation, Result> {
  readonly #send: (operations: readonly Operation[]) => Promise<readonly Result[]>;
  #pending: Pending<Operation, Result>[] = [];
  /** Falls to what the cluster's `--max-txn-ops` allows. */
  #maxOperations = MAX_BATCH_OPERATIONS;

  constructor(send: (operations: readonly Operation[]) => Promise<readonly Result[]>) {
    this.#send = send;
  }

  /** @param bytes the size of the values that the operation writes */
  add(operation: Operation, bytes = 0): Promise<Result> {
    return new Promise((resolve, reject) => {
      // The tick follows all promise callbacks of this turn, which may add more.
      if (this.#pending.push({ operation, bytes, resolve, reject }) === 1)
        queueMicrotask(() => process.nextTick(() => this.#flush()));
    });
  }

  #flush(): void {
    const batches: Pending<Operation, Result>[][] = [];
    let bytes = 0;
    for (const pending of this.#pending) {
      const last = batches.at(-1);
      bytes += pending.bytes;
      if (last !== undefined && last.length < this.#maxOperations && bytes <= MAX_BATCH_BYTES)
        last.push(pending);
      else {
        batches.push([pending]);
        bytes = pending.bytes;
      }
    }
    this.#pending = [];
    for (const batch of batches) void this.#settle(batch);
  }

  async #settle(batch: readonly Pending<Operation, Result>[]): Promise<void> {
    try {
      const results = await this.#send(batch.map(({ operation }) => operation));
      for (const [at, { resolve }] of batch.entries()) resolve(results[at] as Result);
    } catch (error) {
      if (batch.length === 1 || !mayBeOneFault(error)) {
        for (const { reject } of batch) reject(error);
        return;
      }
      const half = Math.ceil(batch.length / 2);
      if (hasReason(error, 'tooManyOps')) this.#maxOperations = Math.min(this.#maxOperations, half);
      await Promise.all([this.#settle(batch.slice(0, half)), this.#settle(batch.slice(half))]);
    }
  }
}
