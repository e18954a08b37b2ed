// Reads ranges for the API, and converts the store's errors to etcd's.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { RangeRequest } from '@quorate/proto';
import { MvccError, MvccErrorKind, type MvccStore } from '@quorate/storage';
import type { RangeOutcome } from '../../contracts/member-api.ts';
import { MAX_ANSWER_BYTES } from './limits.ts';

/** Uses the wording of grpc-go, which is what enforces this limit in etcd. */
export const answerTooLarge = new EtcdError(
  GrpcCode.ResourceExhausted,
  `grpc: trying to send message larger than max (${MAX_ANSWER_BYTES})`,
);

/** Converts a store error to the error that clients see. Anything else is a bug, and is rethrown. */
export function toEtcdError(error: unknown): EtcdError {
  if (!(error instanceof MvccError)) throw error;
  switch (error.kind) {
    case MvccErrorKind.compacted:
      return errors.compacted;
    case MvccErrorKind.futureRevision:
      return errors.futureRevision;
    case MvccErrorKind.tooLarge:
      return answerTooLarge;
    case MvccErrorKind.closed:
      return errors.stopped;
    case MvccErrorKind.emptyWatchRange:
      throw error;
  }
}

/** Reads a range now. @throws EtcdError compacted, futureRevision, answerTooLarge */
export function runRange(store: MvccStore, request: RangeRequest, maxBytes = MAX_ANSWER_BYTES): RangeOutcome {
  try {
    return store.range(request, maxBytes);
  } catch (error) {
    throw toEtcdError(error);
  }
}
