// Large ranges. They are read at one pinned revision, filtered, sorted and encoded in time slices, so that the event
// loop keeps running.
import type { EtcdError } from '@quorate/base';
import { type RangeRequest, SortTarget } from '@quorate/proto';
import type { RangeScan } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import { answerTooLarge } from '../../../apply/range.ts';
import type { SlicedSort } from '../../../apply/sliced-sort.ts';
import type { Caller } from '../../../dispatch/caller.ts';
import { failWith } from '../../../dispatch/status.ts';
import { isInKeyOrder, readLimit } from '../../../dispatch/validation/range-order.ts';
import type { V3Context } from '../context.ts';
import {
  answerRoomGraceMs,
  answerRoomTimeoutMs,
  maxRangeRestarts,
  rangeStepBytes,
  rangeStepKeys,
} from '../limits.ts';
import { refusalOf } from '../mvcc-errors.ts';
import { answersFull } from '../response-memory/response-memory.ts';
import type { SlicedTask } from '../sliced-work.ts';
import { RangeBody } from './range-body.ts';
import { rangeTail } from './range-response.ts';
import { RangeRows } from './range-rows.ts';

type LargeRangeContext = V3Context<'kv' | 'revision'>;

type Phase = 'read' | 'sort' | 'layOut';

/** Responds to `call`. For a linearizable read, the read index must already be applied. */
export function answerLargeRange(
  context: LargeRangeContext,
  call: UnaryCall,
  request: RangeRequest,
  caller: Caller,
): void {
  context.rangeLine.enter(new LargeRange(context, call, request, caller));
}

class LargeRange implements SlicedTask {
  readonly caller: Caller;
  readonly #context: LargeRangeContext;
  readonly #call: UnaryCall;
  readonly #request: RangeRequest;
  readonly #inKeyOrder: boolean;
  #phase: Phase = 'read';
  #scan: RangeScan | undefined;
  #restarts = 0;
  #count = 0;
  /** The store's revision when the scan was opened: a client may watch from the next one without a gap. */
  #revision = 0;
  /** The response so far. */
  readonly #body: RangeBody;
  #laidOut = 0;
  /** The rows to filter and sort. Unused if keys go straight into the response. */
  #rows: RangeRows | undefined;
  #sort: SlicedSort | undefined;
  /** When the range first lacked memory, and when it first did so at the head of the queue. */
  #fullSinceMs: number | undefined;
  #firstSinceMs: number | undefined;

  constructor(context: LargeRangeContext, call: UnaryCall, request: RangeRequest, caller: Caller) {
    this.caller = caller;
    this.#context = context;
    this.#call = call;
    this.#request = request;
    this.#inKeyOrder = isInKeyOrder(request);
    this.#body = new RangeBody(context.chunks);
    // A range that waits for memory is not stepped, so it would not notice the cancellation.
    call.onCancel = () => this.#close();
  }

