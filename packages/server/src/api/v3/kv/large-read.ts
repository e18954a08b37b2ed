// Runs a large range or txn in time slices, within the response memory, so that the event loop keeps running.
import { countRefusal, type EtcdError, errors, refusedBy } from '@quorate/base';
import { MvccError } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import { answerTooLarge } from '../../../state/apply/range.ts';
import type { Caller } from '../../dispatch/caller.ts';
import { failWith } from '../../dispatch/status.ts';
import type { V3Context } from '../context.ts';
import { responseMemoryGraceMs, responseMemoryTimeoutMs } from '../limits.ts';
import { refusalOf } from '../mvcc-errors.ts';
import { responseBufferFull } from '../response-memory/response-memory.ts';
import type { SlicedTask } from '../sliced-work.ts';

/** One attempt at a response, all of it from one revision. */
export interface ReadAttempt {
  readonly heldBytes: number;
  /** The size of the response so far. */
  readonly size: number;
  /** @returns false when the response is complete @throws EtcdError, MvccError */
  step(): boolean;
  /** The response, valid until `release`. */
  parts(): Uint8Array[];
  release(): void;
}

export interface LargeReadPlan {
  /** Checks the permission before each attempt, which reads a newer revision, by which the caller may have lost it. */
  denial(): EtcdError | undefined;
  /** @throws EtcdError, MvccError */
  begin(): ReadAttempt;
  /** Whether a new attempt can succeed after a compaction has overtaken this one. */
  readonly mayRestart: boolean;
}

/** Responds to `call`. For a linearizable read, the read index must already be applied. */
export function runLargeRead(context: V3Context, call: UnaryCall, caller: Caller, plan: LargeReadPlan): void {
  context.rangeQueue.enter(new LargeRead(context, call, caller, plan));
}

class LargeRead implements SlicedTask {
  readonly caller: Caller;
  readonly #context: V3Context;
  readonly #call: UnaryCall;
  readonly #plan: LargeReadPlan;
  #attempt: ReadAttempt | undefined;
  /** When the read first lacked memory, and when it first did so at the head of the queue. */
  #fullSinceMs: number | undefined;
  #firstSinceMs: number | undefined;

  constructor(context: V3Context, call: UnaryCall, caller: Caller, plan: LargeReadPlan) {
    this.caller = caller;
    this.#context = context;
    this.#call = call;
    this.#plan = plan;
    // A read that waits for memory is not stepped, so it would not notice the cancellation.
    call.onCancel = () => this.#close();
  }

  step(): boolean {
    if (this.#call.cancelled) {
      this.#close();
      return false;
    }
    const { answers, options, rangeQueue } = this.#context;
    if (answers.isFull && answers.isFullFor(this.#heldBytes)) return this.#waitForMemory();
    const denial = this.#attempt === undefined ? this.#plan.denial() : undefined;
    if (denial !== undefined) return this.#fail(denial);
    let hasMore: boolean;
    try {
      this.#attempt ??= this.#plan.begin();
      hasMore = this.#attempt.step();
    } catch (thrown) {
      return this.#readFailed(thrown);
    }
    const attempt = this.#attempt;
    if (attempt.size > options.maxAnswerBytes) return this.#fail(refusedBy('response-size', answerTooLarge));
    if (hasMore) return true;
    rangeQueue.leave(this);
    this.#call.reply(attempt.parts(), () => attempt.release());
    return false;
  }

  threw(thrown: unknown): void {
    this.#fail(this.#context.internalErrors.ofHandler(this.#call.path, thrown));
  }

  get #heldBytes(): number {
    return this.#attempt?.heldBytes ?? 0;
  }

  #waitForMemory(): false {
    const { answers, rangeQueue, options } = this.#context;
    if (!answers.mayHold(this.#heldBytes)) return this.#fail(refusedBy('response-size', answerTooLarge));
    const nowMs = options.clock.nowMs();
    this.#fullSinceMs ??= nowMs;
    if (rangeQueue.isFirst(this)) {
      this.#firstSinceMs ??= nowMs;
      const isFinal =
        nowMs - this.#fullSinceMs > responseMemoryTimeoutMs &&
        nowMs - this.#firstSinceMs > responseMemoryGraceMs;
      if (isFinal) return this.#fail(refusedBy('response-buffer', responseBufferFull));
    } else {
      this.#abandonAttempt();
    }
    rangeQueue.wait(this);
    return false;
  }

  /**
   * If a compaction overtakes a read of the current revision, the read restarts at the newer revision. Only an MvccError causes a
   * restart: an EtcdError rejects the request itself, so every attempt would fail in the same way.
   */
  #readFailed(thrown: unknown): boolean {
    const error = refusalOf(thrown);
    const mayRestart = this.#plan.mayRestart && thrown instanceof MvccError;
    if (error === answerTooLarge) countRefusal('response-size');
    if (error !== errors.compacted || this.#attempt === undefined || !mayRestart) return this.#fail(error);
    this.#abandonAttempt();
    return true;
  }

  #fail(error: EtcdError): false {
    this.#close();
    failWith(this.#call, error);
    return false;
  }

  #close(): void {
    this.#abandonAttempt();
    this.#context.rangeQueue.leave(this);
  }

  #abandonAttempt(): void {
    this.#attempt?.release();
    this.#attempt = undefined;
  }
}
