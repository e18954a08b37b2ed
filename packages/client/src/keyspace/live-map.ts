/** An in-memory copy of a prefix that follows the cluster. */
import { type InspectOptions, inspect } from 'node:util';
import { inCallerContext, StringMap } from '@quorate/base';
import { EventType } from '@quorate/proto';
import { callBack } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import { type OptionNames, warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { SLOW_HANDLER_MS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { sharedController } from '../common/shared-controller.ts';
import { labelOf, Reporter } from '../connection/reporter.ts';
import { binaryKeyError, ValidationError } from './codec.ts';
import type { Scope } from './scope.ts';
import { type Batch, SYNC_OPTIONS, type SyncOptions, syncPrefix } from './sync.ts';

export interface LiveMapOptions<T> extends SyncOptions {
  /** Called after the first listing and after every update. */
  readonly onChange?: ((map: LiveMap<T>) => void) | undefined;
  /** Called for each invalid value; the map keeps the key's last valid value, if it has one. Default: a process warning. */
  readonly onInvalid?: ((error: ValidationError) => void) | undefined;
}

// A type of its own, so that options for a wider value type still fit a narrower one.
export interface PreloadedLiveMapOptions<T> extends LiveMapOptions<T> {
  /** The contents until the first listing replaces them. The map then opens at once, stale and at revision 0, and waits out an outage. */
  readonly initial: Iterable<readonly [string, T]> | Readonly<Record<string, T>> | undefined;
}

const LIVE_MAP_OPTIONS: OptionNames<PreloadedLiveMapOptions<unknown>> = {
  initial: true,
  onChange: true,
  onInvalid: true,
  ...SYNC_OPTIONS,
};

/** `MapIterator` since TypeScript 5.6, and `IterableIterator` before. */
type IteratorOf<T, Method extends 'keys' | 'values' | 'entries'> = ReturnType<ReadonlyMap<string, T>[Method]>;

/** Always shows the state at one revision. After a permanent failure, such as a revoked permission, reads throw. */
export class LiveMap<T> implements ReadonlyMap<string, T>, AsyncDisposable {
  readonly #values = new StringMap<T>();
  readonly #listeners = new Set<() => void>();
  readonly #end = sharedController();
  #revision = 0;
  #hasFailed = false;
  #isStale = false;
  #isPreloaded = false;

  // It is not declared as a method, which would make the public type depend on the types of Node.js.
  static {
    Object.defineProperty(LiveMap.prototype, inspect.custom, {
      value(this: LiveMap<unknown>, depth: number | null, options: InspectOptions): unknown {
        // Node.js also calls this to print the prototype, which has no contents.
        if (!(#values in this)) return this;
        if (depth !== null && depth < 0) return '[LiveMap]';
        return inspect(this.#values, { ...options, depth }).replace(/^\w*(\(\d+\))( \[Map\])?/, 'LiveMap$1');
      },
      writable: true,
      configurable: true,
    });
  }

  private constructor() {}

  /** Resolves after the first listing, or at once if there are initial values. */
  static async open<T>(
    scope: Scope<T, never>,
    prefix: Bytes,
    options: LiveMapOptions<T>,
  ): Promise<LiveMap<T>> {
    warnOfIgnoredOptions('liveMap()', options, LIVE_MAP_OPTIONS);
    const map = new LiveMap<T>();
    const reporter = new Reporter(
      scope.client,
      labelOf('liveMap', scope.key(prefix, 'prefix')),
      options.onError,
    );
    const { initial } = options as PreloadedLiveMapOptions<T>;
    if (initial !== undefined) {
      options.signal?.throwIfAborted();
      map.#preload(initial);
    }
    void map.#run(scope, prefix, options, reporter);
    if (initial === undefined) await map.waitFor(() => map.revision > 0);
    return map;
  }

  /** The revision of the last listing or change. */
  get revision(): number {
    return this.#revision;
  }

  /** True while the map has no contact with a healthy member, and after it has stopped. */
  get stale(): boolean {
    return this.#isStale || this.signal.aborted;
  }

  /** Aborts when the map stops following the cluster; its reason says why. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  get size(): number {
    return this.#current().size;
  }

  get(key: string): T | undefined {
    return this.#current().get(key);
  }

  has(key: string): boolean {
    return this.#current().has(key);
  }

  keys(): IteratorOf<T, 'keys'> {
    return this.#current().keys();
  }

  values(): IteratorOf<T, 'values'> {
    return this.#current().values();
  }

  entries(): IteratorOf<T, 'entries'> {
    return this.#current().entries();
  }

  [Symbol.iterator](): IteratorOf<T, 'entries'> {
    return this.entries();
  }

  forEach(callback: (value: T, key: string, map: ReadonlyMap<string, T>) => void, thisArg?: unknown): void {
    for (const [key, value] of this) callback.call(thisArg, value, key, this);
  }

  /** Resolves once the condition holds. Rejects if the signal aborts or the map stops first. */
  async waitFor(
    condition: (map: this) => boolean,
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    let check = (): void => {};
    let unsubscribe = (): void => {};
    try {
      await new Promise<void>((resolve, reject) => {
        check = inCallerContext(() => {
          try {
            if (condition(this)) resolve();
          } catch (error) {
            reject(error);
          }
        });
        check();
        this.#listeners.add(check);
        unsubscribe = onAbort([signal, this.signal], reject);
      });
    } finally {
      this.#listeners.delete(check);
      unsubscribe();
    }
  }

  /** Stops following the cluster. The last contents stay readable. */
  close(): void {
    this.#end.abort(new Error('the live map is closed'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  #preload(initial: NonNullable<PreloadedLiveMapOptions<T>['initial']>): void {
    const invalid = new TypeError(
      'initial must be an object, a Map or a list of [key, value] pairs, with string keys',
    );
    if (typeof initial !== 'object' || initial === null || initial instanceof Promise) throw invalid;
    for (const entry of Symbol.iterator in initial ? initial : Object.entries(initial)) {
      if (!Array.isArray(entry) || typeof entry[0] !== 'string') throw invalid;
      this.#values.set(entry[0], entry[1]);
    }
    this.#isPreloaded = true;
    this.#isStale = true;
  }

  #current(): ReadonlyMap<string, T> {
    if (this.#hasFailed) throw this.signal.reason;
    return this.#values;
  }

  async #run(
    scope: Scope<T, never>,
    prefix: Bytes,
    options: LiveMapOptions<T>,
    reporter: Reporter,
  ): Promise<void> {
    const { onChange, onInvalid = warnOfInvalid } = options;
    const unsubscribe = onAbort([options.signal], (reason) => this.#end.abort(reason));
    const onStale = (isStale: boolean): void => {
      this.#isStale = isStale;
      callBack(options.onStale, isStale);
      for (const listener of this.#listeners) listener();
    };
    try {
      const batches = syncPrefix(
        scope,
        prefix,
        { ...options, onStale, signal: this.signal, startsStale: this.#isPreloaded },
        reporter,
      );
      for await (const batch of batches) {
        const returned = reporter.expect('the schema', SLOW_HANDLER_MS);
        // Decode the whole batch before applying any of it: decoding is asynchronous, and readers must not see half a transaction.
        const changes = await decode(scope, batch, this.#values, onInvalid).finally(returned);
        if (this.signal.aborted) break;
        if (batch.isSnapshot) this.#values.clear();
        for (const [key, value] of changes) {
          if (value === undefined) this.#values.delete(key);
          else this.#values.set(key, value);
        }
        if (this.#revision === 0) this.#isStale = false;
        this.#revision = batch.revision;
        callBack(onChange, this);
        for (const listener of this.#listeners) listener();
      }
      this.close();
    } catch (error) {
      this.#hasFailed = true;
      this.#end.abort(error);
      // Before the first listing, `open` rejects instead.
      if (this.#revision > 0 || this.#isPreloaded) reporter.report(`${reporter.label} has stopped`, error);
    } finally {
      unsubscribe();
    }
  }
}

/** The last valid value of each key in the batch; undefined if it is deleted or has none. */
async function decode<T>(
  scope: Scope<T, never>,
  { events }: Batch,
  before: ReadonlyMap<string, T>,
  onInvalid: (error: ValidationError) => void,
): Promise<Map<string, T | undefined>> {
  const changes = new StringMap<T | undefined>();
  for (const { type, kv } of events) {
    if (kv === undefined) continue;
    const key = scope.relative(kv.key);
    if (key.includes('\ufffd') && !scope.key(key).equals(kv.key)) {
      if (type === EventType.PUT) callBack(onInvalid, binaryKeyError(kv.key));
      continue;
    }
    try {
      changes.set(key, type === EventType.PUT ? await scope.codec.decode(kv.value, kv.key) : undefined);
    } catch (error) {
      if (!(error instanceof ValidationError)) throw error;
      callBack(onInvalid, error);
      if (!changes.has(key)) changes.set(key, before.get(key));
    }
  }
  return changes;
}

function warnOfInvalid(error: Error): void {
  try {
    process.emitWarning(error);
  } catch {
    // Node.js refuses the errors of a test runner's sandbox, such as Jest's.
    process.emitWarning(error.message, error.name);
  }
}
