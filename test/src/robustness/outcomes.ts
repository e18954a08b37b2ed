// Classifies the outcome of a request by its error.
import { errors } from '@quorate/base';
import { V2ClusterError, V2DeadlineError, V2Error, V2UncertainError } from '@quorate/client';
import { GrpcError } from '@quorate/wire';

/** Errors that prove that the request was not applied and never will be, from Quorate or from Go etcd. */
const REFUSALS: ReadonlySet<string> = new Set([
  errors.tooManyRequests.message,
  errors.requestTooLarge.message,
  errors.leaseNotFound.message,
  errors.compacted.message,
  errors.futureRevision.message,
  errors.noSpace.message,
]);

export function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause instanceof Error ? `: ${error.cause.message}` : '';
  return `${error.name} ${error.message.replace(/\s+/g, ' ')}${cause}`;
}

/** @throws the error itself if it is not a request's error */
export function outcomeOf(error: unknown): 'refused' | 'unknown' {
  // A member survives a bug in the handling of a request, but the run must not.
  if (describe(error).includes('etcdserver: internal error')) throw error;
  if (error instanceof GrpcError) {
    // The client's own error texts for a request that was never sent.
    const wasNotSent =
      error.message.startsWith('no connection') || error.message.startsWith('connection error');
    if (error.message.startsWith(errors.prefixQuotaExceeded.message)) return 'refused';
    return REFUSALS.has(error.message) || wasNotSent ? 'refused' : 'unknown';
  }
  if (error instanceof V2ClusterError)
    return error.reasons.every((reason) => reason.includes('connection refused')) ? 'refused' : 'unknown';
  if (error instanceof V2UncertainError) return 'unknown';
  if (error instanceof V2DeadlineError || error instanceof V2Error) return 'unknown';
  throw error;
}
