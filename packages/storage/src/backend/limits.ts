// Bounds of the backend.
import { tunable } from '@quorate/base';

/** A commit is due this long after the first uncommitted write, as etcd's backend-batch-interval. */
export const defaultCommitIntervalMs = 100;
/** A commit is due when this many records wait, as etcd's backend-batch-limit. */
export let defaultCommitRecords = 10_000;
/** A new buffer for a commit has this multiple of the size needed, so that the next commits fit too, */
export const commitBufferGrowth = 1.5;
/** and at least this size. */
export let minCommitBufferBytes = 128 * 1024;
/** A buffer is dropped when it is more than this many times as large as a new one would be. */
export const maxCommitBufferSlack = 8;
/** A larger buffer is not reused: V8 would count each arrival as growth, and run a full collection of the writer's heap. */
export let maxReusedCommitBytes = 4 * 2 ** 20;
/** The number of free buffers to keep: as many as there are usually commits in flight. */
export let maxFreeCommitBuffers = 2;
/** Longest key LMDB takes with 4 KiB pages. */
export const maxKeyBytes = 1978;
/** The smallest map of the data file where address space is unlimited: twice the default quota. It grows with the file. */
export let defaultMapSizeBytes = 4 * 2 ** 30;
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
/** lmdb loads no more of its list of free pages than this, plus one record. A commit's time is quadratic in what is loaded. */
export let maxLoadedFreeEntries = 5000;
/** An open snapshot delays scheduled commits by this share of its age, */
export const snapshotAgeDelayShare = 0.1;
/** but not for longer than this, */
export const maxCommitDelayMs = 5000;
/** and only while fewer bytes than this wait. */
export let delayedCommitBytes = 2 ** 20;
/** A leaf that is at most this full after removals is merged with a neighbour that has room, even one without removals. */
export const neighbourFillShare = 0.7;
/** Moving many small records is slow. If a merge of leaves would keep more than this many records for each page that it saves, */
export const maxSurvivorsPerSavedLeaf = 8;
/** the merge happens only once a leaf is less full than this, as in Go etcd. */
export const sparseLeafShare = 0.25;
/** Bytes that the writer hashes before it looks at its messages again. */
export let hashSliceBytes = 2 ** 20;
/** A hash in the background has slices of this size instead, */
export let pacedHashSliceBytes = 2 ** 18;
/** with this pause after each. */
export const hashPauseMs = 5;
/** The hash keeps freed pages from being reused, so it stops pausing after this time, */
export const maxPacedHashMs = 2000;
/** or when this many bytes have been committed meanwhile. */
export let maxPacedHashCommitBytes = 2 * 2 ** 20;
/** Revisions in one portion while the index is rebuilt, */
export let indexPortionRecords = 8192;
/** or bytes of their keys, */
export let indexPortionKeyBytes = 4 * 2 ** 20;
/** and how many portions are asked for ahead. */
export let indexPortionsAhead = 4;
/** A defragmentation copies record by record, which is slower than page by page, if that saves this share of the store. */
export let repackSlackShare = 0.1;
/** Records moved by one transaction when a defragmented copy catches up, */
export let defragmentSliceRecords = 20_000;
/** or bytes of them. */
export let defragmentSliceBytes = 8 * 2 ** 20;
/** Records read through the range interface of LMDB at a time. */
export let readChunkRecords = 1_000;
/** How often a defragmentation checks whether open snapshots have been closed. */
export const defragmentPollMs = 20;
/** Records that are verified together are copied into buffers of this size, */
export let checksumChainBytes = 32 * 1024;
/** unless they are longer than this. */
export let maxChainedRecordBytes = checksumChainBytes / 4;
/** The pages that uncommitted removals copy may take this share of the free disk space. Three commits pass before any is reused. */
export let removalSpaceShare = 1 / 16;
/**
 * The store's free pages count as space for removals, up to this multiple of the free disk space, so that three commits fit even
 * without them.
 */
