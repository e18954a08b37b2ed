/** Which operations make-mirror sends together: as many as the destination accepts in one transaction. */
import type { RequestOp } from '@quorate/proto';
import { MIRROR_TXN_BYTES } from '../limits.ts';

/** Splits operations, in order, into batches of at most `maxOps`. A batch exceeds MIRROR_TXN_BYTES only if it has one operation. */
export function* mirrorBatches(ops: readonly RequestOp[], maxOps: number): Generator<RequestOp[]> {
  let batch: RequestOp[] = [];
  let bytes = 0;
  for (const op of ops) {
    const size = sizeOf(op);
    if (batch.length === maxOps || (batch.length > 0 && bytes + size > MIRROR_TXN_BYTES)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(op);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

function sizeOf({ requestPut, requestDeleteRange }: RequestOp): number {
  return requestPut === undefined
    ? (requestDeleteRange?.key.length ?? 0)
    : requestPut.key.length + requestPut.value.length;
}
