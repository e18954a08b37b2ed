// Carries the async context of a call, such as its AsyncLocalStorage values, to callbacks that a shared socket or timer triggers.
import { AsyncResource } from 'node:async_hooks';

/** Captures the async context in which it is constructed. */
export class CallerContext extends AsyncResource {
  constructor() {
    super('QuorateCallback');
  }

  run<Result>(action: () => Result): Result {
    return this.runInAsyncScope(action);
  }

  /** Keeps Jest's `--detectOpenHandles` from reporting this object. */
  hasRef(): boolean {
    return false;
  }
}

/** Makes the callback run in the current context, wherever it is called. */
export function inCallerContext<Args extends unknown[], Result>(
  callback: (...args: Args) => Result,
): (...args: Args) => Result {
  const context = new CallerContext();
  return (...args) => context.runInAsyncScope(callback, undefined, ...args);
}
