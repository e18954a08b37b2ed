// What the recipes need of a cluster, in memory and on a fake clock. It replaces the process's timers until the test ends.

import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import type { TestContext } from 'node:test';
import timers from 'node:timers/promises';
import { emptyBytes, errors } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import {
  CompareResult,
  Event,
  EventType,
  KeyValue,
  type PutRequest,
  type RangeRequest,
  SortOrder,
  SortTarget,
  type TxnRequest,
  WatchResponse,
} from '@quorate/proto';
import { GrpcError } from '@quorate/wire';
import { abortable } from '../common/abort.ts';
import { type Bytes, prefixRange } from '../common/range.ts';
import { Background } from '../connection/background.ts';
import type { CallSettings } from '../connection/caller.ts';
import { NotAppliedError } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import type { WatchOptions } from '../connection/watch.ts';
import { textCodec } from '../keyspace/codec.ts';
import { Scope } from '../keyspace/scope.ts';

type Range = { readonly key?: Uint8Array | undefined; readonly rangeEnd?: Uint8Array | undefined };

const text = (bytes: Uint8Array = emptyBytes): string => Buffer.from(bytes).toString();
function covering({ key, rangeEnd }: Range): (name: string) => boolean {
  const [first, end] = [text(key), text(rangeEnd)];
  return (name) => (end === '' ? name === first : first <= name && name < end);
}

const putsOf = ({ success = [] }: Partial<TxnRequest>): string[] =>
  success.flatMap(({ requestPut, requestTxn }) =>
    requestPut ? text(requestPut.key) : putsOf(requestTxn ?? {}),
  );
const hasConditions = ({ compare, success = [] }: Partial<TxnRequest>): boolean =>
  compare !== undefined || success.some(({ requestTxn }) => requestTxn?.compare !== undefined);

export const START_MS = Date.UTC(2030, 0);

export class MemoryCluster {
  readonly clock = new FakeClock({ startMs: 0 });
  wallOffsetMs = START_MS;
  /** Every request so far: its client's name, its method, and the keys that it puts. */
  readonly requests: string[] = [];
  readonly warnings: string[] = [];
  /** May fail or delay a request, before or after it is applied. */
  intercept = (_request: string, apply: () => unknown): unknown => apply();
  /** While set, new watches are canceled with it. */
  watchRefusal: Error | undefined;
  watchAttempts = 0;
  /** Loses the response to every idempotent transaction, so that it is applied twice. */
  resends = false;
  /** The leases that exist, and those that are being renewed. */
  readonly leases = new Set<bigint>();
  readonly keepers = new Map<bigint, { isOverdue: boolean; onLost(): void }>();
  readonly watches = new Set<{ readonly range: Range; deliver(): void; fail(error: Error): void }>();
  readonly #keys = new Map<string, KeyValue>();
  readonly #events: Event[] = [];
  #revision = 1;
  #lastLease = 0n;

  constructor(t: { after(restore: () => void): void }) {
    const { clock } = this;
    const replace = (target: object, fakes: object): void => {
      const originals = Object.fromEntries(
        Object.keys(fakes).map((name) => [name, Reflect.get(target, name)]),
      );
      Object.assign(target, fakes);
      t.after(() => Object.assign(target, originals));
    };
    const start = (repeats: boolean) => (run: () => void, ms: number) => {
      const fire = (): void => {
        if (repeats) timer = clock.setTimer(ms, fire);
        run();
      };
      let timer = clock.setTimer(Math.max(1, ms), fire);
      const handle = { close: () => timer.cancel(), unref: (): unknown => handle };
      return handle;
    };
    const clear = (handle?: { close(): void }): void => handle?.close();
    replace(globalThis, {
      setTimeout: start(false),
      setInterval: start(true),
      clearTimeout: clear,
      clearInterval: clear,
    });
    replace(timers, {
      setTimeout: (ms: number, _value: unknown, options?: CallSettings) =>
        abortable(options?.signal, new Promise<void>((resolve) => start(false)(resolve, ms))),
    });
    replace(Date, { now: () => clock.nowMs() + this.wallOffsetMs });
    replace(performance, { now: () => clock.nowMs() });
    replace(process, { emitWarning: (message: string) => this.warnings.push(message) });
    syncBuiltinESMExports();
    t.after(syncBuiltinESMExports);
  }

