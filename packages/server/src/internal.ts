// `@quorate/server/internal`: what the other workspaces use beyond the public API. The package does not export it.

export { decodeEntry } from './apply/entry-decode.ts';
export { ArchiveError } from './archive/archive-error.ts';
export { isSameHistory, restorableRanges, uploadedBases } from './archive/catalog.ts';
export { describeMark, type Mark } from './archive/format/names.ts';
export { archiveHoldsData } from './archive/holds-data.ts';
export { RESTORE_RETRY_MS } from './archive/limits.ts';
export { ArchiveReader, type ReadSpan } from './archive/restore/archive-reader.ts';
export { decryptWith } from './archive/restore/decryption.ts';
export { planRestore, type RestorePlan, spansWithRevision, type Target } from './archive/restore/plan.ts';
export { type BaseContents, Playback } from './archive/restore/playback.ts';
export { describeChoices, isRestorable, type Timeline, timelinesOf } from './archive/restore/timelines.ts';
export { MemoryStore } from './archive/stores/memory-store.ts';
export { openObjectStore } from './archive/stores/open-store.ts';
export { EntryBuffer } from './archive/upload/entry-buffer.ts';
export { objectWriter } from './archive/upload/object-writer.ts';
export { Uploader } from './archive/upload/uploader.ts';
export { rolesOf } from './bootstrap/force-new-cluster.ts';
export { forcesNewCluster, recordForce } from './bootstrap/forgotten-force.ts';
export { openHistory } from './bootstrap/open-history.ts';
export { openReplayState, type ReplayState } from './bootstrap/replay-state.ts';
export { withFlagDefaults } from './config/flag-fields.ts';
export { flagTable } from './config/flag-table.ts';
export { helpText, usage } from './config/help.ts';
export { flagsPage } from './config/index.ts';
export { parseListenUrl } from './config/url-settings.ts';
export type { MemberOrigin, RosterChange, Standing } from './contracts/healing.ts';
export { startChecks } from './corruption/checks.ts';
export { copyMember } from './datadir/copy-member.ts';
export { type DataPaths, dataPaths, lockDataDir } from './datadir/data-dir.ts';
export { readRecoveryRecord, writeRecoveryRecord } from './datadir/recovery-record.ts';
export { sideFile } from './datadir/side-files.ts';
export { findPeerUrls, isClusterFull } from './discovery/find-peers.ts';
export { tryElsewhere } from './dispatch/shedding.ts';
export { RunningInstance } from './lifecycle/instance/instance.ts';
export { listenAll } from './lifecycle/instance/listeners.ts';
export type { InstanceNetwork, InstancePorts, Platform } from './lifecycle/instance/platform.ts';
export { createShared } from './lifecycle/instance/shared.ts';
export { archivedMember } from './lifecycle/instance/start-archive.ts';
export { flagsRoute } from './lifecycle/join/flags-route.ts';
export { HealRoute } from './lifecycle/join/heal-route.ts';
export type { RunningPeer } from './lifecycle/join/observation.ts';
export type { HealNetwork, Reception, Seeds } from './lifecycle/parts.ts';
export { checkFirstStart } from './lifecycle/recover/first-start.ts';
export {
  type RecoverOptions,
  type Recovery,
  recoverMember,
  unusedCopyName,
} from './lifecycle/recover/recover.ts';
export { checkQuorumIsLost } from './lifecycle/recover/running-quorum.ts';
export { watchSiblings } from './lifecycle/recover/sibling-watch.ts';
export { chooseSurvivor, needsRecovery, type Survivor, surveyMember } from './lifecycle/recover/survey.ts';
export { survivorPosition } from './lifecycle/recover/survivor-position.ts';
export type { Instance, InstanceEvents } from './lifecycle/route.ts';
export { LifecycleState } from './lifecycle/state.ts';
export { Supervisor } from './lifecycle/supervisor.ts';
export type { Member } from './member/member.ts';
export { storedMembers } from './membership/cluster.ts';
export { REMOVED_TEXT, removedFromCluster } from './membership/removed.ts';
export { parseInitialCluster } from './membership/urls.ts';
export { createGuard, restrictsOrigins } from './ops/http-guard.ts';
export { createMetrics } from './ops/metrics.ts';
export { notifySystemd } from './ops/systemd-notify.ts';
export type { AskHash, HashAnswer } from './peer/requests/hash.ts';
export { changeRoster, standingOf } from './peer/requests/healing-service.ts';
export { switchBack } from './switch-back/switch-back.ts';
export { memberTls } from './tls/tls.ts';
