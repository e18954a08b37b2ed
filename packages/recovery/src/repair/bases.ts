/** Lists the bases for a repair, with the least loss first. A base is a store onto which the WAL can be replayed. */
import { latin1Key } from '@quorate/base';
import { planRestore } from '@quorate/server/internal';
import {
  type Salvage,
  type SalvageOptions,
  StoreBuilder,
  type StoreCommit,
  type StoreRemains,
  salvageStore,
} from '@quorate/storage';
import type { OpenArchive, Workspace } from '../archive/workspace.ts';
import { type Copy, findAuthCopy, findSpares, storeCopy } from './copies.ts';
import { type MemberRemains, Refusal, surveyCommit } from './member-remains.ts';
import { rewriteLostRevisions } from './rewind.ts';

/** Weights for losses that cannot be counted, expressed in lost records. They are used only to sort the bases. */
const LOSS = { unproven: 0.5, bucket: 100, position: 10_000, trees: 1e12, beginning: 1e13 };

export interface Base {
  readonly kind: 'log' | 'archive' | 'backup' | 'pages';
  /** Completes the sentence "Rebuilt from ..." in the report. */
  readonly name: string;
  /** The index of the last entry that the base has applied or can reach. Undefined if that is unknown. */
  readonly index: number | undefined;
  /** Why the base may be wrong even if nothing is missing from it. */
  readonly unproven?: string | undefined;
  readonly salvage?: Salvage;
  /** Builds the base in the workspace's store directory. @returns its v2 store, if it has one */
  load(workspace: Workspace): Promise<Uint8Array | undefined>;
}

/** The store of another member of the same history. */
export interface PeerStore {
  readonly store: StoreRemains;
  readonly copy: Copy;
}

/** Bases from the stores of other members. All members apply the same entries, so this member's WAL can be replayed onto them. */
export function peerBases(
  remains: MemberRemains,
  peers: readonly PeerStore[],
  copies: readonly Copy[],
): Base[] {
  const own = peers.length === 0 ? undefined : storeCopy('its own store', remains.store);
  return peers.flatMap(({ store, copy }) => {
    const others = [own ?? [], copies].flat().filter((one) => one !== copy && one.unproven === undefined);
    return pageBases({ ...remains, store }, store.commits[0], others, copy.name);
  });
}

/** @param given the archive, the backup and the stores of other members */
export function basesOf(remains: MemberRemains, given: readonly Base[], copies: readonly Copy[]): Base[] {
  const trusted = copies.filter(({ unproven }) => unproven === undefined);
  const choices = trusted.length < copies.length ? [trusted, copies] : [copies];
  const bases: Base[] = [
    { kind: 'log', name: 'the start of the log', index: 0, load: async () => undefined },
    ...given,
    ...[...remains.store.commits, undefined].flatMap((commit) =>
      choices.flatMap((chosen) => pageBases(remains, commit, chosen)),
    ),
  ];
  return bases.sort((a, b) => lossOf(remains, a) - lossOf(remains, b));
}

function lossOf({ log, lastIndex }: MemberRemains, { index, salvage, unproven }: Base): number {
  const gaps = index === undefined ? [] : log.gaps(index, lastIndex);
  if (gaps[0]?.first === 1) return LOSS.beginning;
  // Every entry after a gap is in doubt.
  const loss = (gaps[0] ? lastIndex - gaps[0].first + 1 : 0) + (unproven ? LOSS.unproven : 0);
  if (salvage === undefined) return loss;
  const { expectedRecords = LOSS.trees, foundRecords, doubtful, damagedBuckets } = salvage;
  const revisions = doubtful.length === 0 ? 0 : Math.max(1, Math.abs(expectedRecords - foundRecords));
  return loss + revisions + damagedBuckets.length * LOSS.bucket + (index === undefined ? LOSS.position : 0);
}

/** @throws Refusal for an archive of another cluster or history, ArchiveError */
export function archiveBase(
  { history, clusterId, log }: MemberRemains,
  { reader, spans }: OpenArchive,
): Base {
  const ofCluster = spans.filter((span) => span.clusterId === clusterId);
  const proven = ofCluster.filter((span) => span.history === history?.id);
  // A member that has lost its history file adopts a new history ID, so it may use any span of its cluster, though without proof.
  const own =
    proven.length === 0 && (history?.id === undefined || history.kind === 'adopted') ? ofCluster : proven;
  if (own.length === 0) throw foreign('archive');
  const plan = planRestore(own, { kind: 'newest' }, Date.now());
  const { id, end } = plan.span;
  // Replay the archive only as far as the WAL has gaps, so that it does not matter if later objects are missing.
  const needed = log.gaps(0, end.index).at(-1)?.last ?? 0;
  return {
    kind: 'archive',
    name: `span ${id} of the archive`,
    index: end.index,
    unproven: proven.length === 0 ? unprovenHistory('archive') : undefined,
    async load(workspace) {
      const playback = await workspace.open(reader, plan);
      await workspace.replay(playback, { ...plan, isReached: ({ index }) => index >= needed });
      await playback.state.settle();
      const v2 = playback.state.v2.save();
      await workspace.closeStore();
      return v2;
    },
  };
}

