// `@quorate/server/internal`: what the other workspaces use beyond the public API. The package does not export it.

export { tryElsewhere } from './api/dispatch/shedding.ts';
export { createGuard, guardService } from './api/ops/http-guard.ts';
export { createMetrics } from './api/ops/metrics.ts';
export { notifySystemd } from './api/ops/systemd-notify.ts';
export { flagTable } from './config/flag-table.ts';
export { helpText, usage } from './config/help.ts';
export { flagsPage, loadCommand, type ServerConfig } from './config/index.ts';
export type { ProxySettings } from './config/proxy-settings.ts';
export { lackingFlags } from './config/shared-flags.ts';
export { parseListenUrl } from './config/url-settings.ts';
export { parseWitnessUrl } from './config/witness-url.ts';
export type { ClusterMember } from './contracts/cluster-member.ts';
export {
  foundingOrigin,
  type MemberOrigin,
  type RosterChange,
  type Standing,
  UnusableData,
} from './contracts/healing.ts';
export type { ApplyResult, RaftOp, V2Result } from './contracts/member-api.ts';
export type { LogPosition, PeerReport } from './contracts/peer-report.ts';
export type { PeerReceiver, PeerSoftware, PeerTransport, TransportCluster } from './contracts/transport.ts';
export type { StoredObject, WitnessStore } from './contracts/witness-store.ts';
export { copyMember } from './datadir/copy-member.ts';
export { type DataPaths, dataPaths, lockDataDir } from './datadir/data-dir.ts';
export { describeAloneWrites } from './datadir/evidence/lost-holder.ts';
export { contentsOf } from './datadir/evidence/sibling-rules.ts';
export { expectNoLoss, takeInventory } from './datadir/inventory.ts';
export { readLog } from './datadir/read-log.ts';
export {
  CLEARABLE,
  migrateRecord,
  readHistory,
  readRecord,
  readRecordIfIntact,
  updateRecord,
  updateRecordInBackground,
} from './datadir/record.ts';
export type { MemberRecord } from './datadir/record-fields.ts';
export { expectNoRecovery, expectNotSuperseded } from './datadir/refusal.ts';
export { openReserves } from './datadir/space-reserve.ts';
export { type StoreFacts, scanFacts } from './datadir/store-facts.ts';
export { type RunningServer, startServer } from './embed/server.ts';
export { startAdjustedMember } from './embed/start-member.ts';
export { forcesNewCluster, recordForce } from './lifecycle/bootstrap/forgotten-force.ts';
export { openHistory } from './lifecycle/bootstrap/open-history.ts';
export { openReplayState, type ReplayState } from './lifecycle/bootstrap/replay-state.ts';
export type { RunningPeer } from './lifecycle/decision/observation.ts';
export { RunningInstance } from './lifecycle/instance/instance.ts';
export { listenAll } from './lifecycle/instance/listeners.ts';
export type { InstanceNetwork, InstancePorts, Platform } from './lifecycle/instance/platform.ts';
export { createShared } from './lifecycle/instance/shared.ts';
export { archivedMember } from './lifecycle/instance/start-archive.ts';
export { findPlace, RESTART } from './lifecycle/join/find-place.ts';
export { SurveyRoute } from './lifecycle/join/survey-route.ts';
export type { HealNetwork, Reception, Seeds } from './lifecycle/parts.ts';
export {
  type RecoverOptions,
  type Recovery,
  recoverMember,
  unusedCopyName,
} from './lifecycle/recover/recover.ts';
export {
  expectNoQuorum,
  type FormerPeers,
  NO_FORMER_PEERS,
} from './lifecycle/recover/running-quorum.ts';
export { watchSiblings } from './lifecycle/recover/sibling-watch.ts';
export { chooseSurvivor, needsRecovery, type Survivor, surveyMember } from './lifecycle/recover/survey.ts';
export { completeRecovery, recordRecovery, survivorPosition } from './lifecycle/recover/survivor-position.ts';
export type { Instance, InstanceEvents } from './lifecycle/route.ts';
export { LifecycleState } from './lifecycle/state.ts';
export { Supervisor } from './lifecycle/supervisor.ts';
export { memberTls } from './lifecycle/tls/tls.ts';
export { fatalLines, type LogLevel, silentLogger } from './logging/logger.ts';
export { ArchiveError } from './maintenance/archive/archive-error.ts';
export { isSameHistory, logMarks, restorableRanges, uploadedBases } from './maintenance/archive/catalog.ts';
export { describeMark, type Mark } from './maintenance/archive/format/names.ts';
export { archiveHoldsData } from './maintenance/archive/holds-data.ts';
export { RESTORE_RETRY_MS } from './maintenance/archive/limits.ts';
export { ArchiveReader, type ReadSpan } from './maintenance/archive/restore/archive-reader.ts';
export { decryptWith } from './maintenance/archive/restore/decryption.ts';
export {
  planRestore,
  type RestorePlan,
  spansWithRevision,
  type Target,
} from './maintenance/archive/restore/plan.ts';
export { type BaseContents, Playback } from './maintenance/archive/restore/playback.ts';
export {
  ancestorsOf,
  describeChoices,
  isRestorable,
  type Timeline,
  timelinesOf,
} from './maintenance/archive/restore/timelines.ts';
export { MemoryStore } from './maintenance/archive/stores/memory-store.ts';
export { openObjectStore } from './maintenance/archive/stores/open-store.ts';
export { EntryBuffer } from './maintenance/archive/upload/entry-buffer.ts';
export { objectWriter } from './maintenance/archive/upload/object-writer.ts';
export { Uploader } from './maintenance/archive/upload/uploader.ts';
export { startChecks } from './maintenance/corruption/checks.ts';
export { MemoryWitness } from './maintenance/witness/memory-witness.ts';
export { openWitnessStore } from './maintenance/witness/open-witness-store.ts';
export { hasV2Data, holdsKeyRequest } from './member/features/v2-support.ts';
export type { MemberSizes } from './member/host.ts';
export type { Member } from './member/member.ts';
export { findPeerUrls, isClusterFull } from './peer/discovery/find-peers.ts';
export type { AskHash, HashAnswer } from './peer/requests/hash.ts';
export { changeRoster, standingOf } from './peer/requests/healing-service.ts';
export { votersOf } from './peer/snapshot-files/conf-state.ts';
export { EXPORT_MARKER_SUFFIX, exportDatabase } from './peer/snapshot-files/downgrade-export.ts';
export { hasUnfinishedInstall } from './peer/snapshot-files/install.ts';
export { BACKUP_SUFFIX, databaseIndex } from './peer/snapshot-files/prepare.ts';
export { type RescuedLog, readRescuedLog } from './peer/snapshot-files/rescued-log.ts';
export { canonicalEntry } from './state/apply/canonical-entry.ts';
export { concernsBackendOnly, decodeEntry } from './state/apply/entry-decode.ts';
export { leaseKey } from './state/lease/lessor.ts';
export { LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION } from './state/lease/limits.ts';
export {
  CLUSTER_VERSION_PATH,
  Cluster,
  memberOfAttributesPath,
  storedMembers,
} from './state/membership/cluster.ts';
export { parseMemberContext } from './state/membership/cluster-member.ts';
export { REMOVED_TEXT, removedFromCluster } from './state/membership/removed.ts';
export { addedMembers, rolesOf } from './state/membership/roles.ts';
export { parseInitialCluster } from './state/membership/urls.ts';
export type { Version } from './state/membership/version.ts';
export {
  clusterVersionText,
  compareVersions,
  parseVersion,
  V2_IS_OURS_VERSION,
  V3_MEMBERSHIP_VERSION,
} from './state/membership/version.ts';
export { isOneBelow } from './state/membership/version-decision.ts';