  async pass(ms = 0): Promise<void> {
    const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
    await settle();
    await this.clock.advanceTo(this.clock.nowMs() + ms, settle);
  }

  connect(name = 'a', closeSignal: AbortSignal = new AbortController().signal): Scope<string, Bytes> {
    const send = async <T>(
      method: string,
      settings: CallSettings | undefined,
      apply: () => T,
    ): Promise<T> => {
      settings?.signal?.throwIfAborted();
      this.requests.push(`${name} ${method}`);
      return abortable(settings?.signal, Promise.resolve(this.intercept(`${name} ${method}`, apply) as T));
    };
    const kv = {
      range: (request: Range, settings?: CallSettings) => send('range', settings, () => this.#range(request)),
      get: (key: Uint8Array, settings?: CallSettings) =>
        send('get', settings, () => this.#keys.get(text(key))),
      txn: (request: Partial<TxnRequest>, settings?: CallSettings) =>
        send(['txn', ...putsOf(request)].join(' '), settings, () => {
          const response = this.#txn(request);
          if (!this.resends || !hasConditions(request)) return response;
          assert.ok(settings?.idempotent, 'the outcome is unknown');
          return this.#txn(request);
        }),
    };
    const lease = {
      grant: (TTL: number, _id: bigint, settings?: CallSettings) =>
        send('grant', settings, () => {
          this.leases.add(++this.#lastLease);
          return { ID: this.#lastLease, TTL };
        }),
      timeToLive: (id: bigint) =>
        send('timeToLive', undefined, () => ({ TTL: this.leases.has(id) ? 1 : -1 })),
      revoke: (id: bigint) => send('revoke', undefined, () => this.revoke(id)),
      keepAlive: (id: bigint, { onLost }: { onLost(): void }) => {
        const keeper = { isOverdue: false, onLost, stop: () => this.keepers.delete(id) };
        this.keepers.set(id, keeper);
        return keeper;
      },
    };
    const client = { kv, lease, closeSignal, watch: this.#watch.bind(this) } as unknown as Services;
    new Background(client, { connection: {} } as never);
    return new Scope(() => client, textCodec);
  }

  /** Fails the next requests that match, without applying them. */
  fail(pattern: RegExp, error: Error, times = Infinity): void {
    this.intercept = (request, apply) =>
      pattern.test(request) && times-- > 0 ? Promise.reject(error) : apply();
  }

  /** Delays the responses to the requests that match. */
  delay(pattern: RegExp, ms: number): void {
    this.intercept = async (request, apply) =>
      (await Promise.all([apply(), pattern.test(request) && timers.setTimeout(ms)]))[0];
  }

  entries(prefix: string): KeyValue[] {
    return this.#range(prefixRange(prefix)).kvs;
  }

  values(prefix: string): string[] {
    return this.entries(prefix).map(({ value }) => text(value));
  }

  /** Without a value, deletes the key. */
  write(key: string, value?: string): void {
    this.#change(
      Buffer.from(key),
      value === undefined ? undefined : { value: Buffer.from(value) },
      this.#revision + 1,
    );
  }

  revoke(id: bigint): void {
    this.leases.delete(id);
    for (const [key, { lease }] of this.#keys) if (lease === id) this.write(key);
  }

  /** After everything has stopped: no watch, renewal or timer is left. */
  async expectIdle(): Promise<void> {
    await this.pass(5000);
    assert.deepEqual([this.watches.size, this.keepers.size, this.clock.pendingTimers], [0, 0, 0]);
  }

  #range(request: Range & Partial<Omit<RangeRequest, keyof Range>>) {
    const {
      minCreateRevision = 0,
      maxCreateRevision,
      maxModRevision,
      sortTarget,
      sortOrder,
      limit,
    } = request;
    const all = [...this.#keys.keys()].filter(covering(request)).map((name) => this.#keys.get(name)!);
    const kvs = all
      .filter(
        ({ createRevision }) =>
          minCreateRevision <= createRevision && createRevision <= (maxCreateRevision || Infinity),
      )
      .filter(({ modRevision }) => modRevision <= (maxModRevision || Infinity))
      .sort((a, b) =>
        sortTarget === SortTarget.CREATE ? a.createRevision - b.createRevision : Buffer.compare(a.key, b.key),
      );
    if (sortOrder === SortOrder.DESCEND) kvs.reverse();
    return { header: { revision: this.#revision }, count: all.length, kvs: kvs.slice(0, limit || undefined) };
  }

  #holds({ compare = [] }: Partial<TxnRequest>): boolean {
    return compare.every((condition) => {
      const field = (['version', 'createRevision', 'modRevision', 'value', 'lease'] as const)[
        condition.target
      ]!;
      const [stored, wanted] = [this.#keys.get(text(condition.key)), condition].map((one) =>
        Number(one?.[field] ?? 0),
      );
      if (condition.result === CompareResult.NOT_EQUAL) return stored !== wanted;
      if (condition.result === CompareResult.LESS) return stored! < wanted!;
      return condition.result === CompareResult.GREATER ? stored! > wanted! : stored === wanted;
    });
  }

  /** Evaluates all conditions, also nested ones, before it returns the function that applies the operations. */
  #prepare(request: Partial<TxnRequest>): (revision: number) => object {
    const succeeded = this.#holds(request);
    const operations = (succeeded ? request.success : request.failure) ?? [];
    if (operations.some(({ requestPut: put }) => put?.lease && !this.leases.has(put.lease)))
      throw refusal('leaseNotFound');
    const nested = operations.map(({ requestTxn }) => requestTxn && this.#prepare(requestTxn));
    return (revision) => {
      const responses = operations.map(({ requestPut, requestDeleteRange, requestRange }, at) => {
        const write = requestPut ?? requestDeleteRange;
        const prevKv = requestPut?.prevKv ? this.#keys.get(text(requestPut.key)) : undefined;
        if (write !== undefined) this.#change(write.key, requestPut, revision);
        return {
          responsePut: requestPut && { prevKv },
          responseRange: requestRange && this.#range(requestRange),
          responseTxn: nested[at]?.(revision),
        };
      });
      return { header: { revision: this.#revision }, succeeded, responses };
    };
  }

  #txn(request: Partial<TxnRequest>): object {
    return this.#prepare(request)(this.#revision + 1);
  }

  #change(key: Uint8Array, put: Partial<PutRequest> | undefined, modRevision: number): void {
    const prevKv = this.#keys.get(text(key));
    const { createRevision = modRevision, version = 0 } = prevKv ?? {};
    const kv = KeyValue.create({
      key,
      modRevision,
      ...(put && { ...put, createRevision, version: version + 1 }),
    });
    if (put !== undefined) this.#keys.set(text(key), kv);
    else if (!this.#keys.delete(text(key))) return;
    this.#revision = modRevision;
    this.#events.push(Event.create({ type: put ? EventType.PUT : EventType.DELETE, kv, prevKv }));
    for (const { deliver } of this.watches) queueMicrotask(deliver);
  }

  #watch(range: Range & { startRevision: number }, { onResponse, onCreated }: WatchOptions) {
    const { watchRefusal } = this;
    const covers = covering(range);
    const watch = {
      range,
      nextRevision: range.startRevision,
      cancel: (): boolean => this.watches.delete(watch),
      deliver: (): void => {
        if (watchRefusal !== undefined || !this.watches.has(watch)) return;
        const next = watch.nextRevision;
        const seen = this.#events.findLastIndex(({ kv }) => kv!.modRevision < next);
        const events = this.#events.slice(seen + 1).filter(({ kv }) => covers(text(kv!.key)));
        watch.nextRevision = Math.max(next, this.#revision + 1);
        if (events.length > 0) onResponse(WatchResponse.create({ events }));
      },
      fail(error: Error): void {
        Object.assign(watch, { error }).cancel();
        onResponse(WatchResponse.create({ canceled: true }));
      },
    };
    this.watches.add(watch);
    this.watchAttempts++;
    queueMicrotask(() => {
      if (!this.watches.has(watch)) return;
      if (watchRefusal !== undefined) return watch.fail(watchRefusal);
      onCreated?.(WatchResponse.create({ created: true }));
      watch.deliver();
    });
    return watch;
  }
}

export const refusal = (name: keyof typeof errors): Error =>
  new NotAppliedError(new GrpcError(errors[name].code, errors[name].message));

/** A cluster, and the errors that its tasks report. */
export function setUp(t: TestContext) {
  const reported: string[] = [];
  const cluster = new MemoryCluster(t);
  return {
    cluster,
    scope: cluster.connect(),
    onError: (error: unknown) => void reported.push(String(error)),
    reports: () => reported.splice(0).join('\n'),
  };
}
