/** A task's `ready`, which rejects with the same error as its `done`. An application needs to handle only one of the two. */
import { observedPromise } from '../common/observed-promise.ts';

/**
 * Settles like `ready`, and need not be handled. If the application awaits it, its error is not also an unhandled one of `done`.
 * A `Promise.race` that has already settled looks like any other consumer, so the task must report the error as well.
 */
export function readyOf(ready: Promise<void>, done: Promise<void>): Promise<void> {
  return observedPromise(ready, () => {
    ready.catch(() => done.catch(() => {}));
    return ready;
  });
}
