/** The changes of a key or prefix as an async iterable of decoded events. */
import { type Event, EventType } from '@quorate/proto';
import { numberOption, type OptionNames, warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { SLOW_HANDLER_MS } from '../common/limits.ts';
import { labelOf, Reporter } from '../connection/reporter.ts';
import { isHistoryLost } from '../connection/request-error.ts';
import { type OnObstacle, RetryingWatch, type RetryingWatchOptions } from '../connection/retrying-watch.ts';
import type { Services } from '../connection/services.ts';
import { advance } from '../connection/watch-position.ts';
import { WatchReader, type WatchReaderOptions } from '../connection/watch-reader.ts';
import { ValidationError } from './codec.ts';
import type { KeyRange, Scope } from './scope.ts';

/** One change. `key` is relative to the namespace. */
export type Change<T> = {
  /** Only with the `previous` option. Undefined if the key did not exist, that value is invalid, or its revision is compacted. */
  readonly previous?: T | undefined;
} & (
  | { readonly type: 'put'; readonly key: string; readonly value: T; readonly revision: number }
  | { readonly type: 'delete'; readonly key: string; readonly value: undefined; readonly revision: number }
);

export interface WatcherOptions {
  /** The first revision to report. Default: the one after the server creates the watch. */
  readonly startRevision?: number | undefined;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
  /** Limits the wait for `ready`. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Report the value that each change replaced, as `previous`. */
  readonly previous?: boolean | undefined;
  /** Called with true when contact with a healthy member is lost, and with false when the watch has resumed. */
  readonly onStale?: ((isStale: boolean) => void) | undefined;
  /** Called with the reason while there is no progress, and with the error that ends it. Default: a process warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

const WATCHER_OPTIONS: OptionNames<WatcherOptions> = {
  startRevision: true,
  signal: true,
  timeoutMs: true,
  previous: true,
  onStale: true,
  onError: true,
};

/** Every change once and in order, across reconnects. Leaving the loop cancels the watch. */
export interface Watcher<T> extends AsyncIterable<Change<T>>, AsyncDisposable {
  /** Resolves once the server has created the watch: every later write is reported. */
  readonly ready: Promise<void>;
  /** True while the watch has no contact with a healthy member. */
  readonly stale: boolean;
  close(): void;
}

type WatchSource = Pick<Services, 'watch' | 'closeSignal'>;
type ReaderOptions = WatcherOptions & Pick<WatchReaderOptions, 'after' | 'onEnd'>;

/** Leaves a partitioned member, and asks for progress notifications so that an idle watch resumes at a recent revision. */
function openReader(
  client: WatchSource,
  range: KeyRange,
  { startRevision, previous, signal, timeoutMs, onStale, after, onEnd }: ReaderOptions,
): WatchReader {
  return new WatchReader(
    client,
    { ...range, startRevision, prevKv: previous, progressNotify: true },
    { signal, timeoutMs, onStale, after, onEnd, requireLeader: true },
  );
}

/** The watch of a recipe or live view. Unlike the application's own, it waits out a transient refusal. */
export function follow(
  client: Services,
  range: KeyRange,
  { onObstacle, ...options }: ReaderOptions & Pick<RetryingWatchOptions, 'onObstacle'>,
): WatchReader {
  const source: WatchSource = {
    closeSignal: client.closeSignal,
    watch: (request, callbacks) => new RetryingWatch(client, request, { ...callbacks, onObstacle }),
  };
  return openReader(source, range, options);
}

/** Waits for a matching event after the revision. Also returns if the history is lost, the signal aborts or the client closes. */
export async function waitForEvent(
  client: Services,
  range: KeyRange,
  revision: number,
  signal: AbortSignal,
  matches: (event: Event) => boolean,
  onObstacle?: OnObstacle,
): Promise<void> {
  // Pass a position for the rollback check: the cluster may have been restored since that revision was read, and would silently
  // accept the watch.
  const after = advance(undefined, { clusterId: 0n, revision });
  const options = { startRevision: revision + 1, after, signal, onObstacle };
  try {
    for await (const { events } of follow(client, range, options)) {
      if (events.some(matches)) return;
    }
  } catch (error) {
    if (!isHistoryLost(error)) throw error;
  }
}

export function createWatcher<T>(
  scope: Scope<T, never>,
  range: KeyRange,
  options: WatcherOptions,
): Watcher<T> {
  const method = range.rangeEnd === undefined ? 'watchKey' : 'watchPrefix';
  warnOfIgnoredOptions(`${method}()`, options, WATCHER_OPTIONS);
  const reporter = new Reporter(scope.client, labelOf(method, range.key), options.onError);
  const reader = openReader(scope.client, range, {
    ...options,
    timeoutMs: numberOption('timeoutMs', options.timeoutMs) ?? scope.client.timeoutMs,
    onEnd: (error) => {
      reporter.stop();
      // The iteration throws it, so it needs no warning.
      if (error !== undefined) options.onError?.(error);
    },
  });
  if (options.signal?.aborted !== true) reporter.start();
  return {
    ready: reader.ready,
    get stale() {
      return reader.stale;
    },
    close: () => reader.close(),
    [Symbol.asyncDispose]: async () => reader.close(),
    async *[Symbol.asyncIterator]() {
      for await (const { events } of reader) {
        let invalid: ValidationError | undefined;
        for (const [index, { type, kv, prevKv }] of events.entries()) {
          if (reader.closed) return;
          if (kv === undefined) continue;
          // The rest of an invalid value's transaction is still delivered, because the next watch starts after its revision.
          if (invalid !== undefined && invalid.revision !== kv.modRevision) break;
          const isAwaited = (): boolean => index < events.length - 1 || reader.hasBacklog;
          const returned = reporter.expect('the body of the loop', SLOW_HANDLER_MS, isAwaited);
          let change: Change<T> | undefined;
          try {
            const common = {
              key: scope.relative(kv.key),
              revision: kv.modRevision,
              ...(options.previous === true && {
                previous: prevKv && (await scope.codec.decode(prevKv.value, kv.key).catch(ignoreInvalid)),
              }),
            };
            change =
              type === EventType.DELETE
                ? { type: 'delete', ...common, value: undefined }
                : { type: 'put', ...common, value: await scope.codec.decode(kv.value, kv.key) };
          } catch (error) {
            const isInvalid = error instanceof ValidationError;
            if (isInvalid) Object.assign(error, { revision: kv.modRevision });
            if (options.onError !== undefined) reporter.report(reporter.label, error);
            if (!isInvalid) throw error;
            invalid ??= error;
          }
          if (change !== undefined) yield change;
          returned();
        }
        if (invalid !== undefined) throw invalid;
      }
    },
  };
}

/** An invalid value must not fail the change that corrects it. */
function ignoreInvalid(error: unknown): undefined {
  if (!(error instanceof ValidationError)) throw error;
}
