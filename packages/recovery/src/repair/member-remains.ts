/** What is left of a stopped member, read without changing its files. See DESIGN.md. */
import { FatalError, hex64, isBadSector, systemClock, utf8Text } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { type Entry, type RaftSnapshot, WalMetadata } from '@quorate/proto';
import {
  addedMembers,
  Cluster,
  type ClusterMember,
  type DataPaths,
  parseMemberContext,
  readHistory,
  rolesOf,
  type StoreFacts,
  scanFacts,
  takeInventory,
} from '@quorate/server/internal';
import {
  findNewestSnapshot,
  type History,
  MemoryBackend,
  readMemberLog,
  type Salvage,
  type StoreCommit,
  StoreDamageError,
  StoreRemains,
  salvageStore,
  snapFileIndex,
  storeFilePath,
  Wal,
  WalRemains,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { pastBadSectors } from './bad-sectors.ts';

export interface Damage {
  readonly store: string | undefined;
  /** The damage to the WAL, or to the `.snap` file from which it continues. */
  readonly log: string | undefined;
}

export type UsableLog = Pick<WalRemains, 'entries' | 'gaps'>;

export interface MemberRemains {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly history: History | undefined;
  /** Every possible member, according to the snapshot, the later entries and the store. */
  readonly members: readonly ClusterMember[];
  /**
   * The index of the last entry that a restore wrote, and of the last that a restore or a recovery wrote; 0 if the WAL shows
   * none.
   */
  readonly restoredAt: number;
  readonly offlineChangeAt: number;
  readonly wal: WalRemains;
  /** The part of the WAL that a replay may use. */
  readonly log: UsableLog;
  /** The newest readable `.snap` file. */
  readonly snapshot: RaftSnapshot | undefined;
  /** The caller closes it. */
  readonly store: StoreRemains;
  /** The last index that the WAL has, and the highest that any file mentions. */
  readonly walIndex: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export interface FileCheck {
  /** Undefined if a start can use the files. */
  readonly damage: Damage | undefined;
  /** The IDs of members whose addition is in the log, but was refused. */
  readonly refused?: readonly bigint[];
}

/** @throws StoreFormatError, DiskError (rejects) */
export async function checkFiles(paths: DataPaths): Promise<FileCheck> {
  const { backendDir, walDir, snapDir } = paths;
  const facts = await scanFacts(storeFilePath(backendDir)).catch((error: unknown) => {
    if (error instanceof StoreDamageError) return error;
    throw error;
  });
  // Unlike a start, this also reads the segments before the newest snapshot.
  const found = takeInventory(nodeDisk, paths, facts, () =>
    readMemberLog(nodeDisk, walDir, snapDir, { ignoresTornTail: true }),
  );
  // Treat a missing store as damage. A start may rebuild it from the log, but a recovery needs it now.
  const store = nodeDisk.stat(backendDir) === undefined ? 'it is missing' : found.lostStore?.detail;
  let log = found.continuesFromStore === true ? undefined : found.lostLog?.detail;
  const refused =
    facts instanceof StoreDamageError ? [] : refusedAdditions(found.log?.contents.entries ?? [], facts);
  if (found.log !== undefined) {
    const { snapshot, contents } = found.log;
    const last = contents.entries.at(-1)?.index ?? snapshot?.metadata.index ?? 0;
    // A start treats a zeroed sector as the end of the log, so look for records after it. This matters only in a cluster of one,
    // because otherwise the peers have the remaining entries.
    const isAlone = membersOf(snapshot, contents.entries).filter((id) => !refused.includes(id)).length <= 1;
    try {
      if (isAlone && new WalRemains(nodeDisk, walDir).lastIndex > last)
        log = `it has unreadable records after index ${last}`;
    } catch (error) {
      if (!isBadSector(error)) throw error;
      log = error.message;
    }
  }
  return { damage: (store ?? log) === undefined ? undefined : { store, log }, refused };
}

/** An addition was refused if the store has applied it and has no record of the member. A later entry may repeat it with the same ID. */
function refusedAdditions(entries: readonly Entry[], { position, members, removed }: StoreFacts): bigint[] {
  if (members.length === 0) return [];
  const pending = rolesOf(
    undefined,
    entries.filter(({ index }) => index > position.index),
  );
  const known = [...members, ...removed];
  return [...rolesOf(undefined, entries).keys()].filter(
    (id) => !pending.has(id) && !known.includes(hex64(id)),
  );
}

/** @throws FatalError unless the files are those of one member */
export function readRemains({ memberDir, walDir, snapDir, backendDir }: DataPaths): MemberRemains {
  const disk = pastBadSectors(nodeDisk);
  const wal = new WalRemains(disk, walDir);
  const stored = readHistory(nodeDisk, memberDir);
  const { nodeID: memberId, clusterID: clusterId } = wal.metadata
    ? WalMetadata.decode(wal.metadata)
    : { nodeID: stored?.memberId, clusterID: stored?.clusterId };
  if (!Wal.exists(nodeDisk, walDir) || memberId === undefined || clusterId === undefined) {
    throw new FatalError(
      `there is no usable WAL in ${walDir}. Check --wal-dir, and that its disk is mounted. If the WAL is lost, run "etcdutl snapshot restore" on a backup, or with --skip-hash-check on the store file`,
    );
  }
  if (stored !== undefined && (stored.memberId !== memberId || stored.clusterId !== clusterId))
    throw new FatalError(`the WAL in ${walDir} belongs to another member than ${memberDir}; check --wal-dir`);
  const history = stored?.history;
  const found = findNewestSnapshot(disk, snapDir);
  const snapshot =
    found?.metadata && found.data.length > 0 && fitsLog(wal, found.metadata) ? found : undefined;
  const store = new StoreRemains(storeFilePath(backendDir));
  const walIndex = Math.max(wal.lastIndex, wal.snapshots.at(-1)?.index ?? 0);
  const mentioned = [
    ...nodeDisk.list(snapDir).map(snapFileIndex),
    ...(store.format === 1 ? [] : store.applied.map(({ index }) => index)),
  ];
  const lastIndex = mentioned.reduce(
    (most, index) => (index > most ? index : most),
    Math.max(walIndex, wal.hardState.commit),
  );
  const offlineChangeAt = lastOfflineChange(wal, history);
  const founding = wal.confChanges.findLast(({ term }) => term === 1)?.index ?? 0;
  const isRestored = history?.kind === 'restored' || wal.snapshots.some(({ index }) => index === founding);
  return {
    memberId,
    clusterId,
    history,
    members: withStoredMembers(loggedMembers(snapshot, wal), wal, store),
    restoredAt: isRestored ? founding : 0,
    offlineChangeAt,
    wal,
    log: logAfter(wal, offlineChangeAt),
    snapshot,
    store,
    walIndex,
    lastIndex,
    lastTerm: Math.max(wal.termAt(wal.lastIndex) ?? 1, snapshot?.metadata?.term ?? 0),
  };
}

function loggedMembers(snapshot: RaftSnapshot | undefined, { confChanges }: WalRemains): ClusterMember[] {
  const v2 = new V2Store();
  if (snapshot !== undefined) v2.recover(snapshot.data);
  const backend = new MemoryBackend({ clock: systemClock, onError: () => {} });
  const cluster = new Cluster({ localId: 0n, clusterId: 0n, v2, backend });
  cluster.recover();
  const records = [...cluster.members(), ...addedMembers(confChanges)];
  const promoted = rolesOf(undefined, confChanges);
  return membersOf(snapshot, confChanges).flatMap((id) => {
    const member = records.find((one) => one.id === id);
    return member ? { ...member, isLearner: member.isLearner && promoted.get(id) !== 'voter' } : [];
  });
}

/** Keeps the first record of each member. It is a voter if any record says so, because a voter never becomes a learner again. */
export function mergeMembers(records: readonly ClusterMember[]): ClusterMember[] {
  const members = new Map<bigint, ClusterMember>();
  for (const record of records) {
    const first = members.get(record.id) ?? record;
    members.set(record.id, { ...first, isLearner: first.isLearner && record.isLearner });
  }
  return [...members.values()];
}

/** Aborts the repair. Trying another base would not make it safe. */
export class Refusal extends FatalError {}

/** False if the WAL has another term at that index. Go etcd 3.4 stores no term. */
export function fitsLog(wal: WalRemains, { index, term }: { index: number; term: number }): boolean {
  return term === 0 || (wal.termAt(index) ?? term) === term;
}

function logAfter(wal: WalRemains, since: number): UsableLog {
  return {
    entries: (after, last) => wal.entries(Math.max(after, since), last),
    gaps(after, last) {
      const gaps = wal.gaps(Math.max(after, since), last);
      const end = Math.min(since, last);
      if (after >= end) return gaps;
      const adjoining = gaps[0]?.first === end + 1 ? gaps.shift() : undefined;
      return [{ first: after + 1, last: adjoining?.last ?? end }, ...gaps];
    },
  };
}

/**
 * Corrects the logged members with those in the store. The WAL may have lost the entries that added a member. Also, a refused
 * `member add` looks like any other in the log, and only a store that has applied it shows that no member was added.
 */
function withStoredMembers(logged: ClusterMember[], wal: WalRemains, store: StoreRemains): ClusterMember[] {
  const [commit] = store.commits;
  if (commit === undefined || store.format === 1) return logged;
  const { salvage, members } = surveyCommit(store, commit);
  const changedAt = Math.max(wal.confChanges.at(-1)?.index ?? 0, wal.snapshots.at(-1)?.index ?? 0);
  const isProof =
    members.length > 0 &&
    !salvage.damagedBuckets.includes('members') &&
    (salvage.position?.index ?? -1) >= changedAt;
  return isProof ? members : mergeMembers([...logged, ...members]);
}

/** What a salvage of that commit would find. */
export function surveyCommit(
  store: StoreRemains,
  commit: StoreCommit | undefined,
): {
  commit: StoreCommit | undefined;
  salvage: Salvage;
  members: ClusterMember[];
  authRevision: Buffer | undefined;
} {
  const members: ClusterMember[] = [];
  let authRevision: Buffer | undefined;
  const append = (bucket: string, key: Buffer, value: Buffer): void => {
    if (bucket === 'auth' && String(key) === 'authRevision') authRevision = value;
    if (bucket === 'members' && store.format !== 1) members.push(parseMemberContext(utf8Text(value)).member);
  };
  const salvage = salvageStore(store, commit, { builder: { append, put: () => {} } });
  if (salvage.damagedBuckets.includes('auth')) authRevision = undefined;
  return { commit, salvage, members, authRevision };
}

function membersOf(snapshot: RaftSnapshot | undefined, entries: readonly Entry[]): bigint[] {
  const { index: after = 0, confState } = snapshot?.metadata ?? {};
  const roles = rolesOf(
    confState,
    entries.filter(({ index }) => index > after),
  );
  return [...roles].flatMap(([id, role]) => (role === 'removed' ? [] : [id]));
}

/**
 * The index of the last restore or recovery, or 0. These change the store without a log entry, so no replay may cross that index.
 * Both end with a snapshot at a membership change, which for a restore is in term 1.
 */
function lastOfflineChange({ confChanges, snapshots }: WalRemains, history: History | undefined): number {
  if (history?.kind === 'founded') return 0;
  const changes = confChanges.filter(({ term }) => term === 1 || history?.kind !== 'restored');
  const marked = changes.findLast(({ index }) => snapshots.some((snapshot) => snapshot.index === index));
  // After a restore, fall back to the last change in term 1, because the snapshot's WAL record may be damaged.
  return (marked ?? (history?.kind === 'restored' ? changes.at(-1) : undefined))?.index ?? 0;
}
