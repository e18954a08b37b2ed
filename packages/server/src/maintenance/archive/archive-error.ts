export type ArchiveErrorCode =
  /** The object store is unreachable or rejected the request. The object itself may be intact. */
  | 'UNAVAILABLE'
  /** An object that the restore needs does not exist. */
  | 'MISSING'
  /** An object fails its checksum, cannot be parsed, or contradicts another. */
  | 'DAMAGED'
  /** A later release wrote the object. */
  | 'NEWER_FORMAT'
  /** The decryption key is missing or wrong. */
  | 'KEY'
  /** The archive is intact, but does not hold the requested point, or holds several that fit. */
  | 'NOT_ARCHIVED';

export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code: ArchiveErrorCode;

  constructor(code: ArchiveErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

export function damaged(name: string, reason: string): ArchiveError {
  return new ArchiveError('DAMAGED', `archive object ${name} ${reason}`);
}

/**
 * A `catch` handler that returns the error if the object itself is unusable, and rethrows any other. An outage of the store must
 * not be mistaken for a damaged object.
 */
export function unlessUnavailable(error: unknown): ArchiveError {
  if (error instanceof ArchiveError && error.code !== 'UNAVAILABLE') return error;
  throw error;
}
