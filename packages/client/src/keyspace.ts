/** The everyday API: keys under a prefix, with values of one type. */

import { type OptionNames, warnOfIgnoredOptions } from './common/ignored-options.ts';
import type { Bytes } from './common/range.ts';
import {
  binaryKeyError,
  bytesCodec,
  type JsonOptions,
  jsonCodec,
  roundTripCodec,
  type StandardSchema,
  textCodec,
} from './keyspace/codec.ts';
import { checkedExpiry, EXPIRY_OPTIONS, type ExpiryOptions, WriteLeases } from './keyspace/expiry.ts';
import { LiveMap, type LiveMapOptions, type PreloadedLiveMapOptions } from './keyspace/live-map.ts';
import {
  type Entry,
  type KeysOnlyOption,
  LIST_OPTIONS,
  type ListOptions,
  READ_OPTIONS,
  REQUEST_OPTIONS,
  type ReadOptions,
  type RequestOptions,
  revisionOf,
  SCOPE,
  type Scope,
} from './keyspace/scope.ts';
import { runStm, type Stm, type StmOptions } from './keyspace/stm.ts';
import type { SyncOptions } from './keyspace/sync.ts';
import { Transaction } from './keyspace/transaction.ts';
import { inTurn } from './keyspace/turns.ts';
import { createWatcher, type Watcher, type WatcherOptions } from './keyspace/watcher.ts';
import type { ClaimOptions } from './recipes/acquire.ts';
import type { TaskOptions } from './recipes/background-task.ts';
import type { Claim } from './recipes/claim.ts';
import { campaign, holding, observeLeader, queueOf, register, tryLock } from './recipes/coordination.ts';
import { oldestOf } from './recipes/lock-queue.ts';
import { WorkQueue } from './recipes/queue/work-queue.ts';
import { keepRegistered, type Registration } from './recipes/registration.ts';
import { type Schedule, type ScheduledTask, type ScheduleOptions, schedule } from './recipes/schedule.ts';
import { Semaphore } from './recipes/semaphore.ts';
import { type LeaderTask, lead, type StandingClaim } from './recipes/standing-claim.ts';

export interface PutOptions extends RequestOptions, ExpiryOptions {}

const PUT_OPTIONS: OptionNames<PutOptions> = { ...EXPIRY_OPTIONS, ...REQUEST_OPTIONS };

/**
 * Reads values as `T` and writes them from `Input`; the two differ for a schema with defaults or transforms. Keys are
 * relative to the namespace. Methods reject with RequestError or ValidationError.
 */
export class Keyspace<T, Input = T> {
  readonly #scope: Scope<T, Input>;

  /** Keyspaces are derived from an EtcdClient, not constructed directly. */
  constructor(scope: Scope<T, Input>) {
    this.#scope = scope;
  }

  get [SCOPE](): Scope<T, Input> {
    return this.#scope;
  }

  /** The keys under a prefix. No separator is added. */
  namespace(prefix: Bytes): Keyspace<T, Input> {
    return new Keyspace(this.#scope.derive(this.#scope.codec, prefix));
  }

  /** The same keys with JSON values. A schema validates every read and write. */
  json<U = unknown, UInput = U>(schema?: StandardSchema<U, UInput>): Keyspace<U, UInput>;
  /** With `encode`, writes take the schema's output, so that a value that was read can be written back. */
  json<U, UInput>(schema: StandardSchema<U, UInput>, options: JsonOptions<U, UInput>): Keyspace<U, U>;
  json(schema?: StandardSchema<unknown>, options?: JsonOptions<unknown, unknown>): Keyspace<unknown> {
    const codec = jsonCodec(schema);
    return new Keyspace(
      this.#scope.derive(options === undefined ? codec : roundTripCodec(codec, options), ''),
    );
  }

