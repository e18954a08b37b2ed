// Takes in a store page by page, beside the member's own, and makes its index meanwhile. A thread checks the pages and writes
// them; here bytes are passed on and the index grows.
import { rm } from 'node:fs/promises';
import { type Random, TaskThread, workerUrl } from '@quorate/base';
import type { Message } from '@quorate/raft';
import {
  IndexBuilder,
  memoryOfPortion,
  type PagedStoreResult,
  pieceBytes,
  type StorePosition,
} from '@quorate/storage';
import { intakePath, stageStore } from './install.ts';
import { ORDERING_SLICE_MS, PIECES_RESUME, PIECES_TAKEN_IN, WORKER_LIMITS } from './limits.ts';
import type { IntakeEvent, IntakeTasks } from './snapshot-intake-worker.ts';

/** The index of a store that waits, so that opening it need not read it. */
export interface StagedIndex {
  /** Where that store stands. */
  readonly position: StorePosition;
  readonly index: IndexBuilder;
}

/** A store that was taken in: complete, checked, on stable storage. */
export interface TakenIn extends StagedIndex {
  /** From now on it waits in the place of a staged one. */
  place(): Promise<void>;
  /** It is not wanted after all. */
  drop(): Promise<void>;
}

export interface IntakeEvents {
  /** More may be written. */
  drained(): void;
  failed(error: Error): void;
}

let intakes = 0;

/** The thread of an intake, which can be started before there is anything to take in. */
export class IntakeThread {
  readonly tasks = new TaskThread<IntakeTasks, IntakeEvent>(
    'snapshot-intake',
    workerUrl('snapshot-intake-worker', import.meta.url),
    WORKER_LIMITS,
  );

  /** False when it has ended by itself. */
  get isThere(): boolean {
    return this.tasks.isRunning;
  }

  /** It is not needed after all. */
  end(): void {
    void abandon(this.tasks);
  }
}

async function abandon(thread: IntakeThread['tasks']): Promise<void> {
  await thread.call('abandon', []).catch(() => {}); // A thread that has ended has nothing open.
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
  /** Pieces that have come back. */
  readonly #spare: Buffer<ArrayBuffer>[] = [];
  /** Pieces on their way to the thread. */
  #underWay = 0;
  #isFull = false;
  /** Resolves with the first error, once the files are removed. */
  #failure: Promise<Error> | undefined;
  #isComplete = false;

  /**
   * @param storeDirectory of the member's own store
   * @param thread one that has not been used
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

  /** @returns false when `drained` is to be waited for */
  write(chunk: Buffer): boolean {
    for (let at = 0; at < chunk.length; ) {
      if (this.#filled === pieceBytes) this.#send();
      const copied = chunk.copy(this.#piece, this.#filled, at);
      this.#filled += copied;
      at += copied;
    }
    return !this.#isFull;
  }

  /** All has come. @throws Error (rejects) when it is no good, could not be kept, or is not what `message` says it is */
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

  /** Gives the store up, and removes what there is of it. */
  abandon(): void {
    void this.#discard();
  }

  async #discard(): Promise<void> {
    await this.#fail(new Error('snapshot transfer aborted'));
  }

  readonly #fail = (error: Error): Promise<Error> => {
    this.#failure ??= abandon(this.#thread).then(async () => {
      // The next start removes what is left after a failure.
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
      this.#orderKeys();
      return;
    }
    this.#index.add(event);
    // The thread may finish before it gets the memory back.
    this.#thread.call('reuse', [event], memoryOfPortion(event)).catch(() => {});
  }

  /** Until the store is on stable storage there is time to put the keys of the index in order. */
  #orderKeys(): void {
    const until = performance.now() + ORDERING_SLICE_MS;
    while (this.#failure === undefined) {
      if (!this.#index.orderStep()) return;
      if (performance.now() >= until) {
        setImmediate(() => this.#orderKeys());
        return;
      }
    }
  }
}