/** Up to two bases for a commit: one with holes filled from the copies, and one that also rewrites the remaining lost revisions. */
function pageBases(
  remains: MemberRemains,
  commit: StoreCommit | undefined,
  copies: readonly Copy[],
  name = "the store's readable pages",
): Base[] {
  const { store } = remains;
  const survey = { ...surveyCommit(store, commit), name };
  const { position, foundRecords, doubtful, compaction } = survey.salvage;
  if (position === undefined && foundRecords === 0) return [];
  const { proven, possible } = findSpares(store, survey.salvage, doubtful.length === 0 ? [] : copies);
  const base = filledBase(remains, survey, copies, proven);
  if (base.salvage.doubtful.length === 0 || base.salvage.damagedBuckets.length > 0 || store.format === 1)
    return [base];
  const start = possible ? filledBase(remains, survey, copies, new Set([...proven, ...possible])) : base;
  const lost = possible
    ? start.salvage.holes.filter(({ first }) => first > compaction.revision)
    : start.salvage.doubtful;
  const rewound: Base = {
    ...start,
    salvage: { ...start.salvage, doubtful: [], damagedKeys: [] },
    async load(workspace) {
      await start.load(workspace);
      await rewriteLostRevisions(remains, { ...start.salvage, doubtful: lost }, workspace);
      return undefined;
    },
  };
  return [base, rewound];
}

/** @param revisions the revisions to take from the copies */
function filledBase(
  { store }: MemberRemains,
  { commit, salvage: own, authRevision, name }: ReturnType<typeof surveyCommit> & { readonly name: string },
  copies: readonly Copy[],
  revisions: ReadonlySet<string>,
): Base & { readonly salvage: Salvage } {
  const spares: SalvageOptions['spares'] = (offer) => {
    for (const copy of revisions.size === 0 ? [] : copies)
      copy.read((bucket, key, value) => {
        if (bucket === 'key' && revisions.has(latin1Key(key))) offer(key, value);
      });
  };
  const replaced = new Map<string, Copy>();
  for (const bucket of ['authRoles', 'authUsers'] as const) {
    const copy = own.damagedBuckets.includes(bucket) && findAuthCopy(authRevision, bucket, copies);
    if (copy) replaced.set(bucket, copy);
  }
  const index = own.position?.index;
  const others = revisions.size + replaced.size === 0 ? [] : copies.map((copy) => copy.name);
  return {
    kind: 'pages',
    name: [`${name}${index === undefined ? '' : ` at index ${index}`}`, ...others].join(', '),
    index,
    salvage: {
      ...(revisions.size === 0 ? own : salvageStore(store, commit, { spares })),
      damagedBuckets: own.damagedBuckets.filter((bucket) => !replaced.has(bucket)),
    },
    unproven:
      store.format === 1
        ? 'The store has format 1, without checksums, so any value may be damaged.'
        : copies.find(({ unproven }) => unproven)?.unproven,
    async load({ storeDirectory }) {
      const builder = new StoreBuilder(storeDirectory);
      try {
        salvageStore(store, commit, {
          spares,
          builder: {
            append: (bucket, key, value) => replaced.has(bucket) || builder.append(bucket, key, value),
            put: (bucket, key, value) => builder.put(bucket, key, value),
          },
        });
        for (const [lost, copy] of replaced)
          copy.read((bucket, key, value) => bucket === lost && builder.put(bucket, key, value));
        await builder.finish();
      } catch (error) {
        await builder.abandon();
        throw error;
      }
      return undefined;
    },
  };
}

export const unprovenHistory = (source: string): string =>
  `The ${source} and the member have no history ID in common, so nothing proves that the ${source} is this member's.`;

export function foreign(source: string): Refusal {
  return new Refusal(
    `the ${source} is from another cluster or history than this member's log, so the two cannot be combined; nothing was changed. Leave it out, or restore it into a new data directory`,
  );
}
