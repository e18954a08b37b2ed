// The uploading member's slow background work: it lists the archive, deletes what has expired and takes a base
// snapshot when one is due. In an idle cluster it runs only when an inspection finds objects missing.
import { Backoff } from '@quorate/base';
import { countParts, isComplete, logsAfter, type Span } from '../catalog.ts';
import { ENCRYPTED } from '../format/names.ts';
import {
  BASES_PER_RETENTION,
  CLOCK_TOLERANCE_MS,
  LOOKBACK_ENTRIES,
  MAX_BASE_INTERVAL_MS,
  MAX_UPKEEP_INTERVAL_MS,
  MAX_UPKEEP_RETRY_MS,
  MIN_LOG_BYTES_PER_BASE,
  OBJECT_BYTES,
  RETRY_MS,
} from '../limits.ts';
import { readOutline } from '../listing/outline.ts';
import { Expiry, spanIn } from './expiry.ts';
import { isOvertaken } from './retention.ts';
import type { UploadContext } from './upload-context.ts';
import type { CutoffRule } from './upload-times.ts';
import { writeBase } from './write-base.ts';

export const baseIntervalMs = (retentionMs: number): number =>
  Math.min(retentionMs / BASES_PER_RETENTION || MAX_BASE_INTERVAL_MS, MAX_BASE_INTERVAL_MS);

export class Upkeep {
  readonly #context: UploadContext;
  readonly #onRepaired: () => void;
  readonly #baseIntervalMs: number;
  readonly #stopping = new AbortController();
  #isRunning = false;
  /** Whether the span must be checked even if nothing is uploaded. */
  #isRequested = false;
  #uploadedBytes = 0;
  #ranAtMs = 0;
  readonly #backoff = new Backoff(RETRY_MS, MAX_UPKEEP_RETRY_MS);
  #retryMs = 0;
  readonly #expiry: Expiry;
  #isExpiring = false;
  readonly #expiryBackoff = new Backoff(RETRY_MS, MAX_UPKEEP_RETRY_MS);
  #expiryRetryAtMs = Number.POSITIVE_INFINITY;
  #clockOffsetMs: number;
  #deletesFromMs = 0;
  /** Since when the span has had no base from which its newest entry can be reached. */
  unrestorableSinceMs: number | undefined;

  /** @param onRepaired called after a new base snapshot has made the archive span restorable again */
  constructor(context: UploadContext, onRepaired: () => void) {
    const { clock, retentionMs } = context;
    this.#context = context;
    this.#baseIntervalMs = baseIntervalMs(retentionMs);
    this.#onRepaired = onRepaired;
    this.#expiry = new Expiry(context.store, context.member.memberId, this.#stopping.signal);
    this.#clockOffsetMs = clock.wallMs() - clock.nowMs();
  }

  request(): void {
    this.#isRequested = true;
  }

