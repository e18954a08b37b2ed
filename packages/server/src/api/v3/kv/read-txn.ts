// A txn that holds only ranges. A small one is read in one step. A large one is read in time slices, with its comparisons and all
// its ranges at the revision at which it began, while writes go on.

import { refusedBy } from '@quorate/base';
import type { TxnRequest } from '@quorate/proto';
import type { MvccStore, Prefetcher } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import type { TxnResult } from '../../../contracts/member-api.ts';
import { comparesHoldInSteps } from '../../../state/apply/compares.ts';
import type { Steps } from '../../../state/apply/large-deletes.ts';
import { answerTooLarge } from '../../../state/apply/range.ts';
import { RangeReading } from '../../../state/apply/ranges/range-reading.ts';
import { rangeWork } from '../../../state/apply/ranges/range-work.ts';
import { spansOfTxn } from '../../../state/apply/read-spans.ts';
import { checkRevisionOf } from '../../../state/apply/txn.ts';
import { rangeResponseParts } from '../../../state/apply/txn-response.ts';
import type { Caller } from '../../dispatch/caller.ts';
import { failWith, failWithThrown } from '../../dispatch/status.ts';
import type { V3Context } from '../context.ts';
import { varintTag } from '../encoding/protobuf-bytes.ts';
import { rangeAtOnceBytes, rangeAtOnceKeys, rangeStepKeys, responseChunkBytes } from '../limits.ts';
import { responseBufferFull } from '../response-memory/response-memory.ts';
import { attemptRead, runColdRead } from './cold-read.ts';
import { type ReadAttempt, runLargeRead } from './large-read.ts';

type ReadTxnContext = V3Context<'kv' | 'readTxn'>;

/** `succeeded = 2: true` of a TxnResponse. */
const succeededTrue = Uint8Array.of(varintTag(2), 1);

export function respondToTxn({ headers, answers }: V3Context, call: UnaryCall, result: TxnResult): void {
  const { revision, succeeded, responses } = result;
  if (responses === undefined) {
    failWith(call, refusedBy('response-size', answerTooLarge));
    return;
  }
  const header = headers.field(revision);
  answers.reply(call, succeeded ? [header, succeededTrue, responses] : [header, responses]);
}

export function serveReadTxn(
  context: ReadTxnContext,
  call: UnaryCall,
  request: TxnRequest,
  caller: Caller,
): void {
  const { kv } = context.member;
  const denial = () => context.auth.checkTxn(caller.identity, request);
  const serve = (prefetcher?: Prefetcher): void => {
    const outcome = isLarge(request, kv)
      ? 'large'
      : readAtOnce(context, call, request, rangeAtOnceBytes, prefetcher);
    if (outcome === 'cold') {
      const spans = spansOfTxn(request, { wantResult: true, isPreviousWatched: false });
      runColdRead(context, call, caller, { spans, denial, respond: serve });
    } else if (outcome === 'large') {
      runLargeRead(context, call, caller, {
        denial,
        begin: () => new TxnAttempt(context, request),
        // A range at a revision that is compacted by then fails when the next attempt checks it.
        mayRestart: true,
        lastResort: () =>
          readAtOnce(context, call, request) === 'done' ||
          failWith(call, refusedBy('response-size', answerTooLarge)),
      });
    }
  };
  serve(kv.prefetcher);
}

/** It does not respond if the response would exceed `maxBytes`, or if `prefetcher` interrupts it. */
function readAtOnce(
  context: ReadTxnContext,
  call: UnaryCall,
  request: TxnRequest,
  maxBytes?: number,
  prefetcher?: Prefetcher,
): 'done' | 'large' | 'cold' {
  let result: TxnResult | null;
  try {
    result = attemptRead(prefetcher, () => context.member.readTxn(request, maxBytes));
  } catch (thrown) {
    failWithThrown(call, thrown);
    return 'done';
  }
  if (result === null) return 'cold';
  if (result.responses === undefined) return 'large';
  if (context.answers.hasRoomFor(result.responses.length)) respondToTxn(context, call, result);
  else failWith(call, refusedBy('response-buffer', responseBufferFull));
  return 'done';
}

function isLarge({ compare, success, failure }: TxnRequest, store: MvccStore): boolean {
  let keys = 0;
  for (const { key, rangeEnd } of compare) {
    if (rangeEnd.length === 0) continue;
    keys += store.countingWork(key, rangeEnd, 0, rangeAtOnceKeys + 1) || store.estimateCount(key, rangeEnd);
  }
  for (const ops of [success, failure]) {
    for (const { requestRange } of ops) {
      if (keys > rangeAtOnceKeys) return true;
      if (requestRange !== undefined) keys += rangeWork(requestRange, store, rangeAtOnceKeys);
    }
  }
  return keys > rangeAtOnceKeys;
}

class TxnAttempt implements ReadAttempt {
  readonly #context: ReadTxnContext;
  readonly #steps: Steps;
  readonly #parts: Uint8Array[] = [];
  /** Finished ranges whose chunks the parts refer to. */
  readonly #kept: RangeReading[] = [];
  #current: RangeReading | undefined;
  #keptBytes = 0;
  /** Copies of small results, which count against the response memory like chunks. */
  #copiedBytes = 0;
  #partsSize = 0;

  constructor(context: ReadTxnContext, request: TxnRequest) {
    this.#context = context;
    this.#steps = this.#run(request);
  }

  get heldBytes(): number {
    return this.#keptBytes + this.#copiedBytes + (this.#current?.heldBytes ?? 0);
  }

  get size(): number {
    return this.#partsSize + (this.#current?.body.size ?? 0);
  }

  step(): boolean {
    return this.#steps.next().done !== true;
  }

  parts(): Uint8Array[] {
    return this.#parts;
  }

  release(): void {
    this.#steps.return();
    this.#current?.release();
    for (const reading of this.#kept) reading.release();
    this.#context.answers.give(this.#copiedBytes);
    this.#copiedBytes = 0;
  }

  *#run({ compare, success, failure }: TxnRequest): Steps {
    const { member, headers, chunks } = this.#context;
    const { onCold } = this.#context.slices;
    const store = member.kv;
    const { revision, compactRevision } = store;
    const succeeded = yield* comparesHoldInSteps(store, compare, rangeStepKeys, revision, onCold);
    const ranges = (succeeded ? success : failure).flatMap(({ requestRange }) => requestRange ?? []);
    for (const range of ranges) checkRevisionOf(range, { revision, compactRevision });
    if (compare.length + ranges.length > 1) store.counters.txns++;
    this.#parts.push(Uint8Array.from(headers.field(revision)));
    if (succeeded) this.#parts.push(succeededTrue);
    for (const range of ranges) {
      const pinned = range.revision > 0 ? range : { ...range, revision };
      const reading = new RangeReading(pinned, { store, chunks, stepKeys: rangeStepKeys, onCold });
      this.#current = reading;
      while (reading.step()) yield;
      this.#add(reading, revision);
    }
  }

  #add(reading: RangeReading, revision: number): void {
    const { body, more, count } = reading;
    let kvFields = body.parts();
    this.#partsSize += body.size;
    this.#current = undefined;
    // A whole chunk for each of many small results would waste the response memory.
    if (body.size < responseChunkBytes / 2) {
      kvFields = [Buffer.concat(kvFields)];
      this.#copiedBytes += body.size;
      this.#context.answers.take(body.size);
      reading.release();
    } else {
      this.#kept.push(reading);
      this.#keptBytes += reading.heldBytes;
    }
    for (const part of rangeResponseParts({ revision, kvFields, more, count })) this.#parts.push(part);
  }
}
