// Divides a stopped member's log into the part that a new snapshot covers and the tail that Go etcd gets. No file is changed.
import { FatalError, hex64, systemClock, utf8Bytes } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { ConfChange, WalMetadata } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType } from '@quorate/raft';
import {
  type ClusterMember,
  concernsBackendOnly,
  type DataPaths,
  hasV2Data,
  type LogPosition,
  openReplayState,
  type ReplayState,
  readHistory,
  type Version,
} from '@quorate/server/internal';
import { type Backend, MemoryBackend, readMemberLog, readPosition } from '@quorate/storage';

/** The number of entries to apply before the store gets a chance to commit. */
const APPLY_BATCH_ENTRIES = 1000;

interface Replay {
  readonly clusterId: bigint;
  /** The v2 store of the newest snapshot. */
  readonly v2: Uint8Array | undefined;
  /** The entries between that snapshot and the new one. */
  readonly covered: readonly Entry[];
}

export interface Plan extends Replay {
  readonly memberId: bigint;
  readonly committed: number;
  /** Where the new snapshot is taken. The next three fields describe the state there. */
  readonly position: LogPosition;
  readonly members: readonly ClusterMember[];
  readonly version: Version | undefined;
  readonly hasV2Data: boolean;
  /** The entries after the new snapshot. They must be kept, because the leader may have counted them towards a quorum. */
  readonly tail: readonly Entry[];
}

/** @param store Quorate's store or Go etcd's database @throws FatalError, WalError (rejects) */
export async function planSwitch(paths: DataPaths, store: Pick<Backend, 'get'>): Promise<Plan> {
  const log = readMemberLog(nodeDisk, paths.walDir, paths.snapDir, { ignoresTornTail: true });
  const { entries, metadata } = log.contents;
  const { nodeID: memberId, clusterID: clusterId } = WalMetadata.decode(metadata);
  const isStored = (id: bigint): boolean => {
    const key = utf8Bytes(hex64(id));
    return (store.get('members', key) ?? store.get('members_removed', key)) !== undefined;
  };
  const start = log.snapshot?.metadata ?? { index: 0, term: 0 };
  const applied = readPosition((key) => store.get('meta', key)).index;
  const owner = readHistory(nodeDisk, paths.memberDir)?.memberId ?? memberId;
  if (owner !== memberId || applied > start.index + entries.length) {
    throw new FatalError(
      `the WAL in ${paths.walDir} is another member's, or has lost entries. Check --wal-dir`,
    );
  }

  // Whether a learner is admitted depends on --max-learners, which is unknown here. For applied entries, the store shows what the
  // member decided. Later additions of learners go into the tail, so that Go etcd decides them with its own flag.
  const committed = Math.max(log.committed, applied);
  const firstOfTail = entries.findIndex(
    (entry) => entry.index > committed || (entry.index > applied && learnerOf(entry) !== undefined),
  );
  const count = firstOfTail < 0 ? entries.length : firstOfTail;
  const covered = entries.slice(0, count).filter((entry) => {
    const learner = learnerOf(entry);
    return learner === undefined || isStored(learner);
  });
  const { index, term } = entries[count - 1] ?? start;

  const v2 = log.snapshot?.data;
  if (v2?.length === 0) throw new FatalError('the newest snapshot has no membership. Start the member once');
  const backend = new MemoryBackend({ clock: systemClock, onError: () => {} });
  const beyondStore = covered.filter(
    ({ type, data }) => type !== EntryType.EntryNormal || !concernsBackendOnly(data),
  );
  const state = await replay({ clusterId, v2, covered: beyondStore }, backend).finally(() => backend.close());
  return {
    clusterId,
    memberId,
    v2,
    covered,
    committed,
    position: { index, term },
    members: state.members(),
    version: state.cluster.version,
    hasV2Data: hasV2Data(state.v2),
    tail: entries.slice(count),
  };
}

/** Applies the covered entries. The result's `kv` is closed. */
export async function replay({ clusterId, v2, covered }: Replay, backend: Backend): Promise<ReplayState> {
  const state = await openReplayState(
    { clusterId, v2, maxLearners: Number.MAX_SAFE_INTEGER },
    backend,
    systemClock,
  );
  try {
    for (const [at, entry] of covered.entries()) {
      state.apply({ ...entry, wallMs: systemClock.wallMs() });
      if (at % APPLY_BATCH_ENTRIES === 0) await state.drain();
    }
    await state.settle();
    return state;
  } finally {
    state.kv.close();
  }
}

function learnerOf({ type, data }: Entry): bigint | undefined {
  if (type !== EntryType.EntryConfChange) return undefined;
  const change = ConfChange.decode(data);
  return change.type === ConfChangeType.ConfChangeAddLearnerNode ? change.nodeID : undefined;
}
