// Bounds of the backend.

/** A commit is due this long after the first uncommitted write, as etcd's backend-batch-interval. */
export const defaultCommitIntervalMs = 100;
/** A commit is due when this many records wait, as etcd's backend-batch-limit. */
export const defaultCommitRecords = 10_000;
/** Longest key LMDB takes with 4 KiB pages. */
export const maxKeyBytes = 1978;
/** The smallest map of the data file where address space is unlimited: twice the default quota. It grows with the file. */
export const defaultMapSizeBytes = 4 * 2 ** 30;
/** Room in the map for the pages that one transaction copies. */
export const mapHeadroomBytes = 64 * 2 ** 20;
/** Disk space that a copy of the store leaves for the writes that go on meanwhile, */
export const defragmentSpareBytes = 4 * 2 ** 20;
/** plus this part of the copy's size, since a larger copy takes longer. */
export const defragmentSpareShare = 0.1;
/** Readers of the LMDB environment at one time (main thread, worker, snapshots, exports). */
export const maxLmdbReaders = 254;
/** Named databases in the environment: the buckets and some room. */
export const maxLmdbDatabases = 32;
/** Records a worker hashes before it looks at its messages again, */
export const hashSliceRecords = 5_000;
/** or bytes of them. */
export const hashSliceBytes = 2 ** 20;
/** Revisions in one portion while the index is rebuilt, */
export const indexPortionRecords = 8192;
/** or bytes of their keys, */
export const indexPortionKeyBytes = 4 * 2 ** 20;
/** and how many portions are asked for ahead. */
export const indexPortionsAhead = 4;
/** Records moved by one transaction when a defragmented copy catches up, */
export const defragmentSliceRecords = 20_000;
/** or bytes of them. */
export const defragmentSliceBytes = 8 * 2 ** 20;
/** Records read through the range interface of LMDB at a time. */
export const readChunkRecords = 1_000;
/** How often a defragmentation looks whether open snapshots have been closed. */
export const defragmentPollMs = 20;
/** Records that are verified together are copied into buffers of this size, */
export const checksumChainBytes = 32 * 1024;
/** unless they are longer than this. */
export const maxChainedRecordBytes = checksumChainBytes / 4;
