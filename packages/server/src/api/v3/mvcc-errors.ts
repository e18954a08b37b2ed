// Maps storage errors to request errors.
import { AssertionError, EtcdError, errors, FatalError, GrpcCode, isError } from '@quorate/base';
import { withNamedPaths } from '@quorate/host';
import { MvccError, MvccErrorKind, StoreDamageError } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import { answerTooLarge } from '../../state/apply/range.ts';

/** etcd's text for a watch whose range holds no key. */
export const emptyWatchRangeText = 'mvcc: watcher range is empty';

/** The request error for an expected store error. Anything else is rethrown. */
export function refusalOf(thrown: unknown): EtcdError {
  if (thrown instanceof EtcdError) return thrown;
  if (thrown instanceof StoreDamageError) return errors.corrupt;
  if (!(thrown instanceof MvccError)) throw thrown;
  switch (thrown.kind) {
    case MvccErrorKind.compacted:
      return errors.compacted;
    case MvccErrorKind.futureRevision:
      return errors.futureRevision;
    case MvccErrorKind.closed:
      return errors.stopped;
    case MvccErrorKind.tooLarge:
      return answerTooLarge;
    case MvccErrorKind.emptyWatchRange:
      return new EtcdError(GrpcCode.Unknown, emptyWatchRangeText);
  }
}

/**
 * The request error for failed work on a thread or the disk. Such a failure, for example no space for a copy, is logged
 * and fails only the request. Assertion failures and fatal errors are rethrown.
 */
export function failureOf(thrown: unknown, method: string, logger: Logger): EtcdError {
  if (thrown instanceof EtcdError || thrown instanceof MvccError || thrown instanceof StoreDamageError)
    return refusalOf(thrown);
  if (thrown instanceof AssertionError || thrown instanceof FatalError) throw thrown;
  const error = isError(thrown) ? thrown.message : String(thrown);
  logger.warn('failed to serve a request', { method, error });
  return new EtcdError(GrpcCode.Unknown, withNamedPaths(error));
}
