// Receives a store as pages into a directory next to the member's own store. A worker thread verifies and writes the pages;
// this thread forwards the bytes and builds the key index during the transfer.
import { coverageMark, type Random, type Steps, systemClock, TurnBudget } from '@quorate/base';
import { rm, TaskThread, workerUrl } from '@quorate/host';
import type { Message } from '@quorate/raft';
import {
  IndexBuilder,
  memoryOfPortion,
  type PagedStoreResult,
  pieceBytes,
  type StorePosition,
} from '@quorate/storage';
import { intakePath, stageStore } from './install.ts';
import { PIECES_RESUME, PIECES_TAKEN_IN, WORKER_LIMITS } from './limits.ts';
import type { IntakeEvent, IntakeTasks } from './snapshot-intake-worker.ts';

/** The key index of a staged store, which saves a scan when the store is opened. */
export interface StagedIndex {
  /** The applied index and term of the staged store. */
  readonly position: StorePosition;
  readonly index: IndexBuilder;
}

/** A received store that is complete, verified and durable. */
export interface TakenIn extends StagedIndex {
  /** Stages the store, replacing any store that is already staged. */
  place(): Promise<void>;
  /** Deletes the store instead of staging it. */
  drop(): Promise<void>;
}

export interface IntakeEvents {
  /** The caller may resume writing. */
  drained(): void;
  failed(error: Error): void;
}

let intakes = 0;

/** The worker thread of an intake. It can be started before the transfer begins. */
export class IntakeThread {
  readonly tasks = new TaskThread<IntakeTasks, IntakeEvent>(
    'snapshot-intake',
    workerUrl('snapshot-intake-worker', import.meta.url),
    WORKER_LIMITS,
  );

  /** False once the thread has exited. */
  get isThere(): boolean {
    return this.tasks.isRunning;
  }

  /** Stops a thread that is no longer needed. */
  end(): void {
    void abandon(this.tasks);
  }
}

async function abandon(thread: IntakeThread['tasks']): Promise<void> {
  await thread.call('abandon', []).catch(() => {}); // An exited thread has no open files.
  await thread.close();
}

export class StoreIntake {
  readonly #storeDirectory: string;
  readonly #directory: string;
  readonly #events: IntakeEvents;
  readonly #thread: IntakeThread['tasks'];
  readonly #index: IndexBuilder;
  #piece = Buffer.allocUnsafeSlow(pieceBytes);
  #filled = 0;
  /** Buffers that the worker has returned for reuse. */
  readonly #spare: Buffer<ArrayBuffer>[] = [];
  /** Pieces sent to the worker and not yet returned. */
  #underWay = 0;
  #isFull = false;
  /** Resolves with the first error, once the files are removed. */
  #failure: Promise<Error> | undefined;
  #isComplete = false;

  /**
   * @param storeDirectory the directory of the member's own store
   * @param thread a worker that no other intake has used
   */
  constructor(storeDirectory: string, random: Random, events: IntakeEvents, thread = new IntakeThread()) {
    this.#storeDirectory = storeDirectory;
    this.#directory = intakePath(storeDirectory, intakes++);
    this.#events = events;
    this.#index = new IndexBuilder(random);
    this.#thread = thread.tasks;
    this.#thread.onEvent = (event) => this.#addToIndex(event);
    this.#thread.call('open', [this.#directory]).catch(this.#fail);
  }

  /** @returns false if the caller must wait for `drained` before writing more */
  write(chunk: Buffer): boolean {
    for (let at = 0; at < chunk.length;) {
      if (this.#filled === pieceBytes) this.#send();
      const copied = chunk.copy(this.#piece, this.#filled, at);
      this.#filled += copied;
      at += copied;
    }
    return !this.#isFull;
  }

  /**
   * Completes the store. Call it after the last `write`.
   * @throws Error (rejects) if the store is invalid, cannot be persisted, or is not at the index and term of `message`
   */
  async finish(message: Message): Promise<TakenIn> {
    const { position } = await this.#end();
    const { index = 0, term = 0 } = message.snapshot?.metadata ?? {};
    if (position.index !== index || position.term !== term) {
      await this.#discard();
      throw new Error(
        `the store is at index ${position.index} of term ${position.term}, but its snapshot is at index ${index} of term ${term}`,
      );
    }
    return {
      position,
      index: this.#index,
      place: () => stageStore(this.#directory, this.#storeDirectory),
      drop: () => this.#discard(),
    };
  }

  /** Aborts the transfer and removes its files. */
  abandon(): void {
    void this.#discard();
  }

  async #discard(): Promise<void> {
    await this.#fail(new Error('snapshot transfer aborted'));
  }

  readonly #fail = (error: Error): Promise<Error> => {
    this.#failure ??= abandon(this.#thread).then(async () => {
      // If the removal fails, the next start cleans up.
      await rm(this.#directory, { recursive: true, force: true }).catch(() => {});
      if (!this.#isComplete) this.#events.failed(error);
      return error;
    });
    return this.#failure;
  };

  async #end(): Promise<PagedStoreResult> {
    const { buffer } = this.#piece;
    try {
      if (this.#failure !== undefined) throw await this.#failure;
      const result = await this.#thread.call('finish', [buffer, this.#filled], [buffer]);
      await this.#thread.close();
      if (this.#failure !== undefined) throw await this.#failure;
      this.#isComplete = true;
      return result;
    } catch (error) {
      throw await this.#fail(error as Error);
    }
  }

  #send(): void {
    const { buffer } = this.#piece;
    this.#underWay++;
    this.#isFull = this.#underWay >= PIECES_TAKEN_IN;
    if (this.#failure === undefined)
      this.#thread.call('take', [buffer], [buffer]).then((memory) => this.#taken(memory), this.#fail);
    this.#piece = this.#spare.pop() ?? Buffer.allocUnsafeSlow(pieceBytes);
    this.#filled = 0;
  }

  #taken(memory: ArrayBuffer): void {
    this.#underWay--;
    this.#spare.push(Buffer.from(memory));
    if (!this.#isFull || this.#underWay > PIECES_RESUME) return;
    this.#isFull = false;
    this.#events.drained();
  }

  #addToIndex(event: IntakeEvent): void {
    if (event === 'indexed') {
      new TurnBudget(systemClock, 'maintenance').run(this.#orderKeys());
      return;
    }
    this.#index.add(event);
    // The thread may finish before it gets the memory back.
    this.#thread.call('reuse', [event], memoryOfPortion(event)).catch(() => {});
  }

  /** Sorts the keys of the index in time slices, so that the sort overlaps with the worker's sync of the store to disk. */
  *#orderKeys(): Steps {
    while (this.#failure === undefined && this.#index.orderStep()) {
      coverageMark('real member: the keys of a received store are sorted in several steps');
      yield;
    }
  }
}
