// Loading data and running actions from components.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { endpoint, isKind, sleep } from './api/http.ts';
import { session } from './api/session.ts';
import { MIN_REST_MS, POLL_INTERVAL_MS, REQUEST_TIMEOUT_MS, REST_FACTOR } from './limits.ts';
import { drafts, isVisible, Shared, useShared } from './state.ts';

export interface Loaded<T> {
  readonly data?: T | undefined;
  readonly error?: Error;
}

/** Fires when keys may have changed. */
export const changes = new Shared(0);
/** Fires after this user's own action, whose result is shown without delay. */
export const actions = new Shared(0);

type Refresh = 'poll' | 'changes' | undefined;

/**
 * Loads data, and again when `inputs` change, after an action, a failure or a failover, and as `refresh` says. The previous data
 * stays on screen meanwhile. `load` may show partial data while there is none yet.
 */
export function useLoad<T>(
  load: (signal: AbortSignal, showPartial: (data: T) => void) => Promise<T>,
  inputs: readonly unknown[],
  refresh?: Refresh | ((data: T) => Refresh),
): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  const visible = useShared(isVisible);
  useTask(
    async (signal) => {
      let isFirst = state.data === undefined;
      while (visible && !signal.aborted) {
        const [seen, startedMs] = [changes.value, performance.now()];
        let next: Refresh = 'poll';
        try {
          const data = await load(
            signal,
            (partial) => isFirst && !signal.aborted && setState({ data: partial }),
          );
          if (!signal.aborted) setState({ data });
          isFirst = false;
          next = typeof refresh === 'function' ? refresh(data) : refresh;
        } catch (error) {
          if (!signal.aborted) setState(({ data }) => ({ data, error: error as Error }));
          if (!isKind(error, 'unavailable')) return;
        }
        if (next === undefined) return;
        const isDue = next === 'poll';
        const restMs = Math.min(REQUEST_TIMEOUT_MS, REST_FACTOR * (performance.now() - startedMs));
        await sleep(Math.max(isDue ? POLL_INTERVAL_MS : MIN_REST_MS, restMs));
        while (!isDue && changes.value === seen && !signal.aborted) await sleep(MIN_REST_MS / 5);
      }
    },
    [...inputs, visible, useShared(actions), useShared(session), useShared(endpoint)],
  );
  return state;
}

/** Runs a task, and aborts it when `inputs` change or the component is removed. */
export function useTask(task: (signal: AbortSignal) => Promise<void>, inputs: readonly unknown[]): void {
  useEffect(() => {
    const controller = new AbortController();
    task(controller.signal).catch(reportError);
    return () => controller.abort();
  }, inputs);
}

/** Makes leaving the page ask first, whenever `isUnsaved` returns true. */
export function useDraft(isUnsaved: () => boolean): void {
  useLayoutEffect(() => {
    drafts.add(isUnsaved);
    return () => void drafts.delete(isUnsaved);
  });
}

/** A signal that aborts when the component is removed. */
export function useLifetime(): AbortSignal {
  const { current: lifetime } = useRef(new AbortController());
  useLayoutEffect(() => () => lifetime.abort(), []);
  return lifetime.signal;
}

export interface Action {
  readonly isBusy: boolean;
  readonly error: Error | undefined;
  run(work: () => Promise<unknown>): void;
}

export function useAction(): Action {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const run = (work: () => Promise<unknown>): void => {
    if (isBusy) return;
    setBusy(true);
    setError(undefined);
    const finish = (failure?: Error): void => {
      setError(failure);
      setBusy(false);
      actions.set(actions.value + 1);
    };
    Promise.resolve()
      .then(work)
      .then(() => finish(), finish);
  };
  return { isBusy, error, run };
}

/** Makes a hook that downloads a module when a component first needs it. Browsers do not retry a failed import. */
export function lazyModule<T>(name: string, load: () => Promise<T>): () => Loaded<T> {
  const state = new Shared<Loaded<T>>({});
  let isRequested = false;
  return () => {
    if (!isRequested)
      load().then(
        (data) => state.set({ data }),
        () =>
          state.set({
            error: new Error(
              `The ${name} could not be downloaded. Open the console again, on a member that is running.`,
            ),
          }),
      );
    isRequested = true;
    return useShared(state);
  };
}
