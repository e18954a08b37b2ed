// Writes edits with compare-and-swap, in as few transactions as the cluster accepts.
import type { Edit, KeySpace } from './key-space.ts';

/** etcd's default `--max-txn-ops`. */
export const DEFAULT_MAX_TXN_OPS = 128;
/** etcd's default `--max-request-bytes`, less room for the request's header and token. */
const MAX_TXN_BYTES = 1536 * 1024 - 16 * 1024;
const ENCODING_BYTES_PER_EDIT = 48;

/** Only a transaction with a single edit can exceed the size limit. */
export function splitIntoTxns(edits: readonly Edit[], maxOps = DEFAULT_MAX_TXN_OPS): Edit[][] {
  const txns: Edit[][] = [];
  let bytes = 0;
  for (const edit of edits) {
    // The key is sent in both the comparison and the write.
    const size = 2 * edit.key.length + (edit.after?.length ?? 0) + ENCODING_BYTES_PER_EDIT;
    const last = txns.at(-1);
    if (last !== undefined && last.length < maxOps && bytes + size <= MAX_TXN_BYTES) {
      last.push(edit);
      bytes += size;
    } else {
      txns.push([edit]);
      bytes = size;
    }
  }
  return txns;
}

/** A transaction failed or found a changed key. Planning again yields the edits that remain. */
export class CommitError extends Error {
  override readonly name = 'CommitError';
  /** How many edits the earlier transactions wrote. */
  readonly written: number;

  /** @param cause undefined if a key has changed since it was read */
  constructor(written: number, cause?: unknown) {
    super(cause instanceof Error ? cause.message : 'a key changed after it was compared', { cause });
    this.written = written;
  }
}

/** @returns the revision of the last transaction @throws CommitError */
export async function commitTxns(
  space: KeySpace,
  txns: readonly (readonly Edit[])[],
  onProgress: (written: number) => void = () => {},
): Promise<number> {
  let [written, revision] = [0, 0];
  for (const txn of txns) {
    const committed = await space.commit(txn).catch((cause: unknown) => {
      throw new CommitError(written, cause);
    });
    if (committed === undefined) throw new CommitError(written);
    revision = committed;
    written += txn.length;
    onProgress(written);
  }
  return revision;
}
