// Checks that what was uploaded is still there. Every member does so, also while it is idle, because a lifecycle
// rule or a person can empty an archive at any time. It lists the names from the newest base snapshot onwards,
// and reads the span's head file. `etcdutl archive verify` reads the rest.

import { unlessUnavailable } from '../archive-error.ts';
import { countParts, isComplete, restorableRanges, type Span } from '../catalog.ts';
import { HeadFile } from '../format/heads.ts';
import { parseSpanName, type SpanName } from '../format/names.ts';
import {
  INSPECTION_MS_PER_OBJECT,
  LOOKBACK_ENTRIES,
  MAX_INSPECTION_INTERVAL_MS,
  MIN_INSPECTION_INTERVAL_MS,
  RETRY_MS,
  STANDBY_INSPECTION_FACTOR,
} from '../limits.ts';
import { type Outline, readOutline } from '../listing/outline.ts';
import { isOtherCluster, reportOtherClusters } from './other-clusters.ts';
import { baseIntervalMs } from './upkeep.ts';
import type { UploadContext } from './upload-context.ts';

export interface Defect {
  /**
   * What the archive span lacks: a readable head file, or a base snapshot. `base` also covers a gap in the log after the newest
   * base snapshot, because a new one fixes that too.
   */
  readonly lacks: 'head' | 'base';
  /** No member has added anything to the span for a while, so nobody is repairing it. */
  readonly isUnattended: boolean;
}

interface Finding {
  readonly catalog: Outline;
  readonly span: Span | undefined;
  readonly lacks: Defect['lacks'] | undefined;
}

export class Inspection {
  readonly #context: UploadContext;
  readonly #onDefect: (defect: Defect) => void;
  #isRunning = false;
  #isRequested = false;
  #isStopped = false;
  #folder: string | undefined;
  #dueAtMs = 0;
  #retryMs = 0;
  #listedCount = 0;
  /** The stem of the newest complete base in the last listing. */
  #newestBase: string | undefined;
  /** When the archive was last listed, or else when the member started. */
  #listedAtMs: number;
  #lastError: string | undefined;
  /** The span's folder, if the last listing showed it to be intact. */
  #intactFolder: string | undefined;
  /** The time of the newest point that the last listing showed to be restorable. */
  #restorableWallMs = Number.NEGATIVE_INFINITY;
  #progress = { objects: 0, atMs: 0 };
  /** When the newest archived entry was first found to be unrestorable. */
  unrestorableSinceMs: number | undefined;

  constructor(context: UploadContext, onDefect: (defect: Defect) => void) {
    this.#context = context;
    this.#onDefect = onDefect;
    this.#listedAtMs = context.clock.nowMs();
  }

  /** An inspection in progress no longer reports a failure, because stopping aborts its requests. */
  stop(): void {
    this.#isStopped = true;
  }

  request(): void {
    this.#isRequested = true;
  }

