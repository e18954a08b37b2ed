// Lets any number of operations share an application's AbortSignal. Node.js warns of a leak at the eleventh listener,
// and raising that limit would hide the application's own leaks. So each signal gets one listener, which calls the others.

const listenersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

function dispatch(this: AbortSignal): void {
  for (const listener of listenersBySignal.get(this) ?? []) listener();
  listenersBySignal.delete(this);
}

/** Calls the listener once, when the signal aborts. Does nothing if it already has. */
export function addAbortListener(signal: AbortSignal | undefined, listener: () => void): void {
  if (!signal || signal.aborted) return;
  const listeners = listenersBySignal.get(signal);
  if (listeners !== undefined) listeners.add(listener);
  else {
    listenersBySignal.set(signal, new Set([listener]));
    signal.addEventListener('abort', dispatch, { once: true });
  }
}

export function removeAbortListener(signal: AbortSignal | undefined, listener: () => void): void {
  if (!signal) return;
  const listeners = listenersBySignal.get(signal);
  if (listeners?.delete(listener) !== true || listeners.size > 0) return;
  listenersBySignal.delete(signal);
  signal.removeEventListener('abort', dispatch);
}
