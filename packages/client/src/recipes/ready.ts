/** A task's `ready`, which rejects with the same error as its `done`. An application needs to handle only one of the two. */

/** Reports when it is awaited. This needs a subclass, because `await` does not call `then` on a native promise. */
class ObservedPromise<T> extends Promise<T> {
  static override readonly [Symbol.species] = Promise;
  #onAwaited: (() => void) | undefined;

  static observing<T>(source: Promise<T>, onAwaited: () => void): Promise<T> {
    const promise = new ObservedPromise<T>((resolve) => resolve(source));
    promise.catch(() => {});
    promise.#onAwaited = onAwaited;
    return promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: this is a promise
  override then<Value = T, Fallback = never>(
    onValue?: ((value: T) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Fallback | PromiseLike<Fallback>) | null,
  ): Promise<Value | Fallback> {
    this.#onAwaited?.();
    return super.then(onValue, onError);
  }
}

/** Settles like `ready`, and need not be handled. If the application awaits it, its error is not also an unhandled one of `done`. */
export function readyOf(ready: Promise<void>, done: Promise<void>): Promise<void> {
  return ObservedPromise.observing(ready, () => void ready.catch(() => done.catch(() => {})));
}
