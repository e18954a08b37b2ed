// etcd 3.8 keeps the membership only in the backend, so its snapshots have no v2 data. Quorate replays membership changes
// onto the v2 store of its newest snapshot, so such a snapshot is replaced by a complete one before the member starts.
import { ConfState } from '@quorate/proto';
import { type Entry, EntryType, type Snapshot } from '@quorate/raft';
import type { Backend, Snapshotter, Wal, WalContents } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { isAboutKeys } from '../../member/features/v2-support.ts';
import { decodeEntry } from '../../state/apply/entry-decode.ts';
import { applyV2Request } from '../../state/apply/v2-apply.ts';
import { Cluster } from '../../state/membership/cluster.ts';

interface Log {
  readonly wal: Wal;
  readonly contents: WalContents;
  readonly snapshot: Snapshot | undefined;
}

/**
 * The backend has the membership only as of its applied index, so the new snapshot is taken there.
 * @param applied at or after the snapshot, and within the log
 * @returns the log from the new snapshot on, or `log` if its snapshot is complete
 */
export function withV2Snapshot<T extends Log>(
  log: T,
  backend: Backend,
  applied: number,
  snapshotter: Snapshotter,
): T {
  const { wal, contents, snapshot: old } = log;
  if (old === undefined || old.data.length > 0) return log;
  const covered = contents.entries.filter(({ index }) => index <= applied);
  const v2 = new V2Store();
  const cluster = new Cluster({ localId: 0n, clusterId: 0n, v2, backend });
  cluster.recoverFromBackend();
  for (const entry of covered) replayKeyRequest(v2, entry);

  const ids = (isLearner: boolean): bigint[] =>
    cluster.members().flatMap((member) => (member.isLearner === isLearner ? [member.id] : []));
  const confState = ConfState.create({ voters: ids(false), learners: ids(true) });
  const metadata = { index: applied, term: covered.at(-1)?.term ?? old.metadata.term, confState };
  const snapshot = { data: v2.save(), metadata };
  snapshotter.save(snapshot);
  // A snapshot counts only if the WAL records its index as committed.
  const hardState = { ...contents.hardState, commit: Math.max(contents.hardState.commit, applied) };
  wal.save(hardState, []);
  if (applied > old.metadata.index) wal.saveSnapshot(metadata);
  const entries = contents.entries.slice(covered.length);
  return { ...log, snapshot, contents: { ...contents, hardState, entries, confState } };
}

function replayKeyRequest(v2: V2Store, { type, data, index }: Entry): void {
  if (type !== EntryType.EntryNormal || data.length === 0) return;
  const request = decodeEntry(data, index).v2;
  const noMembership = { updateAttributes: () => {}, setVersion: () => {} };
  if (request !== undefined && isAboutKeys(request)) applyV2Request(v2, noMembership, request, 0);
}
