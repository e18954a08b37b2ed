/** One watch: its request, its callbacks and how far it has got. */
import { CallerContext } from '@quorate/base';
import type { WatchCreateRequest, WatchResponse } from '@quorate/proto';
import { callBack } from '@quorate/wire';
import { isOverload } from './request-error.ts';
import type { WatchPosition } from './watch-position.ts';

export interface WatchOptions {
  /** Receives events, progress notifications, and finally a response with `canceled` set; the watch then has an `error`. */
  readonly onResponse: (response: WatchResponse) => void;
  /** Called once when the watch has begun. */
  readonly onCreated?: (response: WatchResponse) => void;
  /** Move to another member when this one loses its leader, instead of waiting. */
  readonly requireLeader?: boolean;
  /** Called with true when the watch loses contact with a healthy member, and with false when it has resumed. */
  readonly onStale?: ((isStale: boolean) => void) | undefined;
  /** The `position` of an earlier watch that this one continues. It fails if the cluster was rolled back since. */
  readonly after?: WatchPosition | undefined;
}

export interface HubWatchOptions extends WatchOptions {
  /** End the watch if an overloaded member refuses its stream or its rollback check, because its owner can go elsewhere. */
  readonly endsOnOverload?: boolean;
}

interface WatchOwner {
  cancel(watch: Watch): void;
}

/** A WeakMap instead of a property, so that it is not part of a watch's public API. */
const contexts = new WeakMap<Watch, CallerContext>();

/** Calls one of the watch's callbacks in the async context that created the watch. */
export function notify<Value>(
  watch: Watch,
  callback: ((value: Value) => void) | undefined,
  value: Value,
): void {
  (contexts.get(watch) as CallerContext).run(() => callBack(callback, value));
}

export function isEndedBy({ options }: { readonly options: HubWatchOptions }, error: Error): boolean {
  return options.endsOnOverload === true && isOverload(error);
}

/** A running watch. */
export class Watch {
  readonly #hub: WatchOwner;
  readonly options: WatchOptions;
  readonly request: WatchCreateRequest;
  /** The server's watch ID on the current stream; undefined while the watch is being created. */
  watchId: number | undefined;
  /** The revision at which the watch resumes after an interruption; 0 until a revision is known. */
  nextRevision: number;
  /** Undefined until the watch has seen a response. */
  position: WatchPosition | undefined;
  created = false;
  stale = false;
  done = false;
  /** Why the watch ended, unless by `cancel()`: errors.compacted if history is missing, or else the error that stopped it. */
  error: Error | undefined;

  constructor(hub: WatchOwner, request: WatchCreateRequest, options: WatchOptions) {
    contexts.set(this, new CallerContext());
    this.#hub = hub;
    this.request = request;
    this.options = options;
    this.nextRevision = request.startRevision;
    this.position = options.after;
  }

  /** Ends the watch; nothing is delivered afterwards. */
  cancel(): void {
    this.#hub.cancel(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cancel();
  }
}
