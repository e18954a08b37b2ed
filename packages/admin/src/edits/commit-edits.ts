// Writes edits with compare-and-swap, in as few transactions as the cluster accepts.
import { escapeBytes } from '../bytes.ts';
import type { Edit, KeySpace } from './key-space.ts';

/** etcd's default `--max-txn-ops`. */
export const DEFAULT_MAX_TXN_OPS = 128;
/** etcd's default `--max-request-bytes`, less room for the request's header and token. */
const MAX_TXN_BYTES = 1536 * 1024 - 16 * 1024;
const ENCODING_BYTES_PER_EDIT = 48;
/** How a member, or gRPC, refuses a transaction for its size. */
const TOO_LARGE = /request is too large|larger than max|too many operations/;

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

/** Whether a transaction was refused for its size, so that repeating it cannot help. */
export const isTooLarge = (error: unknown): boolean =>
  error instanceof Error && TOO_LARGE.test(error.message);

/** A put can be as large as a request, and then leaves no room for the comparison. */
export class OversizedKeysError extends Error {
  override readonly name = 'OversizedKeysError';

  constructor(edits: readonly Edit[]) {
    super(
      `${edits.map(({ key }) => escapeBytes(key)).join(', ')} cannot be written with compare-and-swap within the members' --max-request-bytes; raise that limit, or use put`,
    );
  }
}

/**
 * Keys that are too large for any transaction are left out, and reported once the others are written.
 * @param maySplit whether a transaction that the cluster finds too large is written in parts
 * @returns the revision of the last transaction @throws CommitError
 */
export async function commitTxns(
  space: KeySpace,
  txns: readonly (readonly Edit[])[],
  onProgress: (written: number) => void = () => {},
  { maySplit = txns.length > 1 }: { readonly maySplit?: boolean } = {},
): Promise<number> {
  let [written, revision] = [0, 0];
  const oversized: Edit[] = [];
  const pending = [...txns].reverse();
  for (let txn = pending.pop(); txn !== undefined; txn = pending.pop()) {
    let committed: number | undefined;
    try {
      committed = await space.commit(txn);
    } catch (cause) {
      if (!isTooLarge(cause) || (txn.length > 1 && !maySplit)) throw new CommitError(written, cause);
      const half = txn.length >> 1;
      if (half === 0) oversized.push(...txn);
      else pending.push(txn.slice(half), txn.slice(0, half));
      continue;
    }
    if (committed === undefined) throw new CommitError(written);
    revision = committed;
    written += txn.length;
    onProgress(written);
  }
  if (oversized.length > 0) throw new CommitError(written, new OversizedKeysError(oversized));
  return revision;
}
