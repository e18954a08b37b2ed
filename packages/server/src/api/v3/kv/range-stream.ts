// KV: RangeStream (etcd 3.7): a range in chunks at one revision. Header, `more` and `count` come with the last chunk.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { RangeRequest } from '@quorate/proto';
import type { MvccStore, RangeScan } from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import { COUNT_STEP_KEYS } from '../../../state/apply/limits.ts';
import { answerTooLarge } from '../../../state/apply/range.ts';
import { isInKeyOrder } from '../../../state/apply/ranges/range-order.ts';
import type { LeaderBound } from '../../dispatch/admission.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { unsortableStream } from '../../dispatch/validation/arguments.ts';
import type { V3Context } from '../context.ts';
import { bytesTag, fieldPrefix } from '../encoding/protobuf-bytes.ts';
import {
  rangeAtOnceBytes,
  rangeAtOnceKeys,
  rangeStepKeys,
  rangeStreamFirstKeys,
  rangeStreamMaxKeys,
} from '../limits.ts';
import { refusalOf } from '../mvcc-errors.ts';
import type { SlicedTask } from '../sliced-work.ts';
import { layOutKvs, rangeTail } from './range-response.ts';

type RangeStreamContext = V3Context<'kv' | 'range' | 'revision'>;

const responseTag = bytesTag(1);
const noBytes = new Uint8Array(0);
/**
 * Sent instead of `compacted` to a client that named no revision.
 * It could not act on that error, but it can repeat its request.
 */
const streamTooSlow = new EtcdError(
  GrpcCode.Unavailable,
  'etcdserver: the range stream was read too slowly; retry it',
);

/** Registers KV.RangeStream. */
export function registerRangeStream(dispatcher: Dispatcher, context: RangeStreamContext): void {
  dispatcher.serverStream(methods.KV.RangeStream, (stream, request, caller) => {
    context.slices.run(new RangeStream(context, stream, request, caller));
  });
}

/** Only the current revision can be counted without reading it, so a range at any other revision is assumed to be too large. */
function isTooLargeToSort({ key, rangeEnd, revision }: RangeRequest, store: MvccStore): boolean {
  if (rangeEnd.length === 0) return false;
  return (revision !== 0 && revision !== store.revision) || store.count(key, rangeEnd) > rangeAtOnceKeys;
}

class RangeStream implements SlicedTask, LeaderBound {
  readonly caller: Caller;
  readonly #context: RangeStreamContext;
  readonly #stream: ServerStream;
  readonly #request: RangeRequest;
  #scan: RangeScan | undefined;
  #chunkKeys = rangeStreamFirstKeys;
  /** The key-values of the next message. */
  readonly #chunk: Uint8Array[] = [];
  #chunkBytes = 0;
  #sentKeys = 0;
  /** The store's revision when the scan was opened: a client may watch from the next one without a gap. */
  #revision = 0;
  #blocked = false;
  #ended = false;

  constructor(context: RangeStreamContext, stream: ServerStream, request: RangeRequest, caller: Caller) {
    this.caller = caller;
    this.#context = context;
    this.#stream = stream;
    this.#request = request;
    stream.onCancel = () => this.#close();
    stream.onDrain = () => this.#drained();
    context.admission.bindToLeader(stream, this);
  }

  abort(error: EtcdError): void {
    if (this.#ended) return;
    this.#close();
    this.#stream.end(error.code, error.message);
  }

  step(): boolean {
    if (this.#ended || this.#blocked) return false;
    const request = this.#request;
    if (!request.countOnly && !isInKeyOrder(request)) return this.#sendWhole(request);
    try {
      this.#scan ??= this.#open(request);
      if (this.#scan.countSome(COUNT_STEP_KEYS)) return true;
      if (!request.countOnly && this.#fillChunk(this.#scan)) return true;
    } catch (thrown) {
      const error = refusalOf(thrown);
      this.abort(error === errors.compacted && request.revision <= 0 ? streamTooSlow : error);
      return false;
    }
    if (request.countOnly) {
      this.#finish(noBytes, false, this.#scan.count);
      return false;
    }
    const kvs = this.#chunk.splice(0);
    this.#chunkBytes = 0;
    this.#sentKeys += kvs.length;
    const body = layOutKvs(kvs);
    this.#adapt(kvs.length, body.length);
    if (!this.#scan.done) return this.#send(noBytes, body, noBytes);
    const { count } = this.#scan;
    this.#finish(body, request.limit > 0 && count > this.#sentKeys, count);
    return false;
  }

  threw(thrown: unknown): void {
    this.abort(this.#context.internalErrors.ofHandler(this.#stream.path, thrown));
  }

  #open(request: RangeRequest): RangeScan {
    const { key, rangeEnd, revision, limit, keysOnly } = request;
    this.#revision = this.#context.member.revision();
    const scan = this.#context.member.kv.openScan(key, rangeEnd, revision, Math.max(limit, 0), keysOnly);
    // Make compactions wait for this scan, because a stream, unlike a range, cannot restart at a newer revision.
    if (revision <= 0) scan.hold();
    scan.pauseWhenCold(this.#context.slices.onCold);
    return scan;
  }

  /** Reads one step. Returns whether the message has room for more. */
  #fillChunk(scan: RangeScan): boolean {
    const maxBytes = this.#context.options.maxRequestBytes;
    const keys = Math.min(rangeStepKeys, this.#chunkKeys - this.#chunk.length);
    for (const kv of scan.next(keys, maxBytes - this.#chunkBytes)) {
      this.#chunk.push(kv);
      this.#chunkBytes += kv.length;
    }
    return !scan.done && this.#chunk.length < this.#chunkKeys && this.#chunkBytes < maxBytes;
  }

  /**
   * Serves a request that has a sort target but no sort order, in one message. Sorting chunk by chunk would be wrong, so a large
   * range is refused.
   */
  #sendWhole(request: RangeRequest): boolean {
    const { member } = this.#context;
    try {
      if (isTooLargeToSort(request, member.kv)) throw answerTooLarge;
      this.#revision = member.revision();
      const { kvs, more, count } = member.range(request, rangeAtOnceBytes);
      this.#finish(layOutKvs(kvs), more, count);
    } catch (thrown) {
      this.abort(thrown === answerTooLarge ? unsortableStream : refusalOf(thrown));
    }
    return false;
  }

  #finish(body: Uint8Array, more: boolean, count: number): void {
    this.#send(this.#context.headers.field(this.#revision), body, rangeTail(more, count));
    this.#close();
    this.#stream.end();
  }

  /** Chunks double while they stay below half the size goal and halve once they exceed it. */
  #adapt(keys: number, bytes: number): void {
    const goal = this.#context.options.maxRequestBytes;
    if (bytes >= goal) this.#chunkKeys = Math.max(1, keys >> 1);
    else if (bytes * 2 <= goal) this.#chunkKeys = Math.min(this.#chunkKeys * 2, rangeStreamMaxKeys);
  }

  #send(header: Uint8Array, body: Uint8Array, tail: Uint8Array): boolean {
    const length = header.length + body.length + tail.length;
    this.#blocked = !this.#stream.send([fieldPrefix(responseTag, length), header, body, tail]);
    return !this.#blocked;
  }

  #drained(): void {
    if (!this.#blocked || this.#ended) return;
    this.#blocked = false;
    this.#context.slices.run(this);
  }

  #close(): void {
    this.#ended = true;
    this.#scan?.close();
    this.#context.admission.unbindFromLeader(this);
  }
}
