// KV.Put, DeleteRange, Txn and Compact. A request is decoded once, validated, and proposed with its original bytes. The
// response is assembled from encoded parts.

import { refusedBy } from '@quorate/base';
import { varintSize, writeVarint } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type {
  CompactionResult,
  DeleteRangeResult,
  PutResult,
  TxnResult,
} from '../../../contracts/member-api.ts';
import { answerTooLarge } from '../../../state/apply/range.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { failWith, failWithThrown } from '../../dispatch/status.ts';
import { isReadOnlyTxn, writesBesideMissingRevision } from '../../dispatch/validation/request-shape.ts';
import type { V3Context } from '../context.ts';
import { bytesTag, fieldPrefix, varintTag } from '../encoding/protobuf-bytes.ts';
import { CallSink } from '../result-sinks.ts';
import { respondToTxn, serveReadTxn } from './read-txn.ts';

const prevKvField = bytesTag(2);
const deletedField = varintTag(2);
const prevKvsField = bytesTag(3);

/** Registers the writing methods of the KV service. */
export function registerKvWrites(
  dispatcher: Dispatcher,
  context: V3Context<'kv' | 'propose' | 'readTxn' | 'checkTxn'>,
): void {
  const { member, headers, answers } = context;

  const respondToPut = (call: UnaryCall, result: PutResult): void => {
    const header = headers.field(result.revision);
    const { prevKv } = result;
    if (prevKv === undefined) call.reply(header);
    else answers.reply(call, [header, fieldPrefix(prevKvField, prevKv.length), prevKv]);
  };
  dispatcher.unary(methods.KV.Put, (call, request, caller, bytes) => {
    context.queues.writes.propose(
      caller,
      { kind: 'put', request, raw: bytes, requester: caller.identity },
      new CallSink(context, call, respondToPut),
    );
  });

  const respondToDelete = (call: UnaryCall, result: DeleteRangeResult): void => {
    const { revision, deleted, prevKvFields } = result;
    const prevKvs = prevKvFields === undefined ? result.prevKvs : [];
    if (prevKvs === undefined) failWith(call, refusedBy('response-size', answerTooLarge));
    else
      answers.reply(
        call,
        deleteRangeParts(headers.field(revision), deleted, prevKvs).concat(prevKvFields ?? []),
      );
  };
  dispatcher.unary(methods.KV.DeleteRange, (call, request, caller, bytes) => {
    context.queues.writes.propose(
      caller,
      { kind: 'deleteRange', request, raw: bytes, requester: caller.identity },
      new CallSink(context, call, respondToDelete),
    );
  });

  const respondToWriteTxn = (call: UnaryCall, result: TxnResult): void => respondToTxn(context, call, result);
  dispatcher.unary(methods.KV.Txn, (call, request, caller, bytes) => {
    if (isReadOnlyTxn(request)) return serveReadTxn(context, call, request, caller);
    try {
      // Refuse a txn that reads a missing revision before it is proposed. Up to etcd 3.6, Go members without a waiting client
      // skip the revision checks in apply, and would perform the writes that all other members refuse.
      if (writesBesideMissingRevision(request, member.kv)) member.checkTxn(request);
    } catch (thrown) {
      return failWithThrown(call, thrown);
    }
    context.queues.writes.propose(
      caller,
      { kind: 'txn', request, raw: bytes, requester: caller.identity },
      new CallSink(context, call, respondToWriteTxn),
    );
  });

  const respondToCompaction = (call: UnaryCall, result: CompactionResult): void => {
    call.reply(headers.field(result.revision));
  };
  dispatcher.unary(methods.KV.Compact, (call, request, caller, bytes) => {
    member.propose(
      { kind: 'compaction', request, raw: bytes, requester: caller.identity },
      new CallSink(context, call, respondToCompaction),
    );
  });
}

/** The parts of a DeleteRangeResponse. */
function deleteRangeParts(header: Uint8Array, deleted: number, prevKvs: readonly Uint8Array[]): Uint8Array[] {
  const parts = [header];
  if (deleted > 0) {
    const count = Buffer.allocUnsafe(1 + varintSize(deleted));
    count[0] = deletedField;
    writeVarint(count, 1, deleted);
    parts.push(count);
  }
  for (const kv of prevKvs) parts.push(fieldPrefix(prevKvsField, kv.length), kv);
  return parts;
}
