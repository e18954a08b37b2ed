// Worker thread that verifies and writes a received store. When it reports success, the store is complete and durable.
import { assert } from '@quorate/base';
import { crc32, emitTaskEvent, rmSync, serveTasks } from '@quorate/host';
import { type IndexPortion, memoryOfPortion, PagedStore, type PagedStoreResult } from '@quorate/storage';
import { SUM_BYTES } from './limits.ts';

/** Key index data for the next batch of records, or `indexed` after the last batch. */
export type IntakeEvent = IndexPortion | 'indexed';

let store: PagedStore | undefined;
let sum = 0;
/** Pieces that were sent before the parent learned of a failure must not be written. */
let hasFailed = false;

function take(pages: Buffer): PagedStore {
  assert(store !== undefined && !hasFailed, 'the store is open');
  try {
    sum = crc32(pages, sum);
    store.take(pages);
    return store;
  } catch (error) {
    hasFailed = true;
    throw error;
  }
}

const tasks = {
  open(directory: string): void {
    rmSync(directory, { recursive: true, force: true });
    store = new PagedStore(directory, (portion) =>
      emitTaskEvent<IntakeEvent>(portion, memoryOfPortion(portion)),
    );
  },

  /** Processes a full piece, and returns its buffer for reuse. */
  take(memory: ArrayBuffer): ArrayBuffer {
    take(Buffer.from(memory));
    return memory;
  },

  reuse(portion: IndexPortion): void {
    store?.reuse(portion);
  },

  /** Processes the last piece, which ends with the checksum. */
  finish(memory: ArrayBuffer, length: number): Promise<PagedStoreResult> {
    const bytes = Buffer.from(memory);
    const end = length - SUM_BYTES;
    if (end < 0) throw new Error('the checksum is missing');
    const complete = take(bytes.subarray(0, end));
    if (bytes.readUInt32BE(end) !== sum) throw new Error('the checksum does not match');
    return complete.finish(() => emitTaskEvent<IntakeEvent>('indexed'));
  },

  async abandon(): Promise<void> {
    await store?.abandon();
  },
};

export type IntakeTasks = typeof tasks;
serveTasks(tasks, (result) => (result instanceof ArrayBuffer ? [result] : []));
