// Refuses a call or a stream that has no decoded request, and therefore no `PendingCall`.
import type { EtcdError } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import type { CallContext } from '@quorate/wire';
import type { MemberApi } from '../../contracts/member-api.ts';
import { anonymousCaller } from './caller.ts';
import type { Method } from './method.ts';
import { outcomeOf, type Policy } from './policy.ts';
import { undecodable } from './status.ts';

/** The error for a request whose decoding or validation threw. */
export function unreadable(
  member: Pick<MemberApi, 'internalErrors'>,
  call: CallContext,
  thrown: unknown,
  place: 'unary' | 'stream',
): EtcdError {
  return thrown instanceof DecodeError
    ? undecodable(thrown, place)
    : member.internalErrors.ofRequest(call.path, thrown);
}

/** Reports a refusal to the observers, and responds once they have recorded it. */
export function reportRefusal<Request>(
  policy: Policy,
  method: Method<Request>,
  call: CallContext,
  error: EtcdError,
  respond: (error: EtcdError) => void,
): void {
  const caller = anonymousCaller(call.peer);
  const complete = policy.observe(method, call, caller, undefined);
  if (complete !== undefined) void policy.identify(call, caller);
  const recorded = complete?.(outcomeOf(error));
  if (recorded instanceof Promise) void recorded.then(() => call.cancelled || respond(error));
  else respond(error);
}
