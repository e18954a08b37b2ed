// Reads a large range inside a write txn in steps, like the txn's deletes.
import type { Steps } from '@quorate/base';
import type { RangeRequest } from '@quorate/proto';
import type { SlicedWriteTxn } from '@quorate/storage';
import { MAX_ANSWERS_BYTES, TXN_CHUNK_BYTES } from './limits.ts';
import type { ChunkSource } from './ranges/range-body.ts';
import { RangeReading } from './ranges/range-reading.ts';

export interface SteppedRange {
  /** Encoded `kvs` fields; undefined if they exceed the limit. */
  readonly kvFields: readonly Uint8Array[] | undefined;
  readonly count: number;
  readonly more: boolean;
}

const newChunks: ChunkSource = {
  take: (bytes) => Buffer.allocUnsafeSlow(Math.max(bytes, TXN_CHUNK_BYTES)),
  give: () => {},
};

export function* readRangeInSteps(
  write: SlicedWriteTxn,
  request: RangeRequest,
  stepKeys: number,
  maxBytes: number,
): Steps<SteppedRange> {
  const reading = new RangeReading(request, { store: write, chunks: newChunks, stepKeys });
  const fits = (): boolean => reading.body.size <= maxBytes && reading.heldBytes <= MAX_ANSWERS_BYTES;
  do yield;
  while (reading.step() && fits());
  const { count, more, body } = reading;
  return { kvFields: fits() ? body.parts() : undefined, count, more };
}
