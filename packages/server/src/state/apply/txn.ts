// Runs txns. First, the branches are chosen, including nested ones, from the state before the txn. Then everything that can fail
// is checked, so that a txn either fails with no effect or runs to completion.

import { assert, emptyBytes, errors, type Steps } from '@quorate/base';
import {
  KeyValue,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '@quorate/proto';
import {
  MvccError,
  MvccErrorKind,
  type MvccStore,
  type OnCold,
  type RangeQuery,
  type RangeResult,
  type SlicedWriteTxn,
  type WriteTxn,
} from '@quorate/storage';
import type { TxnResult } from '../../contracts/member-api.ts';
import { coversKey } from './key-range.ts';
import type { LargeDeletes } from './large-deletes.ts';
import { MAX_ANSWER_BYTES } from './limits.ts';
import { spansOfOps } from './read-spans.ts';
import { BranchPath, decideBranches, decideBranchesInSteps, opsTaken } from './txn-branches.ts';
import { readRangeInSteps } from './txn-range-steps.ts';
import { EMPTY_OP_RESULT, encodeResponses, encodeResponsesInSteps, type OpResult } from './txn-response.ts';

/** Tells whether the lease of a put exists. */
export interface LeaseLookup {
  has(id: bigint): boolean;
}

/** Walks the operations of the branches taken, in the order in which they will run, and refuses what would fail. */
class TxnChecker {
  readonly #store: MvccStore;
  readonly #leases: LeaseLookup;
  /** The txn's writes so far, in order. Only puts with `ignoreValue` or `ignoreLease` need them. */
  readonly #writes: RequestOp[] = [];

  constructor(store: MvccStore, leases: LeaseLookup) {
    this.#store = store;
    this.#leases = leases;
  }

  /** Throws the error of the first operation that would fail, as etcd 3.7 does. */
  check(txn: TxnRequest, path: BranchPath): void {
    const ops = path.next() ? txn.success : txn.failure;
    for (let at = 0; at < ops.length; at++) {
      const op = ops[at] as RequestOp;
      if (op.requestTxn !== undefined) this.check(op.requestTxn, path);
      else if (op.requestRange !== undefined) checkRevisionOf(op.requestRange, this.#store);
      else this.#checkWrite(op);
    }
  }

  #checkWrite(op: RequestOp): void {
    const put = op.requestPut;
    if (put !== undefined) {
      if (put.lease !== 0n && !this.#leases.has(put.lease)) throw errors.leaseNotFound;
      if ((put.ignoreValue || put.ignoreLease) && !this.#willExist(put.key)) throw errors.keyNotFound;
    }
    if (put !== undefined || op.requestDeleteRange !== undefined) this.#writes.push(op);
  }

  // etcd checks only the state before the txn and panics when an earlier operation of it has deleted the key.
  #willExist(key: Uint8Array): boolean {
    if (!this.#store.has(key)) return false;
    for (let at = this.#writes.length - 1; at >= 0; at--) {
      const op = this.#writes[at] as RequestOp;
      if (op.requestPut !== undefined && Buffer.compare(op.requestPut.key, key) === 0) return true;
      const deletion = op.requestDeleteRange;
      if (deletion !== undefined && coversKey(deletion.key, deletion.rangeEnd, key)) return false;
    }
    return true;
  }
}

/** For a range inside a txn. @throws EtcdError futureRevision, compacted */
export function checkRevisionOf(
  range: RangeRequest,
  store: Pick<MvccStore, 'revision' | 'compactRevision'>,
): void {
  if (range.revision === 0) return;
  if (range.revision > store.revision) throw errors.futureRevision;
  if (range.revision < store.compactRevision) throw errors.compacted;
}

// If a txn reads more than one range, etcd's txn counter goes up by one for those reads, separately from the txn's writes.
function countReads(store: MvccStore, rangesBefore: number): void {
  if (store.counters.ranges - rangesBefore > 1) store.counters.txns++;
}

/** The source of a txn's reads: the store for a read-only txn, and the write txn otherwise. */
interface TxnReader {
  range(query: RangeQuery, maxBytes: number): RangeResult;
}

/** Collects a txn's response while a client waits for it and it is within the size limit. */
class TxnAnswer {
  readonly #maxBytes: number;
  /** The bytes of key-values that still fit. Negative if the response is too large or not wanted. */
  #room: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
    this.#room = maxBytes;
  }

  get isWanted(): boolean {
    return this.#room >= 0;
  }

  get room(): number {
    return this.#room;
  }

  /** Charges key-values to the limit. Undefined means that they have exceeded it. */
  takes(kvs: readonly Uint8Array[] | undefined): kvs is readonly Uint8Array[] {
    if (kvs === undefined) this.#room = -1;
    else for (let at = 0; at < kvs.length; at++) this.#room -= (kvs[at] as Uint8Array).length;
    return this.isWanted;
  }

  range(reader: TxnReader, request: RangeRequest, revision: number): OpResult {
    if (!this.isWanted) return EMPTY_OP_RESULT;
    try {
      const { kvs, more, count } = reader.range(request, this.#room);
      this.takes(kvs);
      return { kind: 'range', revision, kvs, more, count };
    } catch (error) {
      if (!(error instanceof MvccError) || error.kind !== MvccErrorKind.tooLarge) throw error;
      this.#room = -1;
      return EMPTY_OP_RESULT;
    }
  }

  encode(results: readonly OpResult[]): Uint8Array | undefined {
    return this.isWanted ? encodeResponses(results, this.#maxBytes) : undefined;
  }
}

/**
 * Runs a txn that only reads against the current state.
 * @throws EtcdError futureRevision, compacted
 */
export function runReadTxn(
  store: MvccStore,
  leases: LeaseLookup,
  txn: TxnRequest,
  maxAnswerBytes = MAX_ANSWER_BYTES,
): TxnResult {
  const rangesBefore = store.counters.ranges;
  const path = new BranchPath();
  decideBranches(store, txn, path);
  new TxnChecker(store, leases).check(txn, path);
  path.rewind();
  const succeeded = path.next();
  const { revision } = store;
  const answer = new TxnAnswer(maxAnswerBytes);
  const results = (succeeded ? txn.success : txn.failure).map((op) =>
    op.requestRange === undefined ? EMPTY_OP_RESULT : answer.range(store, op.requestRange, revision),
  );
  countReads(store, rangesBefore);
  return { kind: 'txn', revision, succeeded, responses: answer.encode(results) };
}

/**
 * Checks a txn that writes against the current state, without running it.
 * @throws EtcdError keyNotFound, leaseNotFound, futureRevision, compacted, if the txn would fail now
 */
export function checkWriteTxn(store: MvccStore, leases: LeaseLookup, txn: TxnRequest): void {
  const path = new BranchPath();
  decideBranches(store, txn, path);
  new TxnChecker(store, leases).check(txn, path);
}

/**
 * Runs a committed txn. If `wantResult` is false, its ranges are checked but not read, and the result is undefined.
 *
 * @throws EtcdError keyNotFound, leaseNotFound, futureRevision, compacted; the txn then has no effect
 */
export function runWriteTxn(
  store: MvccStore,
  leases: LeaseLookup,
  txn: TxnRequest,
  wantResult: boolean,
  maxAnswerBytes = MAX_ANSWER_BYTES,
): TxnResult | undefined {
  const before = store.revision;
  const path = planWriteTxn(store, leases, txn);
  const write = store.beginWrite();
  const answer = new TxnAnswer(wantResult ? maxAnswerBytes : -1);
  const runner = new TxnRunner(write, answer);
  const { succeeded, responses } = runner.run(txn, path);
  const revision = endTxn(write, before);
  if (!wantResult) return undefined;
  return { kind: 'txn', revision, succeeded, responses: answer.encode(responses) };
}

/**
 * Like runWriteTxn, for a txn that covers many keys. Its errors are thrown by a step, before anything is changed. With `onCold`,
 * it prefetches the records that it will read, once its branches are known.
 */
export function* runLargeTxn(
  store: MvccStore,
  leases: LeaseLookup,
  txn: TxnRequest,
  deletes: LargeDeletes,
  maxAnswerBytes: number,
  onCold?: OnCold,
): Steps<TxnResult> {
  const before = store.revision;
  const path = new BranchPath();
  yield* decideBranchesInSteps(store, txn, path, deletes.stepKeys, onCold);
  // Count by the compares instead of with `countReads`, which would include other requests' reads between the steps.
  if (txn.compare.length > 1) store.counters.txns++;
  new TxnChecker(store, leases).check(txn, path);
  path.rewind();
  const answer = new TxnAnswer(maxAnswerBytes);
  const { prefetcher } = store;
  if (onCold !== undefined && prefetcher !== undefined) {
    const readers = { wantResult: answer.isWanted, isPreviousWatched: prefetcher.isPreviousWatched };
    yield* prefetcher.steps(spansOfOps(opsTaken(txn, path), readers), onCold);
    path.rewind();
  }
  assert(store.revision === before, 'a txn runs on the revision that its compares read');
  const write = deletes.beginWrite();
  const { succeeded, responses } = yield* new TxnRunner(write, answer).runInSteps(txn, path, deletes);
  const encoded = answer.isWanted ? yield* encodeResponsesInSteps(responses, maxAnswerBytes) : undefined;
  yield;
  return { kind: 'txn', revision: endTxn(write, before), succeeded, responses: encoded };
}

/** `before` is the store's revision before the txn. @returns the revision after it */
function endTxn(write: WriteTxn, before: number): number {
  const expected = write.dirty ? before + 1 : before;
  const revision = write.end();
  assert(revision === expected, 'a txn creates one revision, or none if it changes no key');
  return revision;
}

/** Decides the branches and checks that they cannot fail. */
function planWriteTxn(store: MvccStore, leases: LeaseLookup, txn: TxnRequest): BranchPath {
  const rangesBefore = store.counters.ranges;
  const path = new BranchPath();
  decideBranches(store, txn, path);
  countReads(store, rangesBefore);
  new TxnChecker(store, leases).check(txn, path);
  path.rewind();
  return path;
}

class TxnRunner<Write extends WriteTxn> {
  readonly #write: Write;
  readonly #answer: TxnAnswer;

  constructor(write: Write, answer: TxnAnswer) {
    this.#write = write;
    this.#answer = answer;
  }

  run(txn: TxnRequest, path: BranchPath): { succeeded: boolean; responses: OpResult[] } {
    const succeeded = path.next();
    const ops = succeeded ? txn.success : txn.failure;
    const responses: OpResult[] = [];
    for (let at = 0; at < ops.length; at++) responses.push(this.#runOp(ops[at] as RequestOp, path));
    return { succeeded, responses };
  }

  *runInSteps(
    this: TxnRunner<SlicedWriteTxn>,
    txn: TxnRequest,
    path: BranchPath,
    deletes: LargeDeletes,
  ): Steps<{ succeeded: boolean; responses: OpResult[] }> {
    const succeeded = path.next();
    const responses: OpResult[] = [];
    for (const op of succeeded ? txn.success : txn.failure) {
      if (op.requestDeleteRange !== undefined) {
        const { deleted, prevKvFields } = yield* deletes.deleteWithin(
          this.#write,
          op.requestDeleteRange,
          this.#answer.room,
        );
        const fits = this.#answer.takes(prevKvFields);
        responses.push(
          fits
            ? { kind: 'delete', revision: this.#revision(), deleted, prevKvs: [], prevKvFields }
            : EMPTY_OP_RESULT,
        );
      } else if (
        op.requestRange !== undefined &&
        op.requestRange.rangeEnd.length > 0 &&
        this.#answer.isWanted
      ) {
        const { kvFields, count, more } = yield* readRangeInSteps(
          this.#write,
          op.requestRange,
          deletes.stepKeys,
          this.#answer.room,
        );
        const fits = this.#answer.takes(kvFields);
        responses.push(
          fits
            ? { kind: 'range', revision: this.#revision(), kvs: [], kvFields, count, more }
            : EMPTY_OP_RESULT,
        );
      } else if (op.requestTxn !== undefined) {
        responses.push({ kind: 'txn', ...(yield* this.runInSteps(op.requestTxn, path, deletes)) });
      } else responses.push(this.#runOp(op, path));
    }
    return { succeeded, responses };
  }

  #runOp(op: RequestOp, path: BranchPath): OpResult {
    const write = this.#write;
    const answer = this.#answer;
    if (op.requestRange !== undefined) return answer.range(write, op.requestRange, this.#revision());
    if (op.requestPut !== undefined) {
      const prevKv = putInto(write, op.requestPut);
      if (prevKv !== undefined && !answer.takes([prevKv])) return EMPTY_OP_RESULT;
      return { kind: 'put', revision: write.writeRevision, prevKv };
    }
    const deletion = op.requestDeleteRange;
    if (deletion !== undefined) {
      const { key, rangeEnd } = deletion;
      const wantPrev = deletion.prevKv && answer.isWanted;
      const { deleted, prevKvs } = write.deleteRange(key, rangeEnd, wantPrev, answer.room);
      if (!answer.takes(prevKvs)) return EMPTY_OP_RESULT;
      return { kind: 'delete', revision: this.#revision(), deleted, prevKvs };
    }
    if (op.requestTxn !== undefined) {
      const { succeeded, responses } = this.run(op.requestTxn, path);
      return { kind: 'txn', succeeded, responses };
    }
    return EMPTY_OP_RESULT;
  }

  // Until the first write of the txn the revision is still the old one.
  #revision(): number {
    return this.#write.dirty ? this.#write.writeRevision : this.#write.writeRevision - 1;
  }
}

/** With `ignoreValue` or `ignoreLease`, the caller has checked that the key exists. @returns the previous KeyValue, if requested */
export function putInto(write: WriteTxn, put: PutRequest): Uint8Array | undefined {
  if (!put.ignoreValue && !put.ignoreLease) return write.put(put.key, put.value, put.lease, put.prevKv);
  const previous = write.get(put.key);
  const kv = previous === undefined ? undefined : KeyValue.decode(previous);
  const value = put.ignoreValue ? (kv?.value ?? emptyBytes) : put.value;
  const lease = put.ignoreLease ? (kv?.lease ?? 0n) : put.lease;
  return write.put(put.key, value, lease, put.prevKv);
}
