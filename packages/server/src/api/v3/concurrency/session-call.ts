// Runs a Lock or Election method: an async body on a unary call, with the call's cancellation.
import type { UnaryCall } from '@quorate/wire';
import type { Caller } from '../../dispatch/caller.ts';
import { asClientSide } from '../../dispatch/status.ts';
import { refusalOf } from '../mvcc-errors.ts';
import type { SessionContext } from './session.ts';
import { type Cancellation, Session } from './session.ts';

/** The cancellation of a unary call, with one listener at a time. */
class CallCancellation implements Cancellation {
  readonly #call: UnaryCall;

  constructor(call: UnaryCall) {
    this.#call = call;
  }

  get cancelled(): boolean {
    return this.#call.cancelled;
  }

  get onCancelled(): (() => void) | undefined {
    return this.#call.onCancel;
  }

  set onCancelled(listener: (() => void) | undefined) {
    this.#call.onCancel = listener;
    this.#call.isOpenEnded = listener !== undefined;
  }
}

/** Runs `body` and replies with its bytes. An EtcdError fails the call with code Unknown, as etcd's clients expect. */
export function runSession(
  context: SessionContext,
  call: UnaryCall,
  caller: Caller,
  body: (session: Session) => Promise<readonly Uint8Array[]>,
): Promise<void> {
  const session = new Session(context, new CallCancellation(call), caller);
  return body(session).then(
    (parts) => call.reply(parts),
    (thrown: unknown) => {
      const error = asClientSide(refusalOf(thrown));
      call.fail(error.code, error.message);
    },
  );
}