  step(): boolean {
    if (this.#call.cancelled) {
      this.#close();
      return false;
    }
    const { answers } = this.#context;
    if (answers.isFull && answers.isFullFor(this.#heldBytes)) return this.#waitForMemory();
    switch (this.#phase) {
      case 'read':
        return this.#read();
      case 'sort':
        if (!(this.#sort as SlicedSort).step()) this.#phase = 'layOut';
        return true;
      case 'layOut':
        return this.#layOut(this.#rows as RangeRows);
    }
  }

  threw(thrown: unknown): void {
    this.#fail(this.#context.internalErrors.ofHandler(this.#call.path, thrown));
  }

  #waitForMemory(): false {
    const { answers, rangeLine, options } = this.#context;
    if (!answers.mayHold(this.#heldBytes)) return this.#fail(answerTooLarge);
    const nowMs = options.clock.nowMs();
    this.#fullSinceMs ??= nowMs;
    if (rangeLine.isFirst(this)) {
      this.#firstSinceMs ??= nowMs;
      const isFinal =
        nowMs - this.#fullSinceMs > answerRoomTimeoutMs && nowMs - this.#firstSinceMs > answerRoomGraceMs;
      if (isFinal) return this.#fail(answersFull);
    } else {
      this.#restart();
    }
    rangeLine.wait(this);
    return false;
  }

  get #heldBytes(): number {
    return this.#body.heldBytes + (this.#rows?.heldBytes ?? 0);
  }

  #read(): boolean {
    let kvs: Uint8Array[];
    try {
      this.#scan ??= this.#open();
      kvs = this.#scan.done ? [] : this.#scan.next(rangeStepKeys, rangeStepBytes);
    } catch (thrown) {
      return this.#readFailed(refusalOf(thrown));
    }
    const { count, done } = this.#scan;
    if (this.#inKeyOrder) {
      for (const kv of kvs) this.#body.append(kv);
      this.#laidOut += kvs.length;
    } else {
      this.#rows ??= new RangeRows(this.#request, count, this.#context.chunks);
      for (const kv of kvs) this.#rows.add(kv);
    }
    if (this.#isTooLarge) return this.#fail(answerTooLarge);
    if (!done) return true;
    this.#count = count;
    this.#scan.close();
    if (this.#rows === undefined) return this.#reply(count);
    this.#sort = this.#rows.sort();
    this.#phase = this.#sort === undefined ? 'layOut' : 'sort';
    return true;
  }

  #open(): RangeScan {
    const { key, rangeEnd, revision, keysOnly, sortTarget } = this.#request;
    // Sorting by value needs the values, so they are stripped later, during encoding.
    const withoutValues = keysOnly && sortTarget !== SortTarget.VALUE;
    this.#revision = this.#context.member.revision();
    return this.#context.member.kv.openScan(key, rangeEnd, revision, readLimit(this.#request), withoutValues);
  }

  /** If a compaction overtakes a read of the current revision, the read restarts at the newer revision. */
  #readFailed(error: EtcdError): boolean {
    const isFinal =
      this.#scan === undefined || this.#request.revision !== 0 || this.#restarts >= maxRangeRestarts;
    if (isFinal) return this.#fail(error);
    this.#restarts++;
    this.#restart();
    return true;
  }

  #restart(): void {
    this.#release();
    this.#phase = 'read';
    this.#scan = undefined;
    this.#laidOut = 0;
    this.#rows = undefined;
    this.#sort = undefined;
  }

  #layOut(rows: RangeRows): boolean {
    const order = this.#sort?.sorted;
    const { limit } = this.#request;
    const end = limit > 0 ? Math.min(limit, rows.count) : rows.count;
    const stepEnd = Math.min(this.#laidOut + rangeStepKeys, end);
    for (let at = this.#laidOut; at < stepEnd; at++) {
      rows.copyTo(this.#body, order === undefined ? at : (order[at] as number));
    }
    this.#laidOut = stepEnd;
    if (this.#isTooLarge) return this.#fail(answerTooLarge);
    if (stepEnd < end) return true;
    rows.release();
    return this.#reply(rows.count);
  }

  /** `available` is the number of key-values that match without the limit. */
  #reply(available: number): boolean {
    const header = this.#context.headers.field(this.#revision);
    const more = this.#request.limit > 0 && available > this.#laidOut;
    const body = this.#body;
    this.#context.rangeLine.leave(this);
    this.#call.reply([header, ...body.parts(), rangeTail(more, this.#count)], () => body.release());
    return false;
  }

  get #isTooLarge(): boolean {
    return this.#body.size > this.#context.options.maxAnswerBytes;
  }

  #fail(error: EtcdError): false {
    this.#close();
    failWith(this.#call, error);
    return false;
  }

  #close(): void {
    this.#release();
    this.#context.rangeLine.leave(this);
  }

  #release(): void {
    this.#scan?.close();
    this.#rows?.release();
    this.#body.release();
  }
}
