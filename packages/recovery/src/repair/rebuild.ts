/** Builds a damaged member's state in a workspace, from the best base that works, and finds what is in doubt. */
import { mkdirSync } from 'node:fs';
import { emptyBytes } from '@quorate/base';
import { rmSync } from '@quorate/host';
import {
  AlarmAction,
  AlarmMember,
  AlarmRequest,
  AlarmType,
  type Entry,
  EntryType,
  InternalRaftRequest,
} from '@quorate/proto';
import { ArchiveError, contentsOf, type ReplayState, storedMembers } from '@quorate/server/internal';
import {
  type Backend,
  bumpRevision,
  mainOf,
  type RevisionRange,
  readMeta,
  type StorePosition,
  StoreRemains,
  storeFilePath,
  writeConsistentIndex,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { type OpenArchive, Workspace } from '../archive/workspace.ts';
import type { Observer } from '../observer.ts';
import { type Backup, placeBackup } from './backup.ts';
import { archiveBase, type Base, basesOf, foreign, type PeerStore, peerBases } from './bases.ts';
import { type Copy, storeCopy } from './copies.ts';
import { keysInDoubt, restoreLeases } from './doubtful-keys.ts';
import { laterRevisionsDoubt, RESYNC_ADVICE, rangesText, salvageDoubts } from './doubts.ts';
import { fitsLog, type MemberRemains, Refusal } from './member-remains.ts';
import { leaveAlone, withoutUnknownMembers } from './membership.ts';
import { applyEntries, findConflict, UnusableBase, withBackend, withState } from './scratch-store.ts';

const AUTH_ENABLED_KEY = Buffer.from('authEnabled');

interface Sources {
  readonly archive: OpenArchive | undefined;
  readonly backup: Backup | undefined;
  readonly peers: readonly PeerStore[];
}

export interface Rebuilt {
  readonly base: Base;
  /** Sentences for the operator. Empty if the result is complete. */
  readonly doubts: readonly string[];
  /** The final revision. It includes the bump if the result is incomplete or the member has left a cluster. */
  readonly revision: number;
  readonly position: StorePosition;
  readonly v2: Uint8Array;
  /**
   * A fingerprint of the rebuilt data (`contentsOf`). The recovered member later uses it to tell whether it has accepted writes
   * since.
   */
  readonly contents: string;
  /** The members before the repair, which removes all but this one. */
  readonly members: ReturnType<ReplayState['members']>;
  /** Entries that the store has applied after those of the WAL. */
  readonly appended: readonly Entry[];
}

interface Attempt {
  readonly observer: Observer;
  readonly remains: MemberRemains;
  readonly base: Base;
  readonly backend: Backend;
  readonly copies: readonly Copy[];
  readonly doubts: string[];
  /** The revisions of which the result may lack records. */
  readonly doubtful: RevisionRange[];
  /** The highest revision in the damaged store; 0 if none is readable. */
  readonly storedRevision: number;
}

/** The replay contradicts the damaged store, so no later base can be complete either. */
class Contradiction extends UnusableBase {}

/** Leaves the store in the workspace. @throws FatalError, ArchiveError (rejects) */
export async function rebuild(
  remains: MemberRemains,
  sources: Sources,
  workspace: Workspace,
  bump: number,
): Promise<Rebuilt> {
  const backup = sources.backup && placeBackup(remains, sources.backup, bump);
  const archive = sources.archive && archiveBase(remains, sources.archive);
  const copies = [backup, ...sources.peers].flatMap((one) => one?.copy ?? []);
  const given = [archive, backup?.base, ...peerBases(remains, sources.peers, copies)].flatMap(
    (base) => base ?? [],
  );
  const rebuilt = await tryBases(remains, given, copies, workspace, bump);
  if (rebuilt.doubts.length === 0 || archive === undefined) return rebuilt;
  if (remains.log.gaps(archive.index ?? 0, remains.lastIndex).length === 0) return rebuilt;

  // Try again with the archive as a source of lost records, which it may have even if it ends before the WAL begins. This needs a
  // download, so it comes last.
  mkdirSync(workspace.path('archive'));
  const download = new Workspace(workspace.path('archive'), workspace.observer);
  let store: StoreRemains | undefined;
  try {
    const v2 = await archive.load(download);
    store = new StoreRemains(storeFilePath(download.storeDirectory));
    const copy = storeCopy('the archive', store, archive.unproven);
    return copy ? await tryBases(remains, given, [...copies, { ...copy, v2 }], workspace, bump) : rebuilt;
  } catch (error) {
    if (store !== undefined || !(error instanceof ArchiveError)) throw error;
    workspace.observer.report(`The archive was not used: ${error.message}.`);
    return rebuilt;
  } finally {
    store?.close();
    await download.remove();
  }
}

async function tryBases(
  remains: MemberRemains,
  given: readonly Base[],
  copies: readonly Copy[],
  workspace: Workspace,
  bump: number,
): Promise<Rebuilt> {
  let storedRevision = 0;
  for (const { key } of remains.store.revisions()) storedRevision = Math.max(storedRevision, mainOf(key));
  const failures: UnusableBase[] = [];
  for (const base of basesOf(remains, given, copies)) {
    rmSync(workspace.storeDirectory, { recursive: true, force: true });
    const contradiction = failures.find((failure) => failure instanceof Contradiction);
    const doubts = [
      ...(base.salvage ? salvageDoubts(base.salvage) : []),
      ...(base.unproven ? [base.unproven] : []),
      ...(contradiction
        ? [`The WAL may belong to another store: ${contradiction.message}. Check --wal-dir.`]
        : []),
    ];
    const doubtful = [...(base.salvage?.doubtful ?? [])];
    try {
      const v2 = await base.load(workspace);
      return await withBackend(workspace.storeDirectory, (backend) =>
        replayOnto(
          { remains, base, backend, copies, doubts, doubtful, storedRevision, observer: workspace.observer },
          v2,
          bump,
        ),
      );
    } catch (error) {
      if (!(error instanceof UnusableBase)) throw error;
      failures.push(error);
    }
  }
  const reasons = [...new Set(failures.map(({ message }) => message))].join('; ');
  const advice = remains.members.length > 1 ? ` ${RESYNC_ADVICE}.` : '';
  throw new Refusal(
    `too little is left to repair this member: ${reasons}.${advice} Pass --backup or --archive-url, or run "etcdutl snapshot restore" on a backup`,
  );
}

async function replayOnto(attempt: Attempt, baseV2: Uint8Array | undefined, bump: number): Promise<Rebuilt> {
  const { remains, base, backend, copies, doubts } = attempt;
  const { clusterId, wal } = remains;
  const lastIndex = Math.max(remains.lastIndex, base.index ?? 0);
  if (base.index === undefined) writeConsistentIndex(backend, lastIndex, 0);
  const { consistentIndex: baseIndex, term: baseTerm } = readMeta(backend);
  if (!fitsLog(wal, { index: baseIndex, term: baseTerm }))
    throw contradiction(base, `they differ in the term of entry ${baseIndex}`);
  const term = Math.max(baseTerm, remains.lastTerm);
  const restoreAuth = suspendDamagedAuth(attempt);
  const start = v2Start(attempt, baseIndex, baseV2);
  const rebuilt = await withState(backend, { clusterId, v2: start.v2 }, async (state) => {
    await replayLog(attempt, state, start, lastIndex);
    // Use the store's member records only if the replay may have missed a membership change, because a database that Go etcd 3.4
    // has restored still lists the members of the old cluster.
    const isReplayed = start.v2 !== undefined && remains.log.gaps(start.index, lastIndex).length === 0;
    const stored =
      isReplayed || base.salvage?.damagedBuckets.includes('members') ? [] : storedMembers(backend);
    const members = leaveAlone(remains, stored, state.cluster, backend);
    state.kv.setConsistentIndex(lastIndex, term);
    const appended = disarmCorruptAlarms(backend, { index: lastIndex, term });
    await applyEntries(state, appended, attempt.observer);
    const position = { index: lastIndex + appended.length, term };
    return {
      base,
      doubts,
      position,
      appended,
      revision: state.revision,
      v2: state.v2,
      members,
    };
  });
  writeConsistentIndex(backend, rebuilt.position.index, term);
  if (restoreAuth !== undefined) restoreAuth();
  else doubts.push(...lostBeginning(attempt, baseIndex));
  if (base.salvage?.damagedBuckets.includes('lease')) doubts.push(...restoreLeases(backend, copies));
  for (const copy of copies) doubts.push(...keysInDoubt(copy, backend, remains.store, attempt.doubtful));
  const bumps = bump > 0 && (doubts.length > 0 || rebuilt.members.length > 1);
  const revision = bumps
    ? highestRevision(attempt, rebuilt.revision, baseIndex, bump) + bump
    : rebuilt.revision;
  if (bumps) bumpRevision(backend, revision);
  return { ...rebuilt, revision, v2: rebuilt.v2.save(), contents: contentsOf(revision, rebuilt.v2, backend) };
}

/**
 * The doubts for a replay onto an empty store from a log without its beginning. All earlier data is lost, which a list of missing
 * entries would not convey.
 */
function lostBeginning({ remains, backend }: Attempt, baseIndex: number): string[] {
  if (baseIndex > 0 || remains.log.gaps(0, 1).length === 0) return [];
  const loss =
    'ALL KEYS, leases and users from before the remaining entries are lost, including any that were restored from a backup.';
  if (backend.get('auth', AUTH_ENABLED_KEY)?.[0] === 1) return [loss];
  return [
    loss,
    'AUTHENTICATION WILL BE DISABLED. If it was enabled, keep clients away until you have set it up again.',
  ];
}

/** The highest revision that a client may have seen. */
function highestRevision(
  { remains, base, doubts, storedRevision }: Attempt,
  rebuilt: number,
  baseIndex: number,
  bump: number,
): number {
  const { history, lastIndex } = remains;
  // If no store shows the highest revision, use an upper bound: a bump for each earlier history, and a revision for each entry.
  const isUnknown =
    storedRevision === 0 &&
    doubts.length > 0 &&
    (baseIndex === 0 || baseIndex < remains.offlineChangeAt || base.unproven !== undefined);
  const bumps = Math.max(history?.ancestors.length ?? 0, Number(remains.offlineChangeAt > 0));
  return isUnknown ? bumps * bump + Math.max(lastIndex, rebuilt) : Math.max(storedRevision, rebuilt);
}

interface V2Start {
  /** The serialized v2 store to replay onto. Undefined if no v2 state is available at or before the base's index. */
  readonly v2: Uint8Array | undefined;
  /** The replay begins after this index. */
  readonly index: number;
}

/** Chooses the v2 state to replay from. The store holds no v2 data, so the v2 replay may have to start earlier than the base. */
function v2Start(
  { remains: { snapshot, log }, copies, doubts }: Attempt,
  baseIndex: number,
  baseV2: Uint8Array | undefined,
): V2Start {
  const index = snapshot?.metadata?.index ?? 0;
  if (baseV2 !== undefined || index > baseIndex) return { v2: baseV2, index: baseIndex };
  const copy = copies.find(
    (one) => one.v2 && one.index <= baseIndex && log.gaps(index, one.index).length > 0,
  );
  if (copy?.unproven !== undefined && !doubts.includes(copy.unproven)) doubts.push(copy.unproven);
  if (copy !== undefined) return { v2: copy.v2, index: copy.index };
  return { v2: snapshot?.data ?? (log.gaps(0, 1).length === 0 ? new V2Store().save() : undefined), index };
}

async function replayLog(
  attempt: Attempt,
  state: ReplayState,
  start: V2Start,
  lastIndex: number,
): Promise<void> {
  const { remains, base, backend, doubts, storedRevision } = attempt;
  const { log, snapshot, store, wal, walIndex } = remains;
  const snapshotIndex = snapshot?.metadata?.index ?? 0;
  const gaps = log.gaps(state.kv.consistentIndex, lastIndex);
  const v2Gaps = log.gaps(Math.max(start.index, snapshotIndex), lastIndex);
  let reached = start.index;
  const advanceTo = async (last: number): Promise<void> => {
    if (reached < snapshotIndex && snapshotIndex < last) await advanceTo(snapshotIndex);
    const entries = withoutUnknownMembers(log.entries(reached, last), state.cluster);
    await applyEntries(state, entries, attempt.observer, last - reached);
    if (snapshot !== undefined && reached < last && last === snapshotIndex) {
      state.v2.recover(snapshot.data);
      state.cluster.recover();
      state.cluster.replaceStoredMembers();
    }
    reached = last;
  };

  const isBaseExact = base.salvage === undefined || salvageDoubts(base.salvage).length === 0;
  if (base.index === undefined) doubts.push(laterRevisionsDoubt(state.revision, 'They are missing.'));
  else if (!isBaseExact && base.index < lastIndex)
    doubts.push(
      laterRevisionsDoubt(
        state.revision,
        'They were replayed onto incomplete data, so a transaction may have taken its other branch.',
      ),
    );
  await advanceTo((gaps[0]?.first ?? lastIndex + 1) - 1);
  const conflict = isBaseExact ? findConflict(store, backend, state) : undefined;
  if (conflict !== undefined)
    throw contradiction(base, `a replay and the store differ in revision ${conflict}`);
  if (gaps.length > 0) attempt.doubtful.push({ first: state.revision + 1, last: Number.POSITIVE_INFINITY });
  if (gaps.length > 0)
    doubts.push(
      laterRevisionsDoubt(
        state.revision,
        `The WAL lacks entries ${rangesText(gaps)}, which may also have changed leases and users.`,
      ),
    );
  await advanceTo(lastIndex);
  if (v2Gaps.length > 0) doubts.push(`Any v2 writes in entries ${rangesText(v2Gaps)} are lost.`);

  const lacksRevisions = isBaseExact && gaps.length === 0 && storedRevision > state.revision;
  if (lacksRevisions && base.kind !== 'pages' && store.commits.length > 0)
    throw new Contradiction(
      `a replay ends at revision ${state.revision}, but the store has ${storedRevision}`,
    );
  // A torn last record counts as the true end of the log only if the store has a readable applied index to confirm it.
  const hasEnd = wal.tail === 'clean' || (wal.tail === 'torn' && store.applied.length > 0);
  if (!hasEnd || lastIndex > walIndex || lacksRevisions)
    doubts.push(
      laterRevisionsDoubt(
        state.revision,
        `The end of the WAL is lost, and with it any changes to keys, v2 keys, leases, users and members after index ${lastIndex}.`,
      ),
    );
  else if (wal.endsWithFullSegment && !store.applied.some(({ index }) => index >= walIndex))
    doubts.push(
      laterRevisionsDoubt(
        state.revision,
        'The last WAL segment is full, so a later one may have been deleted.',
      ),
    );
}

function contradiction({ kind }: Base, detail: string): Error {
  return kind === 'backup' || kind === 'archive' ? foreign(kind) : new Contradiction(detail);
}

/**
 * Returns entries that disarm the CORRUPT alarms. They must be in the log, because a later repair replays the entries that raised
 * the alarms.
 */
function disarmCorruptAlarms(backend: Backend, { index, term }: StorePosition): Entry[] {
  return backend
    .range('alarm', emptyBytes, undefined, 0)
    .map(({ key }) => AlarmMember.decode(key))
    .filter(({ alarm }) => alarm === AlarmType.CORRUPT)
    .map((raised, at) => {
      const alarm = AlarmRequest.create({ ...raised, action: AlarmAction.DEACTIVATE });
      const data = InternalRaftRequest.encode(InternalRaftRequest.create({ alarm }));
      return { type: EntryType.EntryNormal, index: index + at + 1, term, data };
    });
}

/**
 * Disables authentication for the replay if the auth data is damaged, because the writes of a lost user would be denied.
 * @returns a function that enables it again, unless it is known to have been off or there is no root user
 */
function suspendDamagedAuth({ base, backend, doubts }: Attempt): (() => void) | undefined {
  const damaged = base.salvage?.damagedBuckets ?? [];
  if (!damaged.some((bucket) => bucket.startsWith('auth'))) return undefined;
  const isEnabled = (): boolean => backend.get('auth', AUTH_ENABLED_KEY)?.[0] === 1;
  const mayHaveBeenEnabled = damaged.includes('auth') || isEnabled();
  backend.put('auth', AUTH_ENABLED_KEY, Uint8Array.of(0));
  return () => {
    if (!mayHaveBeenEnabled && !isEnabled()) return;
    const hasRoot = backend.get('authUsers', Buffer.from('root')) !== undefined;
    backend.put('auth', AUTH_ENABLED_KEY, Uint8Array.of(Number(hasRoot)));
    doubts.push(
      hasRoot
        ? 'Authentication will be enabled.'
        : 'AUTHENTICATION WILL BE DISABLED, because there is no root user. If it was enabled, keep clients away until you have set it up again.',
    );
  };
}
