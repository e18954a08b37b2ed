// Apply rejects a write if any user or role changed after it was authorized. Nothing was written in that case, so the
// write is authorized and proposed again, and a client does not fail because another user's permissions changed.
import { type EtcdError, errors } from '@quorate/base';
import type { AccessControl, Denial, Identity } from '../../auth/access-control.ts';
import type { Sickness } from '../../contracts/fitness.ts';
import type { ApplyResult, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { V3Context } from './context.ts';

export type UserWrite = Extract<
  RaftOp,
  { kind: 'put' | 'deleteRange' | 'txn' | 'leaseGrant' | 'leaseRevoke' }
> & {
  readonly requester: Identity | undefined;
};

/** After this many, the client gets "revision of auth store is old". */
const MAX_RETRIES = 8;

/** Proposes a write that has been authorized, in its caller's turn. */
export function proposeWrite(
  context: V3Context<'propose'>,
  caller: Caller,
  op: UserWrite,
  sink: ResultSink,
): void {
  context.queues.writes.propose(
    caller,
    op,
    op.requester === undefined ? sink : new RetryingSink(context, op, sink),
  );
}

export function authorizeWrite(auth: AccessControl, op: UserWrite): Denial {
  switch (op.kind) {
    case 'put':
      return auth.checkPut(op.requester, op.request);
    case 'deleteRange':
      return auth.checkDeleteRange(op.requester, op.request);
    case 'txn':
      return auth.checkTxn(op.requester, op.request);
    case 'leaseGrant':
      return auth.checkUser(op.requester);
    case 'leaseRevoke':
      return auth.checkLease(op.requester, op.request.ID, 'write');
  }
}

class RetryingSink implements ResultSink {
  readonly #context: V3Context<'propose'>;
  readonly #op: UserWrite;
  readonly #sink: ResultSink;
  #retries = 0;

  constructor(context: V3Context<'propose'>, op: UserWrite, sink: ResultSink) {
    this.#context = context;
    this.#op = op;
    this.#sink = sink;
  }

  get cancelled(): boolean {
    return this.#sink.cancelled;
  }

  proposed(): void {
    this.#sink.proposed?.();
  }

  shed(sickness: Sickness): boolean {
    return this.#sink.shed?.(sickness) === true;
  }

  done(result: ApplyResult): void {
    this.#sink.done(result);
  }

  failed(error: EtcdError): void {
    const { auth, member } = this.#context;
    const op = this.#op;
    const mayRetry = error === errors.authOldRevision && this.#retries++ < MAX_RETRIES;
    const failure = mayRetry ? authorizeWrite(auth, op) : error;
    if (failure === undefined) member.propose({ ...op, requester: auth.current(op.requester) }, this);
    else this.#sink.failed(failure);
  }
}
