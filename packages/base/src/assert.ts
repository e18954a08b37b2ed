// Broken invariants and unrecoverable failures. Both are errors of the whole process, not of one request.

/** A broken invariant: always a bug, never the user's fault. Not meant to be caught. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/** Checks an invariant of the program. Stays on in production. @throws AssertionError */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Stable exit codes of the process for failures of the environment. */
export const ExitCode = {
  failure: 1,
  usage: 2,
} as const;

/**
 * An unrecoverable failure of the environment, such as a disk error, a corrupt log or a port in use. `message` is written for the
 * operator who has to act on it.
 */
export class FatalError extends Error {
  override readonly name = 'FatalError';
  readonly exitCode: number;
  constructor(reason: string, options: { exitCode?: number; cause?: unknown } = {}) {
    super(reason, options.cause === undefined ? undefined : { cause: options.cause });
    this.exitCode = options.exitCode ?? ExitCode.failure;
  }
}
