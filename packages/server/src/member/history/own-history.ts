// This member's history, and the three ways in which it gets an ID: derived from the log, learned from a peer, or drawn at
// random. Every change is on disk before it is announced.

import { type Clock, type Disk, FatalError, hex64, type Random } from '@quorate/base';
import { type Entry, EntryType } from '@quorate/raft';
import { type History, historyHash, lineageOf, MAX_ANCESTORS, type StoredHistory } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { RecoveryPoint } from '../../contracts/peer-report.ts';
import { type DataPaths, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { survivorHash } from '../../datadir/evidence/history-rules.ts';
import { LogDoubt } from '../../datadir/log-doubt.ts';
import { readRecord, recordSettled, updateRecord, updateRecordInBackground } from '../../datadir/record.ts';
import type { MemberRecord } from '../../datadir/record-fields.ts';
import { withRecoveryPoints } from '../../datadir/recovery-points.ts';
import { markSuperseded } from '../../datadir/refusal.ts';
import type { WrongHistoryError } from '../../state/membership/wrong-history.ts';
import { TermStarts } from './term-starts.ts';

export interface OwnHistoryOptions {
  readonly disk: Disk;
  readonly paths: DataPaths;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly stored: StoredHistory | undefined;
}

export class OwnHistory {
  readonly doubt: LogDoubt;
  readonly terms: TermStarts;
  readonly #options: OwnHistoryOptions;
  #points: readonly RecoveryPoint[];
  #current: History | undefined;
  #originIndex: number;
  #isDeriving = false;
  #saving: Promise<void> | undefined;

  constructor(options: OwnHistoryOptions) {
    this.#options = options;
    this.#points = reportingDiskErrors(() => readRecord(options.disk, options.paths).recoveryPoints ?? []);
    this.doubt = new LogDoubt(options.disk, options.paths.memberDir);
    this.terms = new TermStarts(options.disk, options.paths.memberDir, options.logger);
    this.#current = options.stored?.history;
    this.#originIndex = options.stored?.originIndex ?? 0;
  }

  get current(): History | undefined {
    return this.#current;
  }

  get paths(): DataPaths {
    return this.#options.paths;
  }

  /** The recovery points of the recoveries that led to the current history. */
  get recoveryPoints(): RecoveryPoint[] {
    return this.#points.filter(({ historyId }) => lineageOf(this.#current).includes(historyId));
  }

  /** Whether an ID is about to come from the log, or is being written. Meanwhile, no member may draw another. */
  get isDeriving(): boolean {
    return this.#isDeriving || this.#saving !== undefined;
  }

  /** Whether a log that ends at this index holds only the initial entries from the founding or the restore. */
  isFresh(lastIndex: number): boolean {
    return this.#isDeriving && lastIndex <= this.#originIndex;
  }

  /**
   * Called with the index after which apply begins. The ID can be derived only if
   * that snapshot does not cover the entry it comes from.
   */
  replaysFrom(snapshotIndex: number): void {
    const isOpen = this.#current !== undefined && this.#current.id === undefined;
    this.#isDeriving = isOpen && snapshotIndex <= this.#originIndex;
  }

  /** @throws FatalError */
  found(founders: number): void {
    const origin = historyHash('founded', this.#options.clusterId);
    this.#originIndex = founders;
    this.#save({ kind: 'founded', origin, id: undefined, ancestors: [], beganMs: 0 });
  }

  /**
   * Derives the history's ID from the first request after the origin, whose request ID contains the time. At the latest, that is
   * the request that publishes this member, so the member is not serving yet and may block. @throws FatalError
   */
  applying(entry: Entry): void {
    const { index, term, type, data } = entry;
    this.terms.committed(entry);
    if (!this.#isDeriving || index <= this.#originIndex) return;
    if (type !== EntryType.EntryNormal || data.length === 0) return;
    const history = this.#current as History;
    const id = historyHash(history.origin, index, term, data);
    this.#save({ ...history, id, beganMs: this.#options.clock.wallMs() });
  }

  saveTerms(): Promise<void> {
    return this.terms.save(this.#current?.id);
  }

  /** Takes the history of a peer that follows the same leader. @throws FatalError (rejects) */
  learn(history: History): Promise<void> {
    return this.#saveInBackground(history);
  }

  /** Takes the points of a peer if one of them is new. */
  learnRecoveryPoints(points: readonly RecoveryPoint[]): void {
    if (points.every(({ historyId }) => this.#points.some((known) => known.historyId === historyId))) return;
    this.#points = withRecoveryPoints(this.#points, points);
    updateRecordInBackground(this.#options.disk, this.paths, { recoveryPoints: this.#points }).catch(
      (error) =>
        this.#options.logger.warn('cannot record where the cluster was recovered', { error: String(error) }),
    );
  }

  /** Generates an ID for a log that has none. @param unnamed what any member knows of its origin @throws FatalError (rejects) */
  adopt(unnamed: History | undefined): Promise<void> {
    const id = this.#randomId();
    const beganMs = this.#options.clock.wallMs();
    return this.#saveInBackground({ kind: 'adopted', origin: id, ancestors: [], ...unnamed, id, beganMs });
  }

  /**
   * Begins a history in which this member continues alone.
   * @param members those of the old cluster
   * @param last the last entry of the old history that it keeps. Its type is inline, so that a program can emit it in
   * declarations.
   * @throws FatalError
   */
  recover(members: readonly ClusterMember[], last?: { readonly index: number; readonly term: number }): void {
    const id = this.#randomId();
    const beganMs = this.#options.clock.wallMs();
    this.#originIndex = 0;
    this.doubt.forget();
    const ancestors = lineageOf(this.#current);
    const listed = members.find((member) => member.id === this.#options.memberId);
    const earlier = this.#current?.survivors ?? [];
    const survivors = listed && [survivorHash(listed.peerURLs), ...earlier].slice(0, MAX_ANCESTORS);
    // A restore without an ID has never had a quorum, so it has replaced nothing. The recovery replaces the history of the backup,
    // and does not know where in that log the backup was taken.
    const source = this.#current?.id === undefined ? ancestors[0] : undefined;
    const predecessor = source ?? this.#current?.id ?? '';
    if (last !== undefined) {
      const known = source === undefined ? last : { index: 0, term: 0 };
      this.#points = withRecoveryPoints(this.#points, [{ historyId: id, predecessor, last: known }]);
    }
    this.#save(
      { kind: 'recovered', origin: id, id, ancestors, beganMs, ...(survivors && { survivors }) },
      { recoveryPoints: this.#points, catchUp: undefined },
    );
  }

  /** Clears the record of possibly lost entries. Call it once the log again holds every entry that this member has acknowledged. */
  endDoubt(): void {
    this.doubt.clearInBackground().catch((error) => {
      this.#options.logger.warn('cannot record that this member has caught up', { error: String(error) });
    });
  }

  /** Waits for all background writes of the record, which must not land in the next member's directory. */
  async settled(): Promise<void> {
    await recordSettled(this.#options.disk, this.paths);
  }

  /** Makes later starts fail with this error. */
  markSuperseded(error: WrongHistoryError): void {
    const { disk, paths, logger } = this.#options;
    try {
      markSuperseded(disk, paths.memberDir, error);
    } catch (cause) {
      logger.warn('cannot record that this member is superseded', { error: String(cause) });
    }
  }

  #randomId(): string {
    const { random, clock } = this.#options;
    return historyHash(random.nextUint32(), random.nextUint32(), clock.wallMs());
  }

  #save(history: History, changes: MemberRecord = {}): void {
    try {
      updateRecord(this.#options.disk, this.paths, { ...changes, history: this.#stored(history) });
    } catch (cause) {
      cannotRecord(cause);
    }
    this.#announce(history);
  }

  async #saveInBackground(history: History): Promise<void> {
    this.#saving = updateRecordInBackground(this.#options.disk, this.paths, {
      history: this.#stored(history),
    });
    await this.#saving.catch(cannotRecord);
    this.#saving = undefined;
    this.#announce(history);
  }

  #stored(history: History): StoredHistory {
    const { memberId, clusterId } = this.#options;
    return { memberId, clusterId, history, originIndex: this.#originIndex };
  }

  #announce(history: History): void {
    const { clusterId, logger } = this.#options;
    this.#current = history;
    if (history.id === undefined) return;
    this.#isDeriving = false;
    logger.info('recorded the cluster history', {
      'cluster-id': hex64(clusterId),
      'history-id': history.id,
      kind: history.kind,
      predecessor: history.ancestors[0],
    });
  }
}

function cannotRecord(cause: unknown): never {
  throw new FatalError(`cannot record the cluster's history: ${(cause as Error).message}`, { cause });
}
