// Confines a bug to the request that ran into it: the request fails with INTERNAL, and the member keeps serving.
// Apply and Raft never come here, because a member whose replicated state is in doubt must crash.
import { AssertionError, EtcdError, FatalError, GrpcCode, isError } from '@quorate/base';
import type { Logger } from './logger.ts';

/** The text omits the cause, which may quote data that the caller must not see. */
export const internalError = new EtcdError(
  GrpcCode.Internal,
  "etcdserver: internal error; see the member's log",
);

export class InternalErrors {
  /** `quorate_request_internal_errors_total`. */
  count = 0;
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** For code that only inspects the request: decoding, validation and encoding. Rethrows a FatalError. */
  ofRequest(method: string, thrown: unknown): EtcdError {
    if (thrown instanceof EtcdError) return thrown;
    if (thrown instanceof FatalError) throw thrown;
    this.count++;
    const error = isError(thrown) ? (thrown.stack ?? thrown.message) : String(thrown);
    this.#logger.error('a request failed with an internal error; please report this bug', { method, error });
    return internalError;
  }

  /** For code that also reads shared state. Rethrows a failed assertion too, which means that this state is broken. */
  ofHandler(method: string, thrown: unknown): EtcdError {
    if (thrown instanceof AssertionError) throw thrown;
    return this.ofRequest(method, thrown);
  }
}
