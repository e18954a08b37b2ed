/** Errors of v3 requests, classified by whether the request may have taken effect. */

import { errors, GrpcCode } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import { MAX_RECEIVE_BYTES } from '../common/limits.ts';
import { withoutAdvice } from './errors.ts';

/** A stable name for the cause: one for each etcd error, such as `leaseNotFound`, and a few for the transport. */
export type ErrorReason = keyof typeof errors | 'unavailable' | 'canceled' | 'rolledBack' | 'other';

/** The client's own error for a watch whose history the cluster no longer has. */
export const ROLLED_BACK = 'the cluster was restored or replaced since the watch last saw it';

const REASON_BY_MESSAGE = new Map<string, ErrorReason>([
  ...Object.entries(errors).map(([name, { message }]) => [message, name as ErrorReason] as const),
  [ROLLED_BACK, 'rolledBack'],
]);
const REASON_BY_CODE: Readonly<Record<number, ErrorReason>> = {
  [GrpcCode.Unavailable]: 'unavailable',
  [GrpcCode.Canceled]: 'canceled',
  [GrpcCode.DeadlineExceeded]: 'deadlineExceeded',
};

export function errorReason({ code, message }: Pick<GrpcError, 'code' | 'message'>): ErrorReason {
  const text = withoutAdvice(message)
    // A canceled watch carries its error as text, in the format of grpc-go.
    .replace(/^rpc error: code = \w+ desc = /, '')
    // The maintenance service of etcd 3.4 returns the auth store's internal errors.
    .replace(/^auth: revision in header is old$/, errors.authOldRevision.message)
    .replace(/^auth: /, 'etcdserver: ');
  return REASON_BY_MESSAGE.get(text) ?? REASON_BY_CODE[code] ?? 'other';
}

/** A failed request. `code` and `message` are the gRPC status. */
export abstract class RequestError extends GrpcError {
  abstract readonly outcome: 'not-applied' | 'unknown';
  readonly reason: ErrorReason;

  constructor(status: GrpcError) {
    super(status.code, status.message, status.metadata);
    this.reason = errorReason(status);
  }
}

/** The request changed nothing and never will. It is safe to send again. */
export class NotAppliedError extends RequestError {
  override readonly name: string = 'NotAppliedError';
  readonly outcome = 'not-applied';
}

/** The write may have been applied, or may still be applied later. */
export class OutcomeUnknownError extends RequestError {
  override readonly name: string = 'OutcomeUnknownError';
  readonly outcome = 'unknown';
}

const REJECTION_CODES: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.NotFound,
  GrpcCode.AlreadyExists,
  GrpcCode.PermissionDenied,
  GrpcCode.FailedPrecondition,
  GrpcCode.OutOfRange,
  GrpcCode.Unimplemented,
  GrpcCode.Unauthenticated,
]);
/** `noSpace` is absent on purpose: Go etcd can apply the write that crosses the quota and still report the error. */
const REJECTION_REASONS: ReadonlySet<ErrorReason> = new Set([
  'noLeader',
  'tooManyRequests',
  'prefixQuotaExceeded',
  'unhealthy',
  'memberNotEnoughStarted',
  // etcd 3.4 sends it as UNAVAILABLE.
  'notSupportedForLearner',
]);
const TRANSIENT_REJECTIONS: ReadonlySet<ErrorReason> = new Set([
  'noLeader',
  'tooManyRequests',
  'notSupportedForLearner',
]);

/** Whether a sick member has refused the request unproposed, so that it can be sent to another. */
export function isSentElsewhere({ code, message }: GrpcError): boolean {
  return code === GrpcCode.Unavailable && message === 'there is no connection available';
}

/** Whether the status proves that the server did not apply the request. */
export function isRejection(status: GrpcError): boolean {
  const sizeLimit = /^grpc: received message larger than max \(\d+ vs\. (\d+)\)/.exec(status.message)?.[1];
  // The client's own limit applies to the response, which comes after the write.
  if (sizeLimit !== undefined) return Number(sizeLimit) !== MAX_RECEIVE_BYTES;
  return (
    isSentElsewhere(status) || REJECTION_CODES.has(status.code) || REJECTION_REASONS.has(errorReason(status))
  );
}

/** Set by the client. It is in the metadata because that survives each reclassification of an error. */
const ROTATING = 'quorate-password-rotates';

/** Marks the failure of a login whose password comes from a function, which may return a better one later. */
export function awaitingRotation({ code, message }: Pick<GrpcError, 'code' | 'message'>): GrpcError {
  return new GrpcError(code, message, new Map([[ROTATING, 'true']]));
}

export function isAwaitingRotation(error: unknown): boolean {
  return error instanceof GrpcError && error.metadata?.has(ROTATING) === true;
}

/** Whether a request failed because of an outage, so that it may succeed later. */
export function isTransient(error: unknown): boolean {
  return (
    error instanceof RequestError &&
    (!isRejection(error) ||
      isSentElsewhere(error) ||
      isAwaitingRotation(error) ||
      TRANSIENT_REJECTIONS.has(error.reason))
  );
}

/** Whether a watch ended because the events it needs are gone, so that its owner must read the current state. */
export function isHistoryLost(error: unknown): boolean {
  return hasReason(error, 'compacted') || hasReason(error, 'rolledBack');
}

/** Classifies the failure of an operation that changes nothing. Other kinds of error pass through. */
export function asNotApplied(error: unknown): unknown {
  return error instanceof GrpcError ? new NotAppliedError(error) : error;
}

/** Whether the error is a failed request with this cause. */
export function hasReason(error: unknown, reason: ErrorReason): boolean {
  return error instanceof GrpcError && errorReason(error) === reason;
}
