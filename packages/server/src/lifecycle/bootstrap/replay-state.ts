// The replicated state without a member around it: no Raft, no WAL and no lease expiry. Archived entries, and those of
// a recovery, go through the same state machine as on a member.
import { type Clock, coverageMark, seededRandom, sleep } from '@quorate/base';
import { ConfState } from '@quorate/proto';
import type { Entry } from '@quorate/raft';
import { type Backend, type MvccStore, readMeta } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { defaultConfig } from '../../config/index.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { silentLogger } from '../../contracts/logger.ts';
import type { BaseContents, PlaybackState } from '../../maintenance/archive/restore/playback.ts';
import { MAX_UNCOMMITTED_BYTES, STORE_POLL_MS, V2_HISTORY_BYTES } from '../../member/limits.ts';
import { StateMachine } from '../../member/log/state-machine.ts';
import { Alarms } from '../../state/apply/alarms.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import { bcryptHasher } from '../../state/auth/passwords.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { openKv } from './open-store.ts';
import { createApplier, createLessor } from './restore-state.ts';
import type { StateStartup } from './startup.ts';

export interface ReplayState extends PlaybackState {
  readonly kv: MvccStore;
  readonly v2: V2Store;
  readonly auth: AccessControl;
  readonly cluster: Cluster;
  members(): readonly ClusterMember[];
  apply(record: Entry & { readonly wallMs: number }): void;
  /** Resolves when compaction has finished and everything is committed. */
  settle(): Promise<void>;
}

const ignore = (): undefined => undefined;

/** @param backend holds the store onto which the entries are replayed; the caller closes it, after `kv` */
export async function openReplayState(
  {
    clusterId,
    manifest,
    v2: savedV2,
    maxLearners,
  }: Pick<BaseContents, 'clusterId'> &
    Partial<Pick<BaseContents, 'manifest'>> & {
      readonly v2: Uint8Array | undefined;
      readonly maxLearners?: number;
    },
  backend: Backend,
  clock: Clock,
): Promise<ReplayState> {
  let failure: Error | undefined;
  const onFatal = (error: Error): void => {
    failure ??= error;
  };
  const { bcryptCost, ...applySettings } = manifest?.settings ?? {};
  const settings = {
    ...defaultConfig(),
    ...applySettings,
    auth: bcryptCost === undefined ? {} : { bcryptCost },
    quotaBackendBytes: -1,
  };
  const host = { clock, random: seededRandom(1), logger: silentLogger, passwordHasher: bcryptHasher };
  const startup: StateStartup = { settings, host: { ...host, stagedIndex: undefined } };
  const lessor = createLessor(startup, backend);
  lessor.restore();
  const kv = await openKv(startup, backend, lessor, { onError: onFatal, hashCompactions: false });
  const v2 = new V2Store(undefined, { historyBytes: V2_HISTORY_BYTES });
  if (savedV2 !== undefined) v2.recover(savedV2);
  const cluster = new Cluster({
    localId: 0n,
    clusterId,
    v2,
    backend,
    maxLearners: maxLearners ?? settings.maxLearners,
  });
  cluster.recover();
  const alarms = new Alarms(backend);
  alarms.restore();
  const state = { backend, kv, v2, lessor, cluster, alarms };

  let wallMs = 0;
  const applying = createApplier(startup, state);
  const machine = new StateMachine({
    ...state,
    ...applying,
    listener: { memberAdded: ignore, memberUpdated: ignore, memberRemoved: ignore },
    hooks: {
      applyConfChange: () => ConfState.create({}),
      voters: () => cluster.votingMembers().map(({ id }) => id),
      confState: ignore,
      termBegan: ignore,
      takeForwarded: ignore,
      nowWallMs: () => wallMs,
      quotaExceeded: ignore,
      requestSpace: () => true,
    },
  });
  const isCompacting = (): boolean => {
    const { scheduledCompact, finishedCompact } = readMeta(backend);
    return scheduledCompact > finishedCompact;
  };
  return {
    kv,
    v2,
    auth: applying.auth,
    cluster,
    get revision() {
      return kv.revision;
    },
    members: () => cluster.members(),
    apply(record) {
      wallMs = record.wallMs;
      const steps = machine.apply(record, undefined);
      while (steps?.next().done === false);
    },
    async drain() {
      coverageMark('self-heal: a replay of the log continues in a later turn');
      if (backend.pendingBytes > MAX_UNCOMMITTED_BYTES) await backend.forceCommit();
      else await new Promise<void>((resolve) => clock.defer(resolve));
      if (failure !== undefined) throw failure;
    },
    async settle() {
      while (failure === undefined && isCompacting()) {
        await sleep(clock, STORE_POLL_MS);
      }
      if (failure !== undefined) throw failure;
      await backend.forceCommit();
    },
  };
}
