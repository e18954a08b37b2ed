// Ranges for the api: the store's answer with the store's errors turned into etcd's.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { RangeRequest } from '@quorate/proto';
import { MvccError, MvccErrorKind, type MvccStore } from '@quorate/storage';
import type { RangeOutcome } from '../../contracts/member-api.ts';
import { MAX_ANSWER_BYTES } from './limits.ts';

/** In the words of grpc-go, which is what finds out in etcd. */
export const answerTooLarge = new EtcdError(
  GrpcCode.ResourceExhausted,
  `grpc: trying to send message larger than max (${MAX_ANSWER_BYTES})`,
);

/** The error a client sees for an error of the store. Anything else is a bug and is thrown on. */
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
