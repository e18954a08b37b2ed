// The messages between the main thread and the writer thread. Bytes are transferred as whole buffers, with tables of numbers that
// locate the records, so nothing is copied twice and no record becomes an object.
import type { IndexPortion } from './index-portion.ts';
import type { BackendSize, HashRevisionsQuery } from './types.ts';

/** Settings of the writer thread, as workerData. */
export interface WriterSettings {
  readonly directory: string;
  readonly mapSizeBytes: number;
  readonly unsafeNoSync?: boolean | undefined;
  /** The inode of the file that the main thread has opened. */
  readonly ownerInode?: bigint;
}

/** One transaction, after any that its removals need. Its arrays share one buffer, which the reply returns. */
export interface CommitRequest {
  readonly kind: 'commit';
  readonly id: number;
  /** Whether the commit must be on stable storage when it is reported. */
  readonly flush: boolean;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Revisions to append: main, subMark, offset, length. */
  readonly appends: Float64Array;
  /** Revisions to remove, after the appends: main, subMark. */
  readonly removals: Float64Array;
  /** Other records: bucket number, key offset, key length, value offset (−1: remove), value length. */
  readonly changes: Float64Array;
}

export type WriterRequest =
  | CommitRequest
  | { readonly kind: 'hashRevisions'; readonly id: number; readonly query: HashRevisionsQuery }
  | { readonly kind: 'hashAll'; readonly id: number }
  /** The next revisions for the index, or the first ones. */
  | { readonly kind: 'indexPortion'; readonly id: number; readonly first: boolean }
  | {
      readonly kind: 'defragment';
      readonly id: number;
      readonly directory: string;
      readonly spareBytes?: number | undefined;
      readonly mergesPages?: boolean;
    }
  /** Makes the running `defragment` fail, or else the `finishDefragment` that follows it. */
  | { readonly kind: 'abortDefragment'; readonly id: number }
  | { readonly kind: 'checkFile'; readonly id: number }
  | { readonly kind: 'measureSlack'; readonly id: number }
  /** Completes the copy. From here on requests wait in the writer until `adopt` or `reopen`. */
  | { readonly kind: 'finishDefragment'; readonly id: number }
  /** The copy has taken the place of the environment. */
  | { readonly kind: 'adopt'; readonly id: number }
  /** Closes the environment. From here on requests wait in the writer until `reopen`. */
  | { readonly kind: 'release'; readonly id: number }
  /** Abandons any copy, reopens the environment if it was released, and handles the waiting requests. */
  | { readonly kind: 'reopen'; readonly id: number }
  /** See Backend.setWaitsForSpace. It overtakes the requests that wait. */
  | { readonly kind: 'waitForSpace'; readonly id: number; readonly waits: boolean }
  | { readonly kind: 'expediteHashes'; readonly id: number }
  | { readonly kind: 'close'; readonly id: number };

export type WriterReply =
  /** The commit waits for disk space. Its outcome follows. */
  | { readonly kind: 'outOfSpace'; readonly id: number }
  | {
      readonly kind: 'done';
      readonly id: number;
      /** The numeric result, which depends on the request: a hash, the slack in bytes, or 1 if the store's file is lost. */
      readonly hash: number;
      readonly durationMs: number;
      readonly size: BackendSize | undefined;
      readonly portion: IndexPortion | undefined;
      /** The buffer of a commit, if it is small enough to reuse. */
      readonly memory: ArrayBuffer | undefined;
    }
  | {
      readonly kind: 'failed';
      readonly id: number;
      readonly message: string;
      /** The detail of a StoreDamageError. */
      readonly damage: string | undefined;
    };
