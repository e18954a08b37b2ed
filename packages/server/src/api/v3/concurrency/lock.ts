// The Lock service. The oldest key under a lock's name holds it, and each key is attached to its owner's lease.
import { LockResponse } from '@quorate/proto';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import type { SessionContext } from './session.ts';
import { runSession } from './session-call.ts';
import { takeTurn } from './wait-queue.ts';

const noValue = new Uint8Array(0);

/** Registers the Lock service. */
export function registerLock(dispatcher: Dispatcher, context: SessionContext): void {
  dispatcher.unary(methods.Lock.Lock, (call, request, caller) => {
    return runSession(context, call, caller, async (session) => {
      const { key, revision } = await takeTurn(session, call, request, noValue);
      return [context.headers.field(revision), LockResponse.encode(LockResponse.create({ key }))];
    });
  });

  dispatcher.unary(methods.Lock.Unlock, (call, request, caller) => {
    return runSession(context, call, caller, async (session) => {
      return [context.headers.field(await session.delete(request.key))];
    });
  });
}
