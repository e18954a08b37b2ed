// The store for everything except the WAL: named buckets and batched commits, in LMDB or in memory.

export * from './auth-keys.ts';
export { type IndexPortion, memoryOfPortion, portionMarks, portionNumbers } from './index-portion.ts';
export { LmdbBackend, type LmdbBackendOptions } from './lmdb-backend.ts';
export type { OpenStoreFile } from './lmdb-environment.ts';
export { MemoryBackend, type MemoryBackendOptions } from './memory-backend.ts';
export type { PendingRevisions } from './pending-revisions.ts';
export { encodeRevisionKey, isTombstoneKey, mainOf, subOf } from './revision-key.ts';
export { SimulatedPages } from './simulated-pages.ts';
export { clearDefragmentation, roomForCopy, storeFilePath, storePlacement } from './store-directory.ts';
export { currentStoreFormat, StoreDamageError, type StoreFormat, StoreFormatError } from './store-format.ts';
export * from './types.ts';
export { recordCount, type StoreLayout } from './value-pieces.ts';
export { isWriterThreadInstalled } from './writer-thread.ts';
export { isGone, openSameFile } from './written-file.ts';
