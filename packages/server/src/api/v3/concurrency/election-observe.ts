// Election.Observe: streams the current leader, every later leader, and each proclamation.
import {
  countRefusal,
  type EtcdError,
  emptyBytes,
  errors,
  keyFromLatin1,
  latin1Key,
  prefixRangeEnd,
} from '@quorate/base';
import { KeyValue, LeaderRequest, LeaderResponse } from '@quorate/proto';
import { EventType, type WatchEvent, type Watcher, type WatchSink } from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import type { ReadSink } from '../../../contracts/member-api.ts';
import { hasRoomToWait, noRoomForWatch } from '../../../contracts/memory.ts';
import type { KeyRange } from '../../../state/auth/key-ranges.ts';
import type { LeaderBound } from '../../dispatch/admission.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { asClientSide } from '../../dispatch/status.ts';
import type { CarryStream } from '../long-running-calls.ts';
import { refusalOf } from '../mvcc-errors.ts';
import { oldestUnder, type SessionContext, waitersPrefix } from './session.ts';

/** Registers Election.Observe. */
export function registerObserve(dispatcher: Dispatcher, context: SessionContext): void {
  dispatcher.serverStream(methods.Election.Observe, (stream, request, caller) => {
    if (!hasRoomToWait(context.waits.size, request.name.length)) {
      countRefusal('watches');
      stream.end(noRoomForWatch.code, noRoomForWatch.message);
    } else new ObserveStream(context, stream, caller, request).findLeader();
  });
}

/**
 * One Observe stream. It keeps no promises or buffers between its steps, because a member may hold very many such streams, and
 * they all wake together.
 */
class ObserveStream implements LeaderBound, ReadSink, WatchSink {
  readonly #context: SessionContext;
  readonly #stream: ServerStream;
  readonly #caller: Caller;
  readonly #name: string;
  readonly #unsubscribe: () => void;
  readonly #stop = this.#handOver.bind(this);
  /** Undefined while the first candidate is awaited. */
  #leaderKey: string | undefined;
  #watcher: Watcher | undefined;
  cancelled = false;

  constructor(context: SessionContext, stream: ServerStream, caller: Caller, request: LeaderRequest) {
    this.#context = context;
    this.#stream = stream;
    this.#caller = caller;
    this.#name = latin1Key(request.name);
    stream.onCancel = this.#close.bind(this);
    this.#unsubscribe = context.auth.onChange(this.#authChanged.bind(this));
    context.admission.bindToLeader(stream, this);
    context.waits.add(this.#stop);
  }

  abort(error: EtcdError): void {
    if (this.cancelled) return;
    this.#close();
    this.#stream.end(error.code, error.message);
  }

  findLeader(): void {
    this.#leaderKey = undefined;
    this.#context.member.readBarrier(this);
  }

  ready(): void {
    this.#continueWith(() => {
      const { kvs, revision } = this.#context.member.range(oldestUnder(this.#authorizedRange().key));
      if (kvs[0] === undefined) this.#watchAfter(revision);
      else this.#report(kvs[0], revision);
    });
  }

  failed(error: EtcdError): void {
    this.abort(asClientSide(error));
  }

  events(_watchers: readonly Watcher[], events: readonly WatchEvent[]): boolean {
    const event = events[0] as WatchEvent;
    this.#continueWith(() =>
      event.type === EventType.put ? this.#report(event.kv, event.modRevision) : this.findLeader(),
    );
    return true;
  }

  compacted(): void {
    this.#continueWith(() => this.findLeader());
  }

  /** Ends the current wait, and runs the next step outside the caller's stack. */
  #continueWith(step: () => void): void {
    this.#unwatch();
    void Promise.resolve().then(() => this.#run(step));
  }

  #run(step: () => void): void {
    try {
      try {
        if (!this.cancelled) step();
      } catch (thrown) {
        this.failed(refusalOf(thrown));
      }
    } catch (unexpected) {
      this.abort(this.#context.internalErrors.ofHandler(this.#stream.path, unexpected));
    }
  }

  #report(record: Uint8Array, revision: number): void {
    const stream = this.#stream;
    const kv = KeyValue.decode(record);
    this.#leaderKey = latin1Key(kv.key);
    // A stream that continues after a snapshot was installed may already have reported this leader and value.
    const isReported = stream.state === kv.modRevision;
    stream.state = kv.modRevision;
    const body = LeaderResponse.encode(LeaderResponse.create({ kv }));
    if (isReported || stream.send([this.#context.headers.field(revision), body])) this.#watchAfter(revision);
    else stream.onDrain = () => this.#continueWith(() => this.#watchAfter(revision));
  }

  #watchAfter(revision: number): void {
    if (this.cancelled) return;
    const { key, rangeEnd } = this.#authorizedRange();
    const noDelete = this.#leaderKey === undefined;
    const query = { key, rangeEnd, startRevision: revision + 1, noPut: false, noDelete, prevKv: false };
    this.#watcher = this.#context.member.kv.watchHub.watch(query, this);
  }

  #unwatch(): void {
    if (this.#watcher !== undefined) this.#context.member.kv.watchHub.cancel(this.#watcher);
    this.#watcher = undefined;
    this.#stream.onDrain = undefined;
  }

  /**
   * The range to watch: the leader's key, or all candidates if there is no leader.
   * @throws EtcdError if the caller may not read it
   */
  #authorizedRange(): KeyRange {
    const leaderKey = this.#leaderKey;
    const key = leaderKey === undefined ? waitersPrefix(keyFromLatin1(this.#name)) : keyFromLatin1(leaderKey);
    const rangeEnd = leaderKey === undefined ? prefixRangeEnd(key) : emptyBytes;
    const denial = this.#context.auth.checkOpenWatch(this.#caller.identity, key, rangeEnd);
    if (denial !== undefined) throw denial;
    return { key, rangeEnd };
  }

  #authChanged(): void {
    if (this.#watcher !== undefined) this.#run(() => this.#authorizedRange());
  }

  #handOver(carry?: CarryStream): void {
    if (carry === undefined) this.abort(errors.stopped);
    else {
      this.#close();
      carry(this.#stream, LeaderRequest.encode({ name: keyFromLatin1(this.#name) }));
    }
  }

  #close(): void {
    this.cancelled = true;
    this.#context.admission.unbindFromLeader(this);
    this.#unsubscribe();
    this.#context.waits.delete(this.#stop);
    this.#unwatch();
  }
}
