// Internals that earlier releases exported. They keep working, gain no names, and only index.ts imports this file.

import { createGuard, restrictsOrigins } from './api/ops/http-guard.ts';
import { notifySystemd } from './api/ops/systemd-notify.ts';
import { flagTable } from './config/flag-table.ts';
import { helpText, usage } from './config/help.ts';
import { parseListenUrl } from './config/url-settings.ts';
import { dataPaths, lockDataDir } from './datadir/data-dir.ts';
import { Healer } from './lifecycle/healer.ts';
import { listenAll } from './lifecycle/instance/listeners.ts';
import { checkQuorumIsLost } from './lifecycle/recover/running-quorum.ts';
import { chooseSurvivor, needsRecovery, surveyMember } from './lifecycle/recover/survey.ts';
import { memberTls } from './lifecycle/tls/tls.ts';
import { ArchiveError } from './maintenance/archive/archive-error.ts';
import { isSameHistory, restorableRanges, uploadedBases } from './maintenance/archive/catalog.ts';
import { describeMark } from './maintenance/archive/format/names.ts';
import { archiveHoldsData } from './maintenance/archive/holds-data.ts';
import { ArchiveReader } from './maintenance/archive/restore/archive-reader.ts';
import { decryptWith } from './maintenance/archive/restore/decryption.ts';
import { planRestore } from './maintenance/archive/restore/plan.ts';
import { Playback, type PlaybackState } from './maintenance/archive/restore/playback.ts';
import { MemoryStore } from './maintenance/archive/stores/memory-store.ts';
import { openObjectStore } from './maintenance/archive/stores/open-store.ts';
import { EntryBuffer } from './maintenance/archive/upload/entry-buffer.ts';
import { objectWriter } from './maintenance/archive/upload/object-writer.ts';
import { Uploader } from './maintenance/archive/upload/uploader.ts';
import { findPeerUrls, isClusterFull } from './peer/discovery/find-peers.ts';
import {
  archivedMember,
  changeRoster,
  openReplayState,
  recoverMember,
  standingOf,
} from './released/support.ts';

/** @deprecated Internal to Quorate. */
export { flagsPage } from './config/index.ts';
/** @deprecated Internal to Quorate. */
export type { AskHash, HashAnswer } from './peer/requests/hash.ts';
/** @deprecated Internal to Quorate. */
export { startChecks } from './released/support.ts';
/** @deprecated Internal to Quorate. */
export { REMOVED_TEXT, removedFromCluster } from './state/membership/removed.ts';

/** @deprecated Internal to Quorate. */
export const archiveSupport = {
  ArchiveError,
  isSameHistory,
  restorableRanges,
  uploadedBases,
  describeMark,
  archiveHoldsData,
  ArchiveReader,
  decryptWith,
  planRestore,
  Playback,
  MemoryStore,
  openObjectStore,
  EntryBuffer,
  objectWriter,
  Uploader,
  openReplayState,
  archivedMember,
} as const;
export declare namespace archiveSupport {
  type ArchiveError = import('./maintenance/archive/archive-error.ts').ArchiveError;
  type Mark = import('./maintenance/archive/format/names.ts').Mark;
  type ArchiveReader = import('./maintenance/archive/restore/archive-reader.ts').ArchiveReader;
  type ReadSpan = import('./maintenance/archive/restore/archive-reader.ts').ReadSpan;
  type RestorePlan = import('./maintenance/archive/restore/plan.ts').RestorePlan;
  type Target = import('./maintenance/archive/restore/plan.ts').Target;
  type BaseContents = import('./maintenance/archive/restore/playback.ts').BaseContents;
  type Playback<State extends PlaybackState> =
    import('./maintenance/archive/restore/playback.ts').Playback<State>;
  type MemoryStore = import('./maintenance/archive/stores/memory-store.ts').MemoryStore;
  type EntryBuffer = import('./maintenance/archive/upload/entry-buffer.ts').EntryBuffer;
  type Uploader = import('./maintenance/archive/upload/uploader.ts').Uploader;
  type ReplayState = import('./released/support.ts').ReplayState;
}

/** @deprecated Internal to Quorate. */
export const commandSupport = {
  flagTable,
  helpText,
  usage,
  parseListenUrl,
  findPeerUrls,
  isClusterFull,
  listenAll,
  createGuard,
  restrictsOrigins,
  notifySystemd,
  memberTls,
} as const;

/** @deprecated Internal to Quorate. */
export const healSupport = { dataPaths, lockDataDir, Healer, changeRoster, standingOf } as const;
export declare namespace healSupport {
  type MemberOrigin = import('./contracts/healing.ts').MemberOrigin;
  type RosterChange = import('./contracts/healing.ts').RosterChange;
  type Standing = import('./contracts/healing.ts').Standing;
  type DataPaths = import('./datadir/data-dir.ts').DataPaths;
  type RunningPeer = import('./lifecycle/join/observation.ts').RunningPeer;
  type Healer<S extends Started> = import('./lifecycle/healer.ts').Healer<S>;
  type Started = import('./lifecycle/healer.ts').Started;
  type HealNetwork = import('./lifecycle/parts.ts').HealNetwork;
  type Reception = import('./lifecycle/parts.ts').Reception;
  type Seeds = import('./lifecycle/parts.ts').Seeds;
}

/** @deprecated Internal to Quorate. */
export const recoverSupport = {
  recoverMember,
  checkQuorumIsLost,
  chooseSurvivor,
  needsRecovery,
  surveyMember,
} as const;
export declare namespace recoverSupport {
  type RecoverOptions = import('./released/support.ts').RecoverOptions;
  type Recovery = import('./lifecycle/recover/recover.ts').Recovery;
  type Survivor = import('./lifecycle/recover/survey.ts').Survivor;
}
