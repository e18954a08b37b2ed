/** Builds a transaction in one expression: conditions, operations, `else()`, more operations, `commit()`. */

import {
  type Compare,
  CompareResult,
  CompareTarget,
  type MessageInit,
  type RequestOp,
  type TxnResponse,
  wrongType,
} from '@quorate/proto';
import { type OptionNames, warnOfIgnoredOptions } from '../common/ignored-options.ts';
import type { Bytes } from '../common/range.ts';
import type { Codec } from './codec.ts';
import { checkedExpiry, EXPIRY_OPTIONS, type ExpiryOptions, WriteLeases } from './expiry.ts';
import { REQUEST_OPTIONS, type RequestOptions, revisionOf, SCOPE, type Scope, type Scoped } from './scope.ts';

const OPERATORS = {
  '==': CompareResult.EQUAL,
  '!=': CompareResult.NOT_EQUAL,
  '<': CompareResult.LESS,
  '>': CompareResult.GREATER,
} as const;
const TARGETS = {
  value: CompareTarget.VALUE,
  version: CompareTarget.VERSION,
  createRevision: CompareTarget.CREATE,
  modRevision: CompareTarget.MOD,
  lease: CompareTarget.LEASE,
} as const;

/** `values` holds the result of each `get` of the branch that ran, in order. */
export type TransactionResult<Success, Failure> =
  | { readonly succeeded: true; readonly revision: number; readonly values: Success }
  | { readonly succeeded: false; readonly revision: number; readonly values: Failure };

/** A stored key and the lease that it is held under, such as a `Claim`. */
export interface LeasedKey {
  readonly key: Uint8Array;
  readonly lease: bigint;
}

/** The condition that the key still belongs to the lease. */
export function stillHeld({ key, lease }: LeasedKey): MessageInit<Compare> {
  return { key, target: CompareTarget.LEASE, lease };
}

export interface DelayOption {
  /** The job is not delivered before this time has passed. Default: 0. */
  readonly delayMs?: number | undefined;
}

export interface JobOptions extends DelayOption {
  /** The job's ID, of up to 256 bytes. While the queue has a job or a dead letter with this ID, nothing is enqueued. Default: a new ID. */
  readonly id?: string | undefined;
}

export const JOB_OPTIONS: OptionNames<JobOptions> = { delayMs: true, id: true };

export interface NewJob {
  readonly id: string;
  /** Enqueues the job, unless its ID is taken. */
  readonly operation: MessageInit<RequestOp>;
  readonly bytes: number;
  /** A key that never exists. The request must be larger by its length, which leaves consumers room to move the job. */
  readonly paddingKey: Uint8Array | undefined;
}

/** An operation without effect, if the jobs need one. One is enough for a request, because each job can be moved alone. */
export function paddingFor(jobs: readonly NewJob[]): MessageInit<RequestOp>[] {
  const [key] = jobs.flatMap(({ paddingKey }) => paddingKey ?? []).sort((a, b) => b.length - a.length);
  return key === undefined ? [] : [{ requestDeleteRange: { key } }];
}

/** The method by which a work queue describes a new job to a transaction. */
export const NEW_JOB: unique symbol = Symbol('new job');

export interface JobSink<Input> extends Scoped<unknown, Input> {
  [NEW_JOB](value: Input, options: JobOptions): Promise<NewJob>;
}

/** Checks the arguments of a transaction's `push`. */
export function checkPush(
  { client }: Scope<unknown, never>,
  queue: JobSink<never>,
  options: JobOptions,
): void {
  warnOfIgnoredOptions('push() in a transaction', options, JOB_OPTIONS);
  if (queue?.[SCOPE]?.client !== client || !(NEW_JOB in queue))
    throw new TypeError('push() needs a queue of the same client');
}

/** Encoding waits for `commit`, because a schema may be asynchronous. */
type Step =
  | { readonly kind: 'if'; readonly build: () => Promise<MessageInit<Compare>> }
  | {
      readonly kind: 'operation';
      readonly build: (leases: WriteLeases, jobs: NewJob[]) => Promise<MessageInit<RequestOp>>;
      readonly codec: Codec<unknown, never>;
    }
  | { readonly kind: 'else' };

/** Detects `txn.put(…); txn.commit()`, which would commit without the put. */
interface Usage {
  /** That of the transaction whose method returned this one, until this one has been part of a commit. */
  base: Usage | undefined;
  /** How many results of this transaction's methods have not been part of a commit. */
  unusedResults: number;
}

