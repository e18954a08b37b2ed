// The error for an invalid file of pages.

/** The pages are not a valid store: they are damaged, truncated or out of order. */
export class PageError extends Error {
  override readonly name = 'PageError';
}
