// One wait of a lock or an election for an event. It has no closures or buffers, because a member may hold very many.
import { EtcdError, errors, keyFromLatin1, latin1Key } from '@quorate/base';
import type { WatchEvent, Watcher, WatchQuery, WatchSink } from '@quorate/storage';
import type { Caller } from '../../dispatch/caller.ts';
import type { Cancellation, SessionContext } from './session.ts';

type Outcome = WatchEvent | undefined;

/** See `Session.waitForEvent`. */
export class EventWait implements WatchSink {
  readonly #context: SessionContext;
  readonly #caller: Caller;
  readonly #cancellation: Cancellation;
  readonly #key: string;
  readonly #rangeEnd: string;
  readonly #accepts: (event: WatchEvent) => boolean;
  readonly #resolve: (outcome: Outcome) => void;
  readonly #reject: (error: EtcdError) => void;
  readonly #unsubscribe: () => void;
  readonly #interrupt = this.#interrupted.bind(this);
  #watcher: Watcher | undefined;

  constructor(
    context: SessionContext,
    caller: Caller,
    cancellation: Cancellation,
    query: WatchQuery,
    accepts: (event: WatchEvent) => boolean,
    resolve: (outcome: Outcome) => void,
    reject: (error: EtcdError) => void,
  ) {
    this.#context = context;
    this.#caller = caller;
    this.#cancellation = cancellation;
    this.#accepts = accepts;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#watcher = context.member.kv.watchHub.watch(query, this);
    this.#key = this.#watcher.watchedKey ?? latin1Key(query.key);
    this.#rangeEnd = latin1Key(query.rangeEnd);
    this.#unsubscribe = context.auth.onChange(this.#authorize.bind(this));
    cancellation.onCancelled = this.#interrupt;
    context.waits.add(this.#interrupt);
  }

  events(_watchers: readonly Watcher[], events: readonly WatchEvent[]): boolean {
    const found = events.find(this.#accepts);
    if (found !== undefined) this.#end(found);
    return true;
  }

  compacted(): void {
    this.#watcher = undefined;
    this.#end(undefined);
  }

  #authorize(): void {
    const denial = this.#context.auth.checkOpenWatch(
      this.#caller.identity,
      keyFromLatin1(this.#key),
      keyFromLatin1(this.#rangeEnd),
    );
    if (denial !== undefined) this.#end(denial);
  }

  #interrupted(): void {
    this.#end(this.#cancellation.cancelled ? errors.requestCanceled : errors.stopped);
  }

  #end(outcome: Outcome | EtcdError): void {
    this.#unsubscribe();
    this.#cancellation.onCancelled = undefined;
    this.#context.waits.delete(this.#interrupt);
    if (this.#watcher !== undefined) this.#context.member.kv.watchHub.cancel(this.#watcher);
    if (outcome instanceof EtcdError) this.#reject(outcome);
    else this.#resolve(outcome);
  }
}