function markUsed(committed: Usage): void {
  for (let usage = committed; usage.base !== undefined;) {
    const { base } = usage;
    base.unusedResults--;
    usage.base = undefined;
    usage = base;
  }
}

/**
 * Immutable: every method returns a new transaction, so chain the calls or assign their results. `Reads` are the types read by
 * the branch being built; after `else()`, `Success` holds those of the first branch.
 */
export class Transaction<T, Input = T, Reads extends unknown[] = [], Success = undefined> {
  readonly #scope: Scope<T, Input>;
  readonly #steps: readonly Step[];
  readonly #usage: Usage = { base: undefined, unusedResults: 0 };

  constructor(scope: Scope<T, Input>, steps: readonly Step[] = []) {
    this.#scope = scope;
    this.#steps = steps;
  }

  /** Adds a condition; all must hold. Values compare as stored bytes, and never match a missing key. */
  if<Field extends keyof typeof TARGETS>(
    key: Bytes,
    field: Field,
    operator: keyof typeof OPERATORS,
    operand: Field extends 'value' ? Input : Field extends 'lease' ? bigint : number,
  ): Transaction<T, Input, Reads, Success> {
    const compare = {
      key: this.#scope.key(key),
      target: choose('field', TARGETS, field),
      result: choose('operator', OPERATORS, operator),
    };
    if (operand === undefined) throw wrongType('operand', `a ${field}`, operand);
    return this.#condition(async () => ({
      ...compare,
      [field]: field === 'value' ? await this.#scope.codec.encode(operand as Input, compare.key) : operand,
    }));
  }

  /** Requires that the key has this value. */
  ifValue(key: Bytes, value: Input): Transaction<T, Input, Reads, Success> {
    return this.if(key, 'value', '==', value);
  }

  /** Requires that the key does not exist. */
  ifAbsent(key: Bytes): Transaction<T, Input, Reads, Success> {
    return this.if(key, 'version', '==', 0);
  }

  /** Requires that the key exists. */
  ifPresent(key: Bytes): Transaction<T, Input, Reads, Success> {
    return this.if(key, 'version', '>', 0);
  }

  /** Requires that a lock, leadership or registration is still held when the transaction is applied. */
  ifHeld(claim: LeasedKey): Transaction<T, Input, Reads, Success> {
    return this.#condition(async () => stillHeld(claim));
  }

  /** Reads a key into the result's `values`. */
  get(key: Bytes): Transaction<T, Input, [...Reads, T | undefined], Success> {
    return this.#operation(async () => ({ requestRange: { key: this.#scope.key(key) } }));
  }

  put(key: Bytes, value: Input, options?: ExpiryOptions): Transaction<T, Input, Reads, Success> {
    warnOfIgnoredOptions('put() in a transaction', options, EXPIRY_OPTIONS);
    const stored = this.#scope.key(key);
    const expiry = checkedExpiry(options);
    return this.#operation(async (leases) => ({
      requestPut: {
        key: stored,
        value: await this.#scope.codec.encode(value, stored),
        lease: await leases.leaseFor(expiry),
      },
    }));
  }

  /** Enqueues a job if this branch runs. The queue may belong to any keyspace of the same client. */
  push<Value>(
    queue: JobSink<Value>,
    value: Value,
    options: JobOptions = {},
  ): Transaction<T, Input, Reads, Success> {
    checkPush(this.#scope, queue, options);
    return this.#operation(async (_leases, jobs) => {
      const job = await queue[NEW_JOB](value, options);
      jobs.push(job);
      return job.operation;
    });
  }

  delete(key: Bytes): Transaction<T, Input, Reads, Success> {
    return this.#operation(async () => ({ requestDeleteRange: { key: this.#scope.key(key) } }));
  }

  deletePrefix(prefix: Bytes): Transaction<T, Input, Reads, Success> {
    return this.#operation(async () => ({ requestDeleteRange: this.#scope.rangeToDelete(prefix) }));
  }

  /** Starts the branch that runs if a condition fails. */
  else(): Transaction<T, Input, [], Reads> {
    if (this.#steps.some(({ kind }) => kind === 'else'))
      throw new TypeError('a transaction has only one else()');
    return this.#derive(this.#scope, [...this.#steps, { kind: 'else' }]);
  }

  /** Continues with the keys and values of another keyspace. */
  in<U, UInput>(keyspace: Scoped<U, UInput>): Transaction<U, UInput, Reads, Success> {
    return this.#derive(this.#scope.sibling(keyspace), this.#steps);
  }

  /**
   * Sends the transaction. If a value that it read is invalid, accessing `values` throws the ValidationError. Rejects with a
   * TypeError if a method of this transaction has returned another that was never committed, because that call would be lost.
   */
  commit(
    options?: RequestOptions,
  ): Promise<Success extends undefined ? TransactionResult<Reads, []> : TransactionResult<Success, Reads>>;
  async commit(options?: RequestOptions): Promise<TransactionResult<unknown, unknown>> {
    warnOfIgnoredOptions('commit()', options, REQUEST_OPTIONS);
    if (this.#usage.unusedResults > 0) {
      throw new TypeError(
        'nothing was committed, because the result of a call on this transaction was not used. Each method returns a new transaction: chain the calls, as in txn().put(a, 1).put(b, 2).commit(), or write txn = txn.put(a, 1)',
      );
    }
    markUsed(this.#usage);
    const newBranch = (): Branch => ({
      operations: [],
      codecs: [],
      leases: new WriteLeases(this.#scope.client.lease, options),
    });
    const [success, failure] = [newBranch(), newBranch()];
    const response = await this.#send(success, failure, options).catch(async (error: unknown) => {
      await Promise.all([success.leases.revokeAfter(error), failure.leases.revokeAfter(error)]);
      throw error;
    });
    await (response.succeeded ? failure : success).leases.revoke();
    const result = { succeeded: response.succeeded, revision: revisionOf(response) };
    const { codecs } = response.succeeded ? success : failure;
    const values = response.responses.flatMap(({ responseRange }, index) => {
      const kv = responseRange?.kvs[0];
      return responseRange === undefined ? [] : [kv && codecs[index]?.decode(kv.value, kv.key)];
    });
    try {
      return { ...result, values: await Promise.all(values) };
    } catch (error) {
      // The transaction is committed. Rejecting would suggest otherwise.
      return {
        ...result,
        get values() {
          throw error;
        },
      };
    }
  }

  async #send(success: Branch, failure: Branch, options: RequestOptions | undefined): Promise<TxnResponse> {
    const compare: MessageInit<Compare>[] = [];
    const jobs: NewJob[] = [];
    let branch = success;
    for (const step of this.#steps) {
      if (step.kind === 'if') compare.push(await step.build());
      else if (step.kind === 'else') branch = failure;
      else {
        branch.operations.push(await step.build(branch.leases, jobs));
        branch.codecs.push(step.codec);
      }
    }
    // `--max-txn-ops` limits only the longer branch.
    const shorter = success.operations.length < failure.operations.length ? success : failure;
    shorter.operations.push(...paddingFor(jobs));
    return this.#scope.client.kv.txn(
      { compare, success: success.operations, failure: failure.operations },
      options,
    );
  }

  #derive<U, UInput, NextReads extends unknown[], NextSuccess>(
    scope: Scope<U, UInput>,
    steps: readonly Step[],
  ): Transaction<U, UInput, NextReads, NextSuccess> {
    const result = new Transaction<U, UInput, NextReads, NextSuccess>(scope, steps);
    result.#usage.base = this.#usage;
    this.#usage.unusedResults++;
    return result;
  }

  #condition(build: () => Promise<MessageInit<Compare>>): Transaction<T, Input, Reads, Success> {
    if (this.#steps.some(({ kind }) => kind !== 'if'))
      throw new TypeError('conditions must come before operations and else()');
    return this.#derive(this.#scope, [...this.#steps, { kind: 'if', build }]);
  }

  #operation<Next extends unknown[]>(
    build: (leases: WriteLeases, jobs: NewJob[]) => Promise<MessageInit<RequestOp>>,
  ): Transaction<T, Input, Next, Success> {
    return this.#derive(this.#scope, [
      ...this.#steps,
      { kind: 'operation', build, codec: this.#scope.codec },
    ]);
  }
}

interface Branch {
  readonly operations: MessageInit<RequestOp>[];
  /** One for each operation. */
  readonly codecs: Codec<unknown, never>[];
  readonly leases: WriteLeases;
}

function choose<Name extends string>(
  argument: string,
  choices: Readonly<Record<Name, number>>,
  name: Name,
): number {
  if (Object.hasOwn(choices, name)) return choices[name];
  throw new TypeError(
    `${argument} must be one of ${Object.keys(choices).join(', ')}; got ${JSON.stringify(name)}`,
  );
}
