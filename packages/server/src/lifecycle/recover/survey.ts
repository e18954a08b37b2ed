// What a stopped member holds, read without changing its files, and which of several surviving members to recover.
import { type Disk, FatalError } from '@quorate/base';
import { AlarmAction, WalMetadata } from '@quorate/proto';
import { type Entry, EntryType } from '@quorate/raft';
import { compareHistories, type History, readMemberLog, WalError } from '@quorate/storage';
import { type DataPaths, dataPaths } from '../../datadir/data-dir.ts';
import type { LastWrites } from '../../datadir/evidence/unrecovered-writes.ts';
import { readRecord } from '../../datadir/record.ts';
import { isAboutKeys } from '../../member/features/v2-support.ts';
import { decodeEntry } from '../../state/apply/entry-decode.ts';
import { rolesOf } from '../../state/membership/roles.ts';

export interface Survivor {
  readonly dataDir: string;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly history: History | undefined;
  /** The index and term of the last entry, committed or not. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly committedIndex: number;
  /** The other members as of the last entry. */
  readonly others: readonly bigint[];
  readonly standing: 'voter' | 'learner' | 'removed' | 'joining';
  /** A recovery of it was interrupted. */
  readonly isRecovering: boolean;
}

/** @throws WalError, DiskError, FatalError */
export function surveyMember(disk: Disk, dataDir: string, walDir?: string): Survivor {
  const paths = dataPaths(dataDir, walDir);
  const log = readMemberLog(disk, paths.walDir, paths.snapDir, { ignoresTornTail: true });
  const { entries, metadata } = log.contents;
  const { nodeID: memberId, clusterID: clusterId } = WalMetadata.decode(metadata);
  const { history: stored, recovering } = readRecord(disk, paths);
  const last = entries.at(-1) ?? log.snapshot?.metadata ?? { index: 0, term: 0 };
  const members = rolesOf(log.snapshot?.metadata?.confState, entries);
  return {
    dataDir,
    memberId,
    clusterId,
    history: stored?.memberId === memberId && stored.clusterId === clusterId ? stored.history : undefined,
    lastIndex: last.index,
    lastTerm: last.term,
    committedIndex: log.committed,
    others: [...members].flatMap(([id, standing]) => (id === memberId || standing === 'removed' ? [] : [id])),
    standing: members.get(memberId) ?? 'joining',
    isRecovering: recovering !== undefined,
  };
}

/**
 * Requests that do not count as writes: attributes published at each start, maintenance that a leader proposes even without
 * clients, logins and auth reads.
 */
const NOT_WRITES = [
  'clusterMemberAttrSet',
  'clusterVersionSet',
  'leaseCheckpoint',
  'compaction',
  'authenticate',
  'authStatus',
  'authUserGet',
  'authUserList',
  'authRoleGet',
  'authRoleList',
] as const;

function isWrite({ type, data, index }: Entry): boolean {
  if (type !== EntryType.EntryNormal || data.length === 0) return false;
  try {
    const { v2, v3 } = decodeEntry(data, index);
    if (v2 !== undefined) return isAboutKeys(v2) && v2.method !== 'QGET' && v2.method !== 'SYNC';
    // An expiry is not a write: no client has asked for it, and the recovered cluster expires its own leases and v2 keys.
    if (v3?.header?.isExpiry === true) return false;
    return v3?.alarm?.action !== AlarmAction.GET && NOT_WRITES.every((kind) => v3?.[kind] === undefined);
  } catch {
    // An entry that cannot be decoded may be a write.
    return true;
  }
}

/** A snapshot counts as a write, because it may contain some. Undefined if the WAL is missing or damaged. @throws WalError, DiskError if it cannot be read */
export function surveyWrites(
  disk: Disk,
  paths: DataPaths,
): (LastWrites & { readonly memberId: bigint }) | undefined {
  const { walDir, snapDir } = paths;
  try {
    const { contents, snapshot, committed } = readMemberLog(disk, walDir, snapDir, { ignoresTornTail: true });
    const lastUpTo = (limit: number, counts = isWrite): LastWrites['last'] => {
      const { index = 0, term = 0 } =
        contents.entries.findLast((one) => one.index <= limit && counts(one)) ?? snapshot?.metadata ?? {};
      return { index, term };
    };
    const memberId = WalMetadata.decode(contents.metadata).nodeID;
    // Two voters without a witness commit only what both have, so the recovered one has every acknowledged write.
    const roles = [...rolesOf(snapshot?.metadata.confState, contents.entries).values()];
    const { witness, history } = readRecord(disk, paths);
    const needsBoth =
      String(roles.filter((role) => role !== 'removed')) === 'voter,voter' &&
      contents.entries.every(({ index, type }) => index <= committed || type === EntryType.EntryNormal) &&
      (witness === undefined || witness.history !== history?.history.id);
    return {
      memberId,
      applied: lastUpTo(committed),
      last: lastUpTo(Number.POSITIVE_INFINITY),
      committed: lastUpTo(committed, () => true),
      end: lastUpTo(needsBoth ? committed : Number.POSITIVE_INFINITY, () => true),
      terms: new Set(contents.entries.map(({ term }) => term)).add(snapshot?.metadata.term ?? 0),
    };
  } catch (error) {
    if (error instanceof WalError && error.code !== 'DISK') return undefined;
    throw error;
  }
}

/** False for a cluster of one, which is what a recovery leaves. */
export function needsRecovery({ standing, others, isRecovering }: Survivor): boolean {
  return isRecovering || standing !== 'voter' || others.length > 0;
}

/**
 * The survivor of the newest history with the most up-to-date log, by Raft's rule (section 5.4.1). It has every committed
 * entry that any of the others has.
 * @throws FatalError if they are not of one cluster, or none is a member
 */
export function chooseSurvivor(survivors: readonly Survivor[]): Survivor {
  const isReplaced = ({ history }: Survivor): boolean =>
    survivors.some((other) => compareHistories(history, other.history) === 'successor');
  const newest = survivors.filter((one) => !isReplaced(one));
  for (const one of newest) {
    const other = newest.find(
      ({ clusterId, history }) =>
        clusterId !== one.clusterId || compareHistories(one.history, history) === 'unrelated',
    );
    if (other === undefined) continue;
    throw new FatalError(
      `${one.dataDir} and ${other.dataDir} have unrelated histories; pass only those of one`,
    );
  }
  const [best] = newest
    .filter(({ standing }) => standing === 'voter' || standing === 'learner')
    .sort(
      (a, b) =>
        Number(b.isRecovering) - Number(a.isRecovering) ||
        b.lastTerm - a.lastTerm ||
        b.lastIndex - a.lastIndex,
    );
  if (best !== undefined) return best;
  throw new FatalError(
    'a member that was removed, or has not finished joining, cannot be recovered. To keep its data, run "etcdutl export", then "etcdutl snapshot restore"',
  );
}
