// Election.Observe: streams the current leader, every later leader, and each proclamation.
import { type EtcdError, errors, prefixRangeEnd } from '@quorate/base';
import { KeyValue, LeaderRequest, LeaderResponse } from '@quorate/proto';
import { EventType, type WatchEvent } from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import { hasRoomToWait, noRoomForWatch } from '../../../contracts/memory.ts';
import type { LeaderBound } from '../../dispatch/availability.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { asClientSide } from '../../dispatch/status.ts';
import type { CarryStream } from '../long-running-calls.ts';
import { refusalOf } from '../mvcc-errors.ts';
import type { SessionContext } from './session.ts';
import { type Cancellation, oldestUnder, Session, waitersPrefix } from './session.ts';

/** Registers Election.Observe. */
export function registerObserve(dispatcher: Dispatcher, context: SessionContext): void {
  dispatcher.serverStream(methods.Election.Observe, (stream, request, caller) => {
    if (!hasRoomToWait(context.waits.size, request.name.length))
      stream.end(noRoomForWatch.code, noRoomForWatch.message);
    else new ObserveStream(context, stream, caller, request).start();
  });
}

class ObserveStream implements LeaderBound, Cancellation {
  readonly #context: SessionContext;
  readonly #stream: ServerStream;
  readonly #session: Session;
  readonly #unbind: (() => void) | undefined;
  readonly #request: LeaderRequest;
  readonly #stop = (carry?: CarryStream): void => {
    if (carry === undefined) this.abort(errors.stopped);
    else {
      this.#close();
      carry(this.#stream, LeaderRequest.encode(this.#request));
    }
  };
  #drained: (() => void) | undefined;
  cancelled = false;
  onCancelled: (() => void) | undefined;

  constructor(context: SessionContext, stream: ServerStream, caller: Caller, request: LeaderRequest) {
    this.#request = request;
    this.#context = context;
    this.#stream = stream;
    this.#session = new Session(context, this, caller);
    stream.onDrain = () => {
      this.#drained?.();
      this.#drained = undefined;
    };
    stream.onCancel = () => this.#close();
    this.#unbind = context.admission.bindToLeader(stream, this);
    context.waits.add(this.#stop);
  }

  abort(error: EtcdError): void {
    if (this.cancelled) return;
    this.#close();
    this.#stream.end(error.code, error.message);
  }

  start(): void {
    void this.#observe(waitersPrefix(this.#request.name))
      .catch((thrown: unknown) => this.abort(asClientSide(refusalOf(thrown))))
      .catch((thrown: unknown) =>
        this.abort(this.#context.internalErrors.ofHandler(this.#stream.path, thrown)),
      );
  }

  async #observe(prefix: Uint8Array): Promise<void> {
    while (!this.cancelled) {
      const current = await this.#session.read(oldestUnder(prefix));
      let [leader] = current.kvs;
      let { revision } = current;
      if (leader === undefined) {
        const first = await this.#session.waitForEvent(prefix, prefixRangeEnd(prefix), revision + 1, isPut);
        if (first === undefined) continue; // compacted in the meantime: read again
        leader = KeyValue.decode(first.kv);
        revision = first.modRevision;
      }
      await this.#report(leader, revision);
      await this.#follow(leader.key, revision);
    }
  }

  /** Reports every value of the leader's key until it is deleted. */
  async #follow(key: Uint8Array, reported: number): Promise<void> {
    let revision = reported;
    while (!this.cancelled) {
      const event = await this.#session.waitForEvent(key, undefined, revision + 1, isAny);
      if (event === undefined || event.type === EventType.delete) return;
      revision = event.modRevision;
      await this.#report(KeyValue.decode(event.kv), revision);
    }
  }

  async #report(kv: KeyValue, revision: number): Promise<void> {
    // A stream that was carried over a snapshot may have reported it already.
    if (this.cancelled || this.#stream.state === kv.modRevision) return;
    this.#stream.state = kv.modRevision;
    const body = LeaderResponse.encode(LeaderResponse.create({ kv }));
    if (this.#stream.send([this.#context.headers.field(revision), body])) return;
    await new Promise<void>((resolve) => {
      this.#drained = resolve;
    });
  }

  #close(): void {
    this.cancelled = true;
    this.#unbind?.();
    this.#context.waits.delete(this.#stop);
    this.#drained?.();
    this.#drained = undefined;
    this.onCancelled?.();
  }
}

function isPut(event: WatchEvent): boolean {
  return event.type === EventType.put;
}

function isAny(): boolean {
  return true;
}
