// A txn that holds only ranges. A small one is read in one step. A large one is read in time slices, with its comparisons and all
// its ranges at the revision at which it began, while writes go on.

import { refusedBy, type Steps } from '@quorate/base';
import type { TxnRequest } from '@quorate/proto';
import type { MvccStore, Prefetcher } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import type { TxnResult } from '../../../contracts/member-api.ts';
import { compareInSteps } from '../../../state/apply/compares.ts';
import { answerTooLarge } from '../../../state/apply/range.ts';
import { RangeReading } from '../../../state/apply/ranges/range-reading.ts';
import { txnWorkExceeds } from '../../../state/apply/ranges/range-work.ts';
import { spansOfTxn } from '../../../state/apply/read-spans.ts';
import { checkRevisionOf } from '../../../state/apply/txn.ts';
import { forecast } from '../../../state/apply/txn-forecast.ts';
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
    const outcome = txnWorkExceeds(request, kv, rangeAtOnceKeys)
      ? 'large'
      : readAtOnce(context, call, request, prefetcher);
    if (outcome === 'cold') {
      const spans = spansOfTxn(request, { wantResult: true, isPreviousWatched: false }, forecast(kv));
      runColdRead(context, call, caller, { spans, denial, respond: serve });
    } else if (outcome === 'large') {
      runLargeRead(context, call, caller, {
        denial,
        begin: () => new TxnAttempt(context, request),
        // A restart is always safe: if a range names a revision that has been compacted by then, the next attempt fails when it
        // checks it.
        mayRestart: true,
      });
    }
  };
  serve(kv.prefetcher);
}

/**
 * Reads the txn in one step and responds. It does not respond if the response would be large, or if records must first be fetched
 * from disk ('cold').
 */
function readAtOnce(
  context: ReadTxnContext,
  call: UnaryCall,
  request: TxnRequest,
  prefetcher?: Prefetcher,
): 'done' | 'large' | 'cold' {
  let result: TxnResult | null;
  try {
    result = attemptRead(prefetcher, () => context.member.readTxn(request, rangeAtOnceBytes));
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

  *#run(request: TxnRequest): Steps {
    const store = this.#context.member.kv;
    const named = [...request.success, ...request.failure].map(
      ({ requestRange }) => requestRange?.revision ?? 0,
    );
    const readable = named.filter((revision) => revision > 0 && revision >= store.compactRevision);
    const pin = store.pin(readable.reduce((a, b) => Math.min(a, b), store.revision));
    try {
      yield* this.#read(request, pin);
    } finally {
      pin.close();
    }
  }

  *#read({ compare, success, failure }: TxnRequest, store: Pick<MvccStore, 'openScan'>): Steps {
    const { member, headers, chunks } = this.#context;
    const { onCold } = this.#context.slices;
    const { revision, compactRevision, counters } = member.kv;
    let succeeded = true;
    for (const one of compare)
      succeeded &&= yield* compareInSteps(store, one, rangeStepKeys, revision, onCold);
    const ranges = (succeeded ? success : failure).flatMap(({ requestRange }) => requestRange ?? []);
    for (const range of ranges) checkRevisionOf(range, { revision, compactRevision });
    if (compare.length + ranges.length > 1) counters.txns++;
    this.#parts.push(Uint8Array.from(headers.field(revision)));
    if (succeeded) this.#parts.push(succeededTrue);
    for (const range of ranges) {
      const pinned = range.revision > 0 ? range : { ...range, revision };
      const reading = new RangeReading(pinned, { store, chunks, stepKeys: rangeStepKeys, onCold });
      this.#current = reading;
      do yield;
      while (reading.step());
      this.#add(reading, revision);
    }
  }

  #add(reading: RangeReading, revision: number): void {
    const { body, more, count } = reading;
    let kvFields = body.parts();
    this.#partsSize += body.size;
    this.#current = undefined;
    // Copy a small result out of its chunk, because a whole chunk for each of many small results would waste the response memory.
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