  logUploaded(sizeBytes: number): void {
    this.#uploadedBytes += sizeBytes;
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** @param archivedIndex the span's newest entry */
  startIfDue(folder: string, archivedIndex: number): void {
    const { clock } = this.#context;
    const elapsedMs = clock.nowMs() - this.#ranAtMs;
    const isDue =
      this.#isRequested ||
      clock.nowMs() >= this.#expiryRetryAtMs ||
      this.#uploadedBytes >= MIN_LOG_BYTES_PER_BASE ||
      (this.#uploadedBytes > 0 && elapsedMs >= Math.min(this.#baseIntervalMs, MAX_UPKEEP_INTERVAL_MS));
    if (!isDue || this.#isRunning || elapsedMs < this.#retryMs || this.#stopping.signal.aborted) return;
    this.#isRunning = true;
    this.#isRequested = false;
    this.#uploadedBytes = 0;
    void this.#run(folder, archivedIndex)
      .then(() => {
        this.#backoff.reset();
        this.#retryMs = 0;
      })
      .catch((error: Error) => {
        this.#isRequested = true;
        this.#retryMs = this.#backoff.nextMs();
        this.#failed(error);
      })
      .finally(() => {
        this.#ranAtMs = clock.nowMs();
        this.#isRunning = false;
      });
  }

  async #run(folder: string, archivedIndex: number): Promise<void> {
    const { store, member, clock } = this.#context;
    const { spans } = await readOutline(store, {
      logs: 'newest',
      wants: (span) => span.folder === folder || span.clusterId === member.clusterId,
      lookbackEntries: LOOKBACK_ENTRIES,
    });
    const live = spanIn(spans, folder);
    const cutoff = this.#cutoffRule();
    const need = this.#needForBase(live, archivedIndex);
    if (need === 'urgent') this.unrestorableSinceMs ??= clock.nowMs();
    try {
      if (need !== 'none') await this.#takeBase(live);
      if (need === 'urgent') this.#onRepaired();
      this.unrestorableSinceMs = undefined;
    } finally {
      // Delete expired objects even if the base failed, because the cause may be a lack of space.
      void this.#expire(spans, live, cutoff);
    }
  }

  /**
   * Deletes expired objects. That can take hours after the retention was
   * shortened, so new bases do not wait for it. Never rejects.
   */
  async #expire(spans: readonly Span[], live: Span, cutoff: CutoffRule | undefined): Promise<void> {
    const { clock, logger } = this.#context;
    if (this.#isExpiring || this.#stopping.signal.aborted) return;
    this.#isExpiring = true;
    this.#expiryRetryAtMs = Number.POSITIVE_INFINITY;
    try {
      const count = await this.#expiry.run(spans, live, cutoff);
      if (count > 0) logger.info('deleted expired archive objects', { count });
      this.#expiryBackoff.reset();
    } catch (error) {
      this.#expiryRetryAtMs = clock.nowMs() + this.#expiryBackoff.nextMs();
      this.#failed(error as Error);
    }
    this.#isExpiring = false;
  }

  #failed({ message }: Error): void {
    if (this.#stopping.signal.aborted) return;
    this.#context.counters.failures++;
    this.#context.logger.error('archive base or retention failed', { error: message });
  }

  async #takeBase({ folder, id }: Span): Promise<void> {
    const { store, clock, retentionMs, logger } = this.#context;
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    const base = await writeBase(this.#context, folder, signal, async (stem, parts) => {
      if (retentionMs === 0) return false;
      const wants = (span: Pick<Span, 'folder'>): boolean => span.folder === folder;
      const span = (await readOutline(store, { logs: 'none', wants, fromBase: stem })).spans.find(wants);
      // Half of the retention is the margin for writing the manifest.
      return isOvertaken(span, stem, parts, clock.wallMs() - retentionMs / 2);
    });
    logger.info('archived a base', { span: id, index: base.point.index, 'size-bytes': base.storeBytes });
  }

  #needForBase(span: Span, archivedIndex: number): 'none' | 'due' | 'urgent' {
    const base = span.bases.findLast(isComplete);
    if (base === undefined) return 'urgent';
    // Encryption is off but the last base is encrypted, so take a new one. The span's head file normally
    // reveals this change, but not if Quorate 0.3 wrote it and there are no log objects.
    if (base.manifest?.name.endsWith(ENCRYPTED) && this.#context.recipients === '') return 'urgent';
    const logs = logsAfter(span, base.index);
    if ((logs.at(-1) ?? base).index < archivedIndex) return 'urgent';
    const ageMs = this.#context.clock.wallMs() - base.wallMs;
    const logBytes = span.outline?.sizeBytes ?? 0;
    const isDue =
      ageMs >= this.#baseIntervalMs ||
      ageMs < -CLOCK_TOLERANCE_MS ||
      logBytes >= Math.max(MIN_LOG_BYTES_PER_BASE, countParts(base) * OBJECT_BYTES);
    return isDue && logs.length > 0 ? 'due' : 'none';
  }

  /** A clock that jumps ahead makes everything look expired, so nothing expires for one retention period after that. */
  #cutoffRule(): CutoffRule | undefined {
    const { clock, retentionMs } = this.#context;
    const offsetMs = clock.wallMs() - clock.nowMs();
    if (offsetMs - this.#clockOffsetMs > CLOCK_TOLERANCE_MS)
      this.#deletesFromMs = clock.nowMs() + retentionMs;
    this.#clockOffsetMs = offsetMs;
    if (retentionMs === 0 || clock.nowMs() < this.#deletesFromMs) return undefined;
    return { nowMs: clock.wallMs(), retentionMs, maxGapMs: this.#baseIntervalMs };
  }
}
