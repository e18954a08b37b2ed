// Snapshot files in etcd's format. See DESIGN.md in this folder.
export { findNewestSnapshot, type SnapPosition } from './find-snapshot.ts';
export { type MemberLog, readMemberLog } from './member-log.ts';
export { decodeSnapFile, SnapFileError } from './snap-file.ts';
export {
  Snapshotter,
  type SnapshotterOptions,
  type SnapWarn,
  snapDatabaseName,
  snapFileIndex,
  snapFileName,
} from './snapshotter.ts';
