/** Errors of v3 requests, classified by whether the request may have taken effect. */

import { errors, GrpcCode } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import { MAX_RECEIVE_BYTES } from '../common/limits.ts';
import { canonicalText, classify, type ErrorKind, ROLLED_BACK } from './error-table.ts';
import { hasCode } from './errors.ts';

export { ROLLED_BACK };

/** A stable name for the cause: one for each etcd error, such as `leaseNotFound`, and a few for the transport. */
export type ErrorReason = keyof typeof errors | 'unavailable' | 'canceled' | 'rolledBack' | 'other';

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
  return REASON_BY_MESSAGE.get(canonicalText(message)) ?? REASON_BY_CODE[code] ?? 'other';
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

/** Whether the error is a gRPC status of one of these kinds. */
export function hasKind(error: unknown, ...kinds: readonly ErrorKind[]): boolean {
  return error instanceof GrpcError && kinds.includes(classify(error).kind);
}

/** Whether the cause is known to be transient, so that the same request or watch can succeed later or at another member. */
export function isPassing(error: unknown): boolean {
  return hasKind(error, 'outage', 'overload', 'sentElsewhere', 'learner', 'storeFull');
}

export function isOverload(error: unknown): boolean {
  return hasKind(error, 'overload');
}

/**
 * Whether the member is reachable but has refused: it is overloaded, or it has canceled a watch, which is reported as
 * FAILED_PRECONDITION.
 */
export function isRefusal(error: unknown): boolean {
  return isOverload(error) || hasCode(error, GrpcCode.FailedPrecondition);
}

/** Whether an unhealthy member has refused the request without proposing it, so that it can be sent to another member. */
export function isSentElsewhere(status: GrpcError): boolean {
  return status.code === GrpcCode.Unavailable && classify(status).kind === 'sentElsewhere';
}

/** The facts about a request that show whether a "message larger than max" error refers to it or to its response. */
interface SentRequest {
  readonly bytes: number;
  readonly returnsValues: boolean;
}

/** Whether the status proves that the server did not apply the request. */
export function isRejection(status: GrpcError, request?: SentRequest): boolean {
  const sizes = /^grpc: received message larger than max \((\d+) vs\. (\d+)\)/.exec(status.message);
  if (sizes === null) return isSentElsewhere(status) || classify(status).isRejection;
  const [size, limit] = [Number(sizes[1]), Number(sizes[2])];
  // The limits of the client and of a gRPC proxy apply to the response, which comes after the write.
  if (limit === MAX_RECEIVE_BYTES) return false;
  if (request === undefined) return true;
  // A proxy's namespace makes a request larger than it was sent, so require an exact size only if the response could be the large
  // message.
  return request.returnsValues ? size === request.bytes : request.bytes > limit;
}

/** The metadata key with which `awaitingRotation` marks an error. Metadata is used because it survives the wrapping of an error. */
const ROTATING = 'quorate-password-rotates';

/** Marks the failure of a login whose password comes from a function, which may return a better one later. */
export function awaitingRotation({ code, message }: Pick<GrpcError, 'code' | 'message'>): GrpcError {
  return new GrpcError(code, message, new Map([[ROTATING, 'true']]));
}

export function isAwaitingRotation(error: unknown): boolean {
  return error instanceof GrpcError && error.metadata?.has(ROTATING) === true;
}

/** Whether a failed request is worth repeating: its cause is transient, or the server did not reject it. */
export function isTransient(error: unknown): boolean {
  return (
    error instanceof RequestError && (isPassing(error) || !isRejection(error) || isAwaitingRotation(error))
  );
}

/** Whether a watch ended because the events it needs are gone, so that its owner must read the current state. */
export function isHistoryLost(error: unknown): boolean {
  return hasKind(error, 'historyLost');
}

/** Classifies the failure of an operation that changes nothing. Other kinds of error pass through. */
export function asNotApplied(error: unknown): unknown {
  return error instanceof GrpcError ? new NotAppliedError(error) : error;
}

/** Whether the error is a failed request with this cause. */
export function hasReason(error: unknown, reason: ErrorReason): boolean {
  return error instanceof GrpcError && errorReason(error) === reason;
}
