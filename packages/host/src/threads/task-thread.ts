// Calls functions in a worker thread. The thread keeps the process alive only during a call, and is stopped at a safe point when
// the process exits (see thread-parking.ts).
import { parentPort, type ResourceLimits } from 'node:worker_threads';
import { assert, WORKER_CODE_RANGE_MB } from '@quorate/base';
import { ManagedWorker, parkIfAsked } from './thread-parking.ts';

type Tasks = Record<string, (...parameters: never[]) => unknown>;

interface Request {
  readonly id: number;
  readonly task: string;
  readonly parameters: never[];
}

type Response =
  | { readonly id: number; readonly result?: unknown; readonly failure?: { readonly message: string } }
  | { readonly event: unknown };

/** The parent's side. `T` is the type of what the worker passes to `serveTasks`. */
export class TaskThread<T extends Tasks, Event = never> {
  /** Receives what the worker passes to `emitTaskEvent`. */
  onEvent: ((event: Event) => void) | undefined;
  readonly #name: string;
  readonly #worker: ManagedWorker;
  readonly #calls = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>();
  readonly #exited: Promise<unknown>;
  #nextId = 0;
  #failure: Error | undefined;

  constructor(name: string, url: URL, limits: ResourceLimits = {}) {
    this.#name = name;
    this.#worker = new ManagedWorker(url, {
      name,
      resourceLimits: { codeRangeSizeMb: WORKER_CODE_RANGE_MB, ...limits },
    });
    this.#worker.on('message', (response: Response) => this.#receive(response));
    this.#worker.on('error', (error: Error) => this.#fail(error));
    this.#worker.on('exit', (code) => this.#fail(new Error(`the ${name} thread exited with code ${code}`)));
    this.#exited = new Promise((resolve) => this.#worker.once('exit', resolve));
    this.#worker.unref();
  }

  get isRunning(): boolean {
    return this.#failure === undefined;
  }

  /**
   * Calls start in order. `transfer` is moved to the thread instead of being copied.
   * @throws Error (rejects) with the message and the primitive properties of the task's error, or because the thread has ended
   */
  call<Name extends keyof T & string>(
    task: Name,
    parameters: Parameters<T[Name]>,
    transfer: ArrayBuffer[] = [],
  ): Promise<Awaited<ReturnType<T[Name]>>> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure;
      const id = this.#nextId++;
      this.#worker.postMessage({ id, task, parameters }, transfer);
      if (this.#calls.set(id, { resolve, reject }).size === 1) this.#worker.ref();
    });
  }

  /** Rejects the calls in progress, which must not be using LMDB. Resolves when the thread has exited and its files are closed. */
  async close(): Promise<void> {
    this.#fail(new Error(`the ${this.#name} thread is closed`));
    void this.#worker.terminate();
    await this.#exited;
  }

  #receive(response: Response): void {
    if (this.#failure !== undefined) return;
    if ('event' in response) {
      this.onEvent?.(response.event as Event);
      return;
    }
    const { id, result, failure } = response;
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    if (this.#calls.size === 0) this.#worker.unref();
    if (failure === undefined) call?.resolve(result);
    else call?.reject(Object.assign(new Error(failure.message), failure));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const call of this.#calls.values()) call.reject(this.#failure);
    this.#calls.clear();
  }
}

/** The worker's side. @param memoryOf the part of a result that is moved instead of being copied */
export function serveTasks<T extends Tasks>(
  tasks: T,
  memoryOf: (result: Awaited<ReturnType<T[keyof T]>>) => ArrayBuffer[] = () => [],
): void {
  const port = parentPort;
  assert(port !== null, 'runs as a worker thread');
  const run = async ({ id, task, parameters }: Request): Promise<void> => {
    try {
      const result = (await tasks[task]?.(...parameters)) as Awaited<ReturnType<T[keyof T]>>;
      port.postMessage({ id, result } satisfies Response, memoryOf(result));
    } catch (thrown) {
      const error = thrown instanceof Error ? thrown : new Error(String(thrown));
      const properties = Object.entries(error).filter(
        ([key, value]) => key !== 'name' && Object(value) !== value,
      );
      const failure = { ...Object.fromEntries(properties), message: error.message };
      port.postMessage({ id, failure } satisfies Response);
    }
  };
  port.on('message', parkIfAsked).on('message', (request: Request) => void run(request));
}

export function emitTaskEvent<Event>(event: Event, transfer: ArrayBuffer[] = []): void {
  parentPort?.postMessage({ event } satisfies Response, transfer);
}
