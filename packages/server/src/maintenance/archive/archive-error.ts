export type ArchiveErrorCode =
  /** The store cannot be reached, or refuses. */
  | 'UNAVAILABLE'
  | 'MISSING'
  | 'DAMAGED'
  | 'NEWER_FORMAT'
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

/** For `catch`: returns an error about an object, and throws one that says nothing about it. */
export function unlessUnavailable(error: unknown): ArchiveError {
  if (error instanceof ArchiveError && error.code !== 'UNAVAILABLE') return error;
  throw error;
}
