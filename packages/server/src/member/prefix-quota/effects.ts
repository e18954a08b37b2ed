// What a write may do to the keys. A txn's branches are decided at apply, so before that it can have several effects.
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '@quorate/proto';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import { branchesOf, type Predict } from '../../state/apply/txn-forecast.ts';

export type KeyWrite = Extract<RaftOp, { kind: 'put' | 'deleteRange' | 'txn' }>;

/** One possible outcome of a write: it makes at most these puts, and at least these deletes. */
export interface Effect {
  readonly puts: PutRequest[];
  readonly deletes: DeleteRangeRequest[];
  /** Whether all of the puts are certain to happen. If not, a put that shrinks a value is not counted as freeing space. */
  isCertain: boolean;
}

export function isKeyWrite(op: RaftOp | InternalOp): op is KeyWrite {
  return op.kind === 'put' || op.kind === 'txn' || op.kind === 'deleteRange';
}

/** One effect, or one per branch of a txn whose compares are not predicted. */
export function effectsOf(op: KeyWrite, predict: Predict): Effect[] {
  if (op.kind === 'put') return [{ puts: [op.request], deletes: [], isCertain: true }];
  if (op.kind === 'deleteRange') return [{ puts: [], deletes: [op.request], isCertain: true }];
  return branchesOf(op.request, predict).map((ops) => {
    const effect: Effect = { puts: [], deletes: [], isCertain: true };
    collect(ops, predict, effect);
    return effect;
  });
}

/** Visits every put and delete, in all branches. */
export function visitWrites(
  op: KeyWrite,
  onPut: (put: PutRequest) => void,
  onDelete: (deletion: DeleteRangeRequest) => void,
): void {
  if (op.kind === 'put') onPut(op.request);
  else if (op.kind === 'deleteRange') onDelete(op.request);
  else visitTxn(op.request, onPut, onDelete);
}

function visitTxn(
  txn: TxnRequest,
  onPut: (put: PutRequest) => void,
  onDelete: (deletion: DeleteRangeRequest) => void,
): void {
  for (const ops of [txn.success, txn.failure]) {
    for (const { requestPut, requestDeleteRange, requestTxn } of ops) {
      if (requestPut !== undefined) onPut(requestPut);
      else if (requestDeleteRange !== undefined) onDelete(requestDeleteRange);
      else if (requestTxn !== undefined) visitTxn(requestTxn, onPut, onDelete);
    }
  }
}

function collect(ops: readonly RequestOp[], predict: Predict, effect: Effect): void {
  for (const { requestPut, requestDeleteRange, requestTxn } of ops) {
    if (requestPut !== undefined) effect.puts.push(requestPut);
    else if (requestDeleteRange !== undefined) effect.deletes.push(requestDeleteRange);
    else if (requestTxn !== undefined) {
      const branches = branchesOf(requestTxn, predict);
      // Nested branches are merged, because their combinations are exponential. The deletes of neither branch are then certain.
      const target = branches.length === 1 ? effect : { ...effect, deletes: [] };
      for (const branch of branches) collect(branch, predict, target);
      if (branches.length > 1) effect.isCertain = false;
    }
  }
}
