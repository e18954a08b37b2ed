/** The stores onto which a repair can replay the WAL, with the least loss first. */
import { hex64 } from '@quorate/base';
import { planRestore } from '@quorate/server/internal';
import {
  type EtcdSnapshot,
  lineageKey,
  parseLineage,
  readPosition,
  readV2Backup,
  type Salvage,
  type SalvageOptions,
  StoreBuilder,
  type StoreCommit,
  salvageStore,
} from '@quorate/storage';
import type { OpenArchive, Workspace } from '../archive/workspace.ts';
import { loadStore } from '../store/load.ts';
import { expectAlone, fitsLog, type MemberRemains, Refusal, surveyCommit } from './member-remains.ts';
import { rewriteLostRevisions } from './rewind.ts';

/** Weights, in lost records, of what cannot be counted. They only order the bases. */
const LOSS = { unproven: 0.5, bucket: 100, position: 10_000, trees: 1e12, beginning: 1e13 };

export interface Base {
  readonly kind: 'log' | 'archive' | 'backup' | 'pages';
  /** Completes "Base: ". */
  readonly name: string;
  /** The last entry that it has applied, or can reach. Undefined if that is unknown. */
  readonly index: number | undefined;
  /** Why it may be wrong although nothing is missing. */
  readonly unproven?: string | undefined;
  readonly salvage?: Salvage;
  /** Builds it in the workspace's store directory. @returns its v2 store, if it has one */
  load(workspace: Workspace): Promise<Uint8Array | undefined>;
}

export interface Sources {
  readonly archive?: OpenArchive | undefined;
  readonly backup?: EtcdSnapshot | undefined;
}

/** @throws Refusal for a source of another cluster or history, ArchiveError */
export function basesOf(remains: MemberRemains, { archive, backup }: Sources): Base[] {
  const fromBackup = backup && backupBase(remains, backup);
  const spares = backup && fromBackup?.unproven === undefined ? () => backup.entries('key') : undefined;
  const bases: Base[] = [
    { kind: 'log', name: 'the start of the log', index: 0, load: async () => undefined },
    ...(archive ? [archiveBase(remains, archive)] : []),
    ...(fromBackup ? [fromBackup] : []),
    ...[...remains.store.commits, undefined].flatMap((commit) => pageBases(remains, commit, spares)),
  ];
  return bases.sort((a, b) => lossOf(remains, a) - lossOf(remains, b));
}

function lossOf({ log, lastIndex }: MemberRemains, { index, salvage, unproven }: Base): number {
  const gaps = index === undefined ? [] : log.gaps(index, lastIndex);
  if (gaps[0]?.first === 1) return LOSS.beginning;
  // Every entry after a gap is in doubt.
  const loss = (gaps[0] ? lastIndex - gaps[0].first + 1 : 0) + (unproven ? LOSS.unproven : 0);
  if (salvage === undefined) return loss;
  const { expectedRevisions = LOSS.trees, foundRevisions, doubtful, damagedBuckets } = salvage;
  const revisions = doubtful.length === 0 ? 0 : Math.max(1, Math.abs(expectedRevisions - foundRevisions));
  return loss + revisions + damagedBuckets.length * LOSS.bucket + (index === undefined ? LOSS.position : 0);
}

function backupBase({ history, memberId, wal }: MemberRemains, backup: EtcdSnapshot): Base {
  const [id] = parseLineage(backup.get('meta', lineageKey));
  const position = readPosition((key) => backup.get('meta', key));
  const hasIds = id !== undefined && history?.id !== undefined;
  const isOwn = hasIds
    ? id === history.id
    : backup.get('members', Buffer.from(hex64(memberId))) !== undefined;
  if (!isOwn || !fitsLog(wal, position)) throw foreign('backup');
  return {
    kind: 'backup',
    name: `the backup at index ${position.index}`,
    index: position.index,
    unproven: hasIds ? undefined : unprovenHistory('backup'),
    async load({ storeDirectory, observer }) {
      await loadStore(backup, storeDirectory, observer);
      const v2 = readV2Backup(backup);
      return typeof v2 === 'string' ? undefined : v2;
    },
  };
}

function archiveBase({ history, clusterId, log }: MemberRemains, { reader, spans }: OpenArchive): Base {
  const own = spans.filter(
    (span) => span.clusterId === clusterId && span.history === (history?.id ?? span.history),
  );
  if (own.length === 0) throw foreign('archive');
  const plan = planRestore(own, { kind: 'newest' }, Date.now());
  const { id, end } = plan.span;
  // Objects that the WAL makes unnecessary may be missing.
  const needed = log.gaps(0, end.index).at(-1)?.last ?? 0;
  return {
    kind: 'archive',
    name: `span ${id} of the archive`,
    index: end.index,
    unproven: history?.id === undefined ? unprovenHistory('archive') : undefined,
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

function pageBases(
  remains: MemberRemains,
  commit: StoreCommit | undefined,
  spares: SalvageOptions['spares'],
): Base[] {
  const { store, memberId, walIndex } = remains;
  const { salvage, members } = surveyCommit(store, commit, spares);
  const index = salvage.position?.index;
  if (index === undefined && salvage.foundRevisions === 0) return [];
  // The WAL may have lost the entries that added them.
  if (index !== undefined && index >= walIndex && commit === store.commits[0]) expectAlone(memberId, members);
  const base: Base = {
    kind: 'pages',
    name: `the store's readable pages${index === undefined ? '' : ` at index ${index}`}`,
    index,
    salvage,
    unproven:
      store.format === 1
        ? 'The store has format 1, without checksums, so any value may be damaged.'
        : undefined,
    async load({ storeDirectory }) {
      const builder = new StoreBuilder(storeDirectory);
      try {
        salvageStore(store, commit, { spares, builder });
        await builder.finish();
      } catch (error) {
        await builder.abandon();
        throw error;
      }
      return undefined;
    },
  };
  if (salvage.doubtful.length === 0 || salvage.damagedBuckets.length > 0 || store.format === 1) return [base];
  const rewound: Base = {
    ...base,
    salvage: { ...salvage, doubtful: [], damagedKeys: [] },
    async load(workspace) {
      await base.load(workspace);
      await rewriteLostRevisions(remains, salvage, workspace);
      return undefined;
    },
  };
  return [base, rewound];
}

const unprovenHistory = (source: string): string =>
  `The ${source} or the member records no history ID, so nothing proves that the ${source} is this member's.`;

export function foreign(source: string): Refusal {
  return new Refusal(
    `the ${source} is from another cluster or history than this member's log, so the two cannot be combined; nothing was changed. Leave it out, or restore it into a new data directory`,
  );
}
