// A large range, read at one pinned revision in time slices.
import type { RangeRequest } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import { RangeReading } from '../../../state/apply/ranges/range-reading.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { V3Context } from '../context.ts';
import { rangeStepKeys } from '../limits.ts';
import { type ReadAttempt, runLargeRead } from './large-read.ts';
import { rangeTail } from './range-response.ts';

export function serveLargeRange(
  context: V3Context<'kv' | 'revision'>,
  call: UnaryCall,
  request: RangeRequest,
  caller: Caller,
): void {
  const { member, headers, chunks } = context;
  const begin = (): ReadAttempt => {
    // The store's revision when the scan is opened: a client may watch from the next one without a gap.
    const revision = member.revision();
    const reading = new RangeReading(request, {
      store: member.kv,
      chunks,
      stepKeys: rangeStepKeys,
      onCold: context.slices.onCold,
    });
    return {
      get heldBytes() {
        return reading.heldBytes;
      },
      get size() {
        return reading.body.size;
      },
      step: () => reading.step(),
      parts: () => [headers.field(revision), ...reading.body.parts(), rangeTail(reading.more, reading.count)],
      release: () => reading.release(),
    };
  };
  runLargeRead(context, call, caller, {
    denial: () => context.auth.checkRead(caller.identity, request.key, request.rangeEnd),
    begin,
    mayRestart: request.revision <= 0,
  });
}
