/** An application may have replaced the global `Promise` with one that cannot be subclassed, such as Bluebird. */
const NativePromise = (async () => {})().constructor as PromiseConstructor;

/** A promise that notices each of its consumers. This needs a subclass, because `await` does not call `then` on a native promise. */
class ObservedPromise<T> extends NativePromise<T> {
  static override readonly [Symbol.species] = NativePromise;
  #subscribe: (() => Promise<T>) | undefined;

  static observing<T>(source: Promise<T>, subscribe: () => Promise<T>): Promise<T> {
    const promise = new ObservedPromise<T>((resolve) => resolve(source));
    promise.catch(() => {});
    promise.#subscribe = subscribe;
    return promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: this is a promise
  override then<Value = T, Fallback = never>(
    onValue?: ((value: T) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Fallback | PromiseLike<Fallback>) | null,
  ): Promise<Value | Fallback> {
    return this.#subscribe?.().then(onValue, onError) ?? super.then(onValue, onError);
  }
}

/** Settles like `source`, and need not be handled. Each `await` or `then` calls `subscribe`, and waits for its result instead. */
export function observedPromise<T>(source: Promise<T>, subscribe: () => Promise<T>): Promise<T> {
  return ObservedPromise.observing(source, subscribe);
}