  /** The same keys with binary values. */
  bytes(): Keyspace<Uint8Array, Bytes> {
    return new Keyspace(this.#scope.derive(bytesCodec, ''));
  }

  /** The same keys with UTF-8 values. */
  text(): Keyspace<string, Bytes> {
    return new Keyspace(this.#scope.derive(textCodec, ''));
  }

  /** The value, or undefined if the key does not exist. */
  async get(key: Bytes, options?: ReadOptions): Promise<T | undefined> {
    return (await this.entry(key, options))?.value;
  }

  /** The value with its version, revisions and lease. */
  async entry(key: Bytes, options: ReadOptions = {}): Promise<Entry<T> | undefined> {
    warnOfIgnoredOptions('a read', options, READ_OPTIONS);
    const { revision, serializable } = options;
    const { kvs } = await this.#scope.client.kv.range(
      { key: this.#scope.key(key), revision, serializable },
      options,
    );
    return kvs[0] && this.#scope.entry(kvs[0]);
  }

  /** Iterates over a prefix in key order, page by page, at one revision. */
  list(
    prefix: Bytes | undefined,
    options: ListOptions & { readonly keysOnly: true },
  ): AsyncGenerator<Entry<undefined>, void>;
  list(
    prefix?: Bytes,
    options?: ListOptions & { readonly keysOnly?: false | undefined },
  ): AsyncGenerator<Entry<T>, void>;
  async *list(
    prefix: Bytes = '',
    options: ListOptions & KeysOnlyOption = {},
  ): AsyncGenerator<Entry<T | undefined>, void> {
    warnOfIgnoredOptions('a listing', options, LIST_OPTIONS);
    for await (const { kvs } of this.#scope.pages(prefix, options)) {
      for (const kv of kvs) {
        yield options.keysOnly === true
          ? { ...kv, key: this.#scope.relative(kv.key), value: undefined }
          : await this.#scope.entry(kv);
      }
    }
  }

  /** All keys and values of a prefix, at one revision. */
  async getAll(prefix?: Bytes, options?: ListOptions): Promise<Map<string, T>> {
    const all = new Map<string, T>();
    for await (const { key, value } of this.list(prefix, { ...options, keysOnly: false })) {
      if (all.has(key)) throw binaryKeyError(this.#scope.key(key));
      all.set(key, value);
    }
    return all;
  }

  /** The number of keys with the prefix. */
  async count(prefix: Bytes = '', options: ReadOptions = {}): Promise<number> {
    warnOfIgnoredOptions('count()', options, READ_OPTIONS);
    const { revision, serializable } = options;
    const request = { ...this.#scope.range(prefix), countOnly: true, revision, serializable };
    return (await this.#scope.client.kv.range(request, options)).count;
  }

  /** Stores a value and returns the revision of the write. */
  async put(key: Bytes, value: Input, options: PutOptions = {}): Promise<number> {
    warnOfIgnoredOptions('put()', options, PUT_OPTIONS);
    const { client, codec } = this.#scope;
    const stored = this.#scope.key(key);
    const bytes = await codec.encode(value, stored);
    const leases = new WriteLeases(client.lease, options);
    const lease = await leases.leaseFor(checkedExpiry(options));
    try {
      return revisionOf(await client.kv.put(stored, bytes, { lease }, options));
    } catch (error) {
      await leases.revokeAfter(error);
      throw error;
    }
  }

  /** Deletes a key and returns whether it existed. */
  async delete(key: Bytes, options?: RequestOptions): Promise<boolean> {
    warnOfIgnoredOptions('delete()', options, REQUEST_OPTIONS);
    return (await this.#scope.client.kv.delete(this.#scope.key(key), options)).deleted > 0;
  }

  /** Deletes a prefix and returns the number of keys. Outside a namespace the prefix must not be empty. */
  async deletePrefix(prefix: Bytes, options?: RequestOptions): Promise<number> {
    warnOfIgnoredOptions('deletePrefix()', options, REQUEST_OPTIONS);
    return (await this.#scope.client.kv.deleteRange(this.#scope.rangeToDelete(prefix), options)).deleted;
  }

  /** Starts a transaction, as in `txn().ifAbsent('a').put('a', '1').else().get('a').commit()`. */
  txn(): Transaction<T, Input> {
    return new Transaction(this.#scope);
  }

  /**
   * Atomically replaces a value by `change(current)` and returns the new value. `change` runs again after a conflict.
   * Concurrent updates of one key through one client take turns.
   */
  async update(
    key: Bytes,
    change: (current: T | undefined) => Input | Promise<Input>,
    options?: StmOptions,
  ): Promise<T> {
    return inTurn(this.#scope.client, this.#scope.key(key), options?.signal, () =>
      this.stm(async (tx) => {
        tx.put(key, await change(await tx.get(key)));
        return (await tx.get(key)) as T;
      }, options),
    );
  }

  /** Runs a serializable read-modify-write of several keys. `body` runs again after a conflict. Throws ConflictError. */
  stm<Result>(
    body: (tx: Stm<T, Input>) => Result | Promise<Result>,
    options: StmOptions = {},
  ): Promise<Result> {
    return runStm(this.#scope, body, options);
  }

  /** The changes of one key. */
  watchKey(key: Bytes, options: WatcherOptions = {}): Watcher<T> {
    return createWatcher(this.#scope, { key: this.#scope.key(key) }, options);
  }

  /** The changes of all keys with the prefix. */
  watchPrefix(prefix: Bytes = '', options: WatcherOptions = {}): Watcher<T> {
    return createWatcher(this.#scope, this.#scope.range(prefix), options);
  }

  /**
   * Loads a prefix into memory and keeps it up to date.
   * @example
   * await using flags = await etcd.liveMap('flags/');
   * console.log(flags.get('flags/beta'));
   */
  liveMap(
    prefix: Bytes = '',
    options: LiveMapOptions<T> | PreloadedLiveMapOptions<T> = {},
  ): Promise<LiveMap<T>> {
    return LiveMap.open(this.#scope, prefix, options);
  }

  /**
   * Waits for a lock. Locks are fair and not reentrant.
   * @example
   * await using lock = await etcd.lock('locks/report', { timeoutMs: 5000 });
   * await etcd.txn().ifHeld(lock).put('report', 'done').commit();
   */
  lock(name: Bytes, options?: ClaimOptions): Promise<Claim> {
    return campaign(this.#scope.derive(bytesCodec, ''), name, '', options ?? {}, { permits: 1 });
  }

  /**
   * Takes a lock if it is free, and otherwise returns undefined.
   * @example
   * await using lock = await etcd.tryLock('locks/import');
   * if (lock === undefined) console.log('another import is running');
   */
  tryLock(name: Bytes, options: ClaimOptions = {}): Promise<Claim | undefined> {
    return tryLock(this.#scope, name, options);
  }

  /**
   * Runs `body` under a lock. Throws ClaimLostError if the lock is lost before `body` finishes.
   * @example
   * await etcd.withLock('locks/report', (lock) => etcd.txn().ifHeld(lock).put('report', 'done').commit());
   */
  async withLock<Result>(
    name: Bytes,
    body: (lock: Claim) => Result | Promise<Result>,
    options?: ClaimOptions,
  ): Promise<Result> {
    return holding(await this.lock(name, options), body);
  }

  /**
   * Waits to become the leader of an election. Observers see `value`.
   * @example
   * await using leadership = await etcd.campaign('primary', 'host-a');
   * await leadership.ended;
   */
  campaign(name: Bytes, value: Input, options: ClaimOptions = {}): Promise<Claim<Input>> {
    return campaign(this.#scope, name, value, options);
  }

  /**
   * Runs `body` as the leader, then resigns. Throws ClaimLostError if leadership is lost before `body` finishes.
   * @example
   * await etcd.withLeadership('migration', 'host-a', (claim) => etcd.txn().ifHeld(claim).put('schema', '2').commit());
   */
  async withLeadership<Result>(
    name: Bytes,
    value: Input,
    body: (leadership: Claim<Input>) => Result | Promise<Result>,
    options?: ClaimOptions,
  ): Promise<Result> {
    return holding(await this.campaign(name, value, options), body);
  }

  /**
   * Campaigns until stopped, and runs `task` each time this process becomes the leader.
   * @example
   * const task = etcd.lead('primary', 'host-a', (signal) => {
   *   const timer = setInterval(() => console.log('leading'), 1000);
   *   signal.addEventListener('abort', () => clearInterval(timer));
   * });
   * process.once('SIGTERM', () => task.stop());
   */
  lead(name: Bytes, value: Input, task: LeaderTask<Input>, options: TaskOptions = {}): StandingClaim<Input> {
    return lead(this.#scope, name, value, task, options);
  }

  /**
   * Runs `task` on one replica for each tick of a cron expression, until stopped. A tick starts at most once. It owns every
   * key under `name/`. Throws RangeError for an invalid expression or time zone.
   * @example
   * const task = etcd.schedule('report', '0 6 * * MON-FRI', ({ scheduledAt }) => console.log(scheduledAt));
   * process.once('SIGTERM', () => task.stop({ drain: true }));
   */
  schedule(name: Bytes, cron: string, task: ScheduledTask, options: ScheduleOptions = {}): Schedule {
    return schedule(this.#scope, name, cron, task, options);
  }

  /**
   * The current leader, if any. Its `createRevision` is its fencing token.
   * @example
   * console.log((await etcd.leader('primary'))?.value);
   */
  async leader(name: Bytes, options?: RequestOptions): Promise<Entry<T> | undefined> {
    warnOfIgnoredOptions('leader()', options, REQUEST_OPTIONS);
    const { kvs } = await this.#scope.client.kv.range(oldestOf(this.#scope.key(queueOf(name))), options);
    return kvs[0] && this.#scope.entry(kvs[0]);
  }

  /**
   * Yields the current leader, then again whenever it or its value has changed; undefined while there is none.
   * @example
   * for await (const leader of etcd.watchLeader('primary')) console.log(leader?.value ?? 'no leader');
   */
  watchLeader(name: Bytes, options: SyncOptions = {}): AsyncGenerator<Entry<T> | undefined, void> {
    return observeLeader(this.#scope, name, options);
  }

  /**
   * Publishes a key for as long as this process holds the claim. Replaces an earlier registration of the key.
   * @example
   * await using registration = await etcd.register('instances/a', 'starting');
   * await registration.update('ready');
   */
  register(key: Bytes, value: Input, options: ClaimOptions = {}): Promise<Claim<Input>> {
    return register(this.#scope, key, value, options);
  }

  /**
   * Registers a key until stopped, and again after each loss.
   * @example
   * const task = etcd.keepRegistered('instances/a', '10.0.0.1:8080');
   * await task.ready;
   * process.once('SIGTERM', () => task.stop());
   */
  keepRegistered(key: Bytes, value: Input, options: TaskOptions = {}): Registration<Input> {
    return keepRegistered(this.#scope, key, value, options);
  }

  /**
   * A lock that admits up to `permits` holders.
   * @example
   * await etcd.semaphore('exports', 3).withPermit(() => console.log('one of at most three'));
   */
  semaphore(name: Bytes, permits: number): Semaphore {
    return new Semaphore(this.#scope.derive(bytesCodec, ''), name, permits);
  }

  /**
   * A work queue of this keyspace's values. It owns every key under `name/`.
   * @example
   * await etcd.json<{ to: string }>().queue('emails').push({ to: 'ann' });
   */
  queue(name: Bytes): WorkQueue<T, Input> {
    return new WorkQueue(this.#scope, name);
  }
}