  /**
   * The age of the newest point that can be restored: infinite if there is none.
   * @param pendingMs how long the oldest entry has waited for its upload
   */
  restorePointAgeMs(pendingMs: number): number {
    const { clock } = this.#context;
    if (this.unrestorableSinceMs !== undefined)
      return Math.max(clock.wallMs() - this.#restorableWallMs, clock.nowMs() - this.unrestorableSinceMs);
    const isOverdue = this.#isRunning && clock.nowMs() - this.#dueAtMs > this.#intervalMs;
    const isCurrent = this.#intactFolder !== undefined && this.#lastError === undefined && !isOverdue;
    return isCurrent ? pendingMs : Math.max(pendingMs, clock.nowMs() - this.#listedAtMs);
  }

  /** @param archivedIndex the span's newest entry */
  startIfDue(folder: string, archivedIndex: number): void {
    const { clock, counters, logger } = this.#context;
    const isNew = folder !== this.#folder;
    if (this.#isRunning || !(isNew || this.#isRequested || clock.nowMs() >= this.#dueAtMs)) return;
    if (isNew) this.#retryMs = 0;
    this.#folder = folder;
    this.#dueAtMs = clock.nowMs();
    this.#isRunning = true;
    this.#isRequested = false;
    void this.#run(parseSpanName(folder) as SpanName, archivedIndex)
      .catch(({ message }: Error) => {
        if (this.#isStopped) return;
        counters.failures++;
        if (message !== this.#lastError) logger.error('cannot check the archive', { error: message });
        this.#lastError = message;
      })
      .finally(() => {
        const isWell = this.#lastError === undefined && this.unrestorableSinceMs === undefined;
        this.#retryMs = isWell ? 0 : Math.min(2 * this.#retryMs || RETRY_MS, this.#intervalMs);
        this.#dueAtMs = clock.nowMs() + (this.#retryMs || this.#intervalMs);
        this.#isRunning = false;
      });
  }

  /** S3 charges for each page of a listing, so a long listing is repeated less often. */
  get #intervalMs(): number {
    const { counters, retentionMs } = this.#context;
    const forSizeMs = Math.min(this.#listedCount * INSPECTION_MS_PER_OBJECT, MAX_INSPECTION_INTERVAL_MS);
    const factor = counters.isUploading ? 1 : STANDBY_INSPECTION_FACTOR;
    const intervalMs = Math.max(forSizeMs * factor, MIN_INSPECTION_INTERVAL_MS);
    return Math.max(Math.min(intervalMs, baseIntervalMs(retentionMs)), RETRY_MS);
  }

  async #run(own: SpanName, archivedIndex: number): Promise<void> {
    const { clock, counters, logger } = this.#context;
    const quick =
      this.unrestorableSinceMs === undefined ? await this.#check(own, archivedIndex, 'quick') : undefined;
    const isIntact = quick !== undefined && quick.lacks === undefined;
    const { catalog, span, lacks } = isIntact ? quick : await this.#check(own, archivedIndex, 'thorough');
    const nowMs = clock.nowMs();
    this.#listedAtMs = nowMs;
    this.#lastError = undefined;
    this.#listedCount = catalog.listedCount;
    this.#newestBase = span?.bases.findLast(isComplete)?.stem;
    reportOtherClusters(this.#context, catalog, own);
    if (lacks === undefined) {
      this.#intactFolder = own.folder;
      this.unrestorableSinceMs = undefined;
      return;
    }
    if (this.#intactFolder === own.folder) {
      counters.failures++;
      logger.error('objects have disappeared from the archive, so it needs a new base', { span: own.id });
    }
    const ranges = catalog.spans
      .filter((one) => !isOtherCluster(one, own))
      .flatMap((one) => restorableRanges(one).slice(-1));
    this.#restorableWallMs = ranges.reduce(
      (most, { last }) => Math.max(most, last.wallMs),
      Number.NEGATIVE_INFINITY,
    );
    const objects = span === undefined ? 0 : countObjects(span);
    if (this.unrestorableSinceMs === undefined || objects !== this.#progress.objects)
      this.#progress = { objects, atMs: nowMs };
    this.#intactFolder = undefined;
    this.unrestorableSinceMs ??= nowMs;
    this.#onDefect({ lacks, isUnattended: nowMs - this.#progress.atMs >= 2 * MIN_INSPECTION_INTERVAL_MS });
  }

  /** A quick check skips this cluster's earlier bases and spans. They matter only if the newest point cannot be restored. */
  async #check(own: SpanName, archivedIndex: number, depth: 'quick' | 'thorough'): Promise<Finding> {
    const quick = {
      wants: (span: SpanName): boolean => span.folder === own.folder || isOtherCluster(span, own),
      fromBase: this.#newestBase,
      lookbackEntries: LOOKBACK_ENTRIES,
    };
    const catalog = await readOutline(this.#context.store, {
      logs: 'newest',
      ...(depth === 'quick' && quick),
    });
    const span = catalog.spans.find(({ folder }) => folder === own.folder);
    return { catalog, span, lacks: await this.#findDefect(span, archivedIndex) };
  }

  async #findDefect(span: Span | undefined, archivedIndex: number): Promise<Defect['lacks'] | undefined> {
    if (span === undefined || !span.hasHead) return 'head';
    const file = new HeadFile(this.#context.store, span.folder, span.headGenerations.at(-1));
    const head = await file.read().catch(unlessUnavailable);
    if (head === undefined || head instanceof Error) return 'head';
    return (restorableRanges(span).at(-1)?.last.index ?? -1) >= archivedIndex ? undefined : 'base';
  }
}

function countObjects({ bases, outline }: Span): number {
  return bases.reduce((sum, base) => sum + countParts(base), outline?.objectCount ?? 0);
}
