// KV.Range has three paths: a single key straight from the store, a small range in one step, and a large range in time
// slices. A linearizable read first waits for a read index, shared by all reads of its turn.

import type { RangeRequest } from '@quorate/proto';
import type { Prefetcher } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import type { RangeOutcome } from '../../../contracts/member-api.ts';
import { answerTooLarge } from '../../../state/apply/range.ts';
import { RangeBody } from '../../../state/apply/ranges/range-body.ts';
import { spanOfRange } from '../../../state/apply/read-spans.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { failWithThrown } from '../../dispatch/status.ts';
import type { V3Context } from '../context.ts';
import { rangeAtOnceBytes, responseChunkBytes } from '../limits.ts';
import { attemptRead, runColdRead } from './cold-read.ts';
import { serveLargeRange } from './large-range.ts';
import { isPlainGet, mayBeLarge } from './range-plan.ts';
import { rangeBodySize, rangeResponse, rangeTail } from './range-response.ts';

const nothing: readonly Uint8Array[] = [];

/** Registers KV.Range. */
export function registerKvRange(
  dispatcher: Dispatcher,
  context: V3Context<'kv' | 'range' | 'revision'>,
): void {
  const { member, headers } = context;
  const { kv } = member;
  const one: Uint8Array[] = [new Uint8Array(0)];

  const respondCold = (call: UnaryCall, request: RangeRequest, caller: Caller): void =>
    runColdRead(context, call, caller, {
      // Name the revision explicitly: while a large txn is applied in time slices, even the current revision is read from the
      // backend.
      spans: [{ ...spanOfRange(request), revision: request.revision > 0 ? request.revision : kv.revision }],
      denial: () => context.auth.checkRead(caller.identity, request.key, request.rangeEnd),
      respond: () => respond(call, request, caller, undefined),
    });

  const respond = (
    call: UnaryCall,
    request: RangeRequest,
    caller: Caller,
    prefetcher: Prefetcher | undefined,
  ): void => {
    if (isPlainGet(request)) {
      let found: Uint8Array | undefined | null;
      try {
        found = attemptRead(prefetcher, () => kv.get(request.key));
      } catch (thrown) {
        failWithThrown(call, thrown);
        return;
      }
      const header = headers.field(kv.revision);
      if (found === null) {
        respondCold(call, request, caller);
      } else if (found === undefined) {
        call.reply(header);
      } else {
        one[0] = found;
        call.reply(rangeResponse(header, one, false, 1));
      }
      return;
    }
    if (mayBeLarge(request, kv)) {
      serveLargeRange(context, call, request, caller);
      return;
    }
    let outcome: RangeOutcome | null;
    try {
      outcome = attemptRead(prefetcher, () => member.range(request, rangeAtOnceBytes));
    } catch (thrown) {
      if (thrown === answerTooLarge) serveLargeRange(context, call, request, caller);
      else failWithThrown(call, thrown);
      return;
    }
    if (outcome === null) {
      respondCold(call, request, caller);
      return;
    }
    const kvs = request.countOnly ? nothing : outcome.kvs;
    const header = headers.field(outcome.revision);
    if (rangeBodySize(kvs) < responseChunkBytes / 2 || context.answers.isFull) {
      call.reply(rangeResponse(header, kvs, outcome.more, outcome.count));
      return;
    }
    // Pooled memory: a new buffer of this size for each response would keep the garbage collector busy.
    const body = new RangeBody(context.chunks);
    for (const record of kvs) body.append(record);
    call.reply([header, ...body.parts(), rangeTail(outcome.more, outcome.count)], () => body.release());
  };

  dispatcher.unary(methods.KV.Range, (call, request, caller) =>
    respond(call, request, caller, kv.prefetcher),
  );
}