export const maxFreePagesFactor = 3;
/** A removal copies its leaf page, and perhaps a neighbour or a branch. */
export const pagesPerRemoval = 2;
/** The pages that the removals of one commit copy may take this share of the store's file, */
export let removalFileShare = 1 / 32;
/** plus this share of its free pages. */
export let removalFreePagesShare = 1 / 4;
/** These shares allow at most this many, because lmdb later loads all the pages that one commit has freed, in quadratic time. */
export let maxRemovalsPerCommit = 3000;
/** A transaction removes at most this size of values in pieces, for the same reason. */
export let maxRemovedBytesPerTransaction = 32 * 2 ** 20;
/** A commit may always have this many removals, */
export let minRemovalsPerCommit = 250;
/** or this many for each new revision in it, so that a compaction outpaces the writes on a slow disk. */
export const removalsPerAppend = 2;
/** With less free disk space nothing is removed, */
export const minRemovalSpaceBytes = 2 ** 20;
/** or with less than this while a reader keeps freed pages from being reused. */
export const minPinnedRemovalSpaceBytes = 128 * 2 ** 20;
/** LMDB reports a partial write as an I/O error. With less free space than this, the cause is a full disk. */
export const fullDiskBytes = 2 ** 20;
/** A commit that waits for disk space measures it this often, */
export const spacePollMs = 200;
/** and is retried after this many polls even without more space, because a quota or a reader may have been the cause. */
export const spacePollsPerRetry = 50;
/** A read of one record that takes this long is checked for a page fault. */
export let slowReadMs = 0.1;
/** The store is cold after this many such reads in a row had one, since a single fault may be another thread's, */
export let coldAfterFaults = 2;
/** and until no fetch has needed the disk for this long. */
export const coldForMs = 2000;
/** Beyond this many pending fetches, reads wait for the disk on the member's thread, which slows their clients down. */
export let maxPendingFetches = 4096;
/** The thread that fetches pages exits after this time without work. */
export const fetchThreadIdleMs = 30_000;
/** When Quorate runs as a command, reads wait for that thread to load until this long after its start. */
export const fetchThreadLoadMs = 500;

/** Rounds in which a defragmented copy catches up. The rest, whatever its size, is copied while commits wait. */
export let maxDefragmentRounds = 8;

tunable({ defaultCommitRecords }, (value) => (defaultCommitRecords = value));
tunable({ minCommitBufferBytes }, (value) => (minCommitBufferBytes = value));
tunable({ maxReusedCommitBytes }, (value) => (maxReusedCommitBytes = value));
tunable({ maxFreeCommitBuffers }, (value) => (maxFreeCommitBuffers = value));
tunable({ defaultMapSizeBytes }, (value) => (defaultMapSizeBytes = value));
tunable({ maxLoadedFreeEntries }, (value) => (maxLoadedFreeEntries = value));
tunable({ delayedCommitBytes }, (value) => (delayedCommitBytes = value));
tunable({ hashSliceBytes }, (value) => (hashSliceBytes = value));
tunable({ pacedHashSliceBytes }, (value) => (pacedHashSliceBytes = value));
tunable({ maxPacedHashCommitBytes }, (value) => (maxPacedHashCommitBytes = value));
tunable({ indexPortionRecords }, (value) => (indexPortionRecords = value));
tunable({ indexPortionKeyBytes }, (value) => (indexPortionKeyBytes = value));
tunable({ indexPortionsAhead }, (value) => (indexPortionsAhead = value));
tunable({ repackSlackShare }, (value) => (repackSlackShare = value));
tunable({ defragmentSliceRecords }, (value) => (defragmentSliceRecords = value));
tunable({ defragmentSliceBytes }, (value) => (defragmentSliceBytes = value));
tunable({ readChunkRecords }, (value) => (readChunkRecords = value));
tunable({ checksumChainBytes }, (value) => (checksumChainBytes = value));
tunable({ maxChainedRecordBytes }, (value) => (maxChainedRecordBytes = value));
tunable({ removalSpaceShare }, (value) => (removalSpaceShare = value));
tunable({ removalFileShare }, (value) => (removalFileShare = value));
tunable({ removalFreePagesShare }, (value) => (removalFreePagesShare = value));
tunable({ maxRemovalsPerCommit }, (value) => (maxRemovalsPerCommit = value));
tunable({ maxRemovedBytesPerTransaction }, (value) => (maxRemovedBytesPerTransaction = value));
tunable({ minRemovalsPerCommit }, (value) => (minRemovalsPerCommit = value));
tunable({ slowReadMs }, (value) => (slowReadMs = value));
tunable({ coldAfterFaults }, (value) => (coldAfterFaults = value));
tunable({ maxPendingFetches }, (value) => (maxPendingFetches = value));
tunable({ maxDefragmentRounds }, (value) => (maxDefragmentRounds = value));
