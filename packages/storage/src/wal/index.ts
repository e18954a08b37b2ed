// The write-ahead log in etcd's format. See DESIGN.md in this folder.
export { committedIndex } from './committed.ts';
export { WalError, type WalErrorCode } from './errors.ts';
export { WalFileCheck } from './file-check.ts';
export { type InspectedRecord, inspectWal } from './inspect.ts';
export { SEGMENT_BYTES as WAL_SEGMENT_BYTES } from './limits.ts';
export { WalRemains } from './remains.ts';
export type {
  WalContents,
  WalOptions,
  WalPosition,
  WalSnapshotRecord,
  WalWarn,
} from './types.ts';
export { Wal, type WalCallback } from './wal.ts';
