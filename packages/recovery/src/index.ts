// Repairs, restores and converts the files of a stopped member. It takes options and returns results; see ../DESIGN.md.

export type { Searched } from './archive/archive-history.ts';
export { ArchiveHistory } from './archive/archive-history.ts';
export { BUMP_STEP } from './archive/bump.ts';
export { replayArchive } from './archive/replay-archive.ts';
export { verifySpans } from './archive/verify-spans.ts';
export type { OpenArchive } from './archive/workspace.ts';
export { Workspace } from './archive/workspace.ts';
export { editRecord } from './edit-record.ts';
export type { LogFields, Observer } from './observer.ts';
export { keepOwnership } from './ownership.ts';
export { RecoveryError } from './recovery-error.ts';
export { RESYNC_ADVICE } from './repair/doubts.ts';
export {
  type Candidate,
  chooseCandidate,
  type Inspection,
  inspectMember,
  surveyInspected,
} from './repair/inspect.ts';
export { aloneWritesOf, checkSurvivor, recoverSurvivor } from './repair/lost-quorum.ts';
export type { QuorumRecovery, RepairReport } from './repair/repair.ts';
export { repairMember } from './repair/repair.ts';
export { finishRescue } from './restore/finish-rescue.ts';
export { restoreSnapshot } from './restore/restore-snapshot.ts';
export type { SourceOptions } from './restore/restore-source.ts';
export { openRestoreSource } from './restore/restore-source.ts';
export type { RestoreTarget } from './restore/restore-target.ts';
export { findRestoreTarget } from './restore/restore-target.ts';
export { isV3Request, v2StoreOf } from './restore/split-log.ts';
export { countV2Backup, missingV2Text, v2BackupOf } from './restore/v2-backup.ts';
export { encodeV2Store } from './restore/v2-tree.ts';
export type { HoldOptions, StoppedMember } from './stopped-member.ts';
export { holdDirectory } from './stopped-member.ts';
export { encodeVoters, exportSnapshot, writeSnapshotFile } from './store/export-snapshot.ts';
export { hashFile } from './store/hash-file.ts';
export { loadStore } from './store/load.ts';
export { convertStore, defragmentStore, setStorageVersion } from './store/rewrite-store.ts';
export { verifyMember } from './store/verify-member.ts';
export { currentEntries, scanWal } from './store/wal-scan.ts';
export { switchBack } from './switch-back/switch-back.ts';
