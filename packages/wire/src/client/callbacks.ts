// Invokes the application's callbacks.

/**
 * Invokes a callback. If it throws, the error is rethrown on the next tick as an uncaught exception. Throwing here would abort
 * the parsing of the current chunk and lose the responses to other calls.
 */
export function callBack<Args extends unknown[]>(
  callback: ((...args: Args) => void) | undefined,
  ...args: Args
): void {
  try {
    callback?.(...args);
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
}
