// Runs on every member that has an archive, and uploads on one of them. Members coordinate only
// through the head file of the archive span, which names its newest entry. So a lone follower or
// learner in a Go cluster works like a leader. DESIGN.md has the rules.
import { assert, type Timer } from '@quorate/base';
import { unlessUnavailable } from '../archive-error.ts';
import { type Head, HeadFile, listHeads } from '../format/heads.ts';
import { logName, NO_HISTORY, parseSpanName, spanFolder } from '../format/names.ts';
import { encodeLogBody, type Point } from '../format/records.ts';
import {
  CHECK_DELAY_MS,
  FINAL_UPLOAD_MS,
  OBJECT_BYTES,
  RESCAN_MS,
  RETRY_MS,
  TAKEOVER_MS,
  TICK_MS,
  UPLOAD_DELAY_MS,
} from '../limits.ts';
import { readOutline } from '../listing/outline.ts';
import { type Defect, Inspection } from './inspection.ts';
import { PendingAges } from './pending-ages.ts';
import { hasRecipients } from './recipients.ts';
import { Upkeep } from './upkeep.ts';
import type { UploadContext } from './upload-context.ts';

/** The archive span that this member continues. Its log is known to equal this member's up to `archived`. */
interface OwnSpan {
  readonly folder: string;
  readonly head: HeadFile;
  archived: Point;
}

export class Uploader {
  readonly #context: UploadContext;
  readonly #upkeep: Upkeep;
  readonly #inspection: Inspection;
  readonly #pending = new PendingAges();
  #span: OwnSpan | undefined;
  #isUploading = false;
  /** When another member last made progress, or the archive last failed. The takeover delay runs from then. */
  #quietSinceMs = 0;
  #scannedAtMs = 0;
  #nextStepAtMs = 0;
  #lastError: string | undefined;
  #step: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(context: UploadContext) {
    this.#context = context;
    this.#upkeep = new Upkeep(context, () => this.#inspection.request());
    this.#inspection = new Inspection(context, (defect) => this.#repair(defect));
  }

  start(): void {
    if (!this.#isStopped) this.#tick();
  }

  /** Aborts a base in progress and stops the timer. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#upkeep.stop();
    this.#inspection.stop();
  }

  /** After the member has stopped: uploads its last entries, unless that takes too long. Never rejects. */
  async finish(): Promise<void> {
    this.stop();
    let timer: Timer | undefined;
    const upload = async (): Promise<void> => {
      await this.#step;
      const span = this.#span;
      if (span === undefined || span.archived.index >= this.#context.buffer.lastIndex) return;
      await this.#followHead(span);
      while (this.#span === span && (await this.#uploadLog(span)));
    };
    await new Promise<void>((resolve, reject) => {
      timer = this.#context.clock.setTimer(FINAL_UPLOAD_MS, () =>
        reject(new Error('the last upload timed out')),
      );
      upload().then(resolve, reject);
    }).catch((error: Error) => this.#failed(error));
    timer?.cancel();
  }

  #tick(): void {
    const { clock, buffer } = this.#context;
    this.#timer = clock.setTimer(TICK_MS, () => this.#tick());
    const nowMs = clock.nowMs();
    this.#pending.applied(buffer.lastIndex, nowMs);
    if (this.#isUploading && this.#span !== undefined) {
      this.#upkeep.startIfDue(this.#span.folder, this.#span.archived.index);
    }
    if (this.#span !== undefined) this.#inspection.startIfDue(this.#span.folder, this.#span.archived.index);
    this.#report(nowMs);
    if (this.#step !== undefined || !this.#isStepDue(nowMs)) return;
    this.#step = this.#runStep()
      .catch((error: Error) => this.#failed(error))
      .finally(() => {
        this.#step = undefined;
      });
  }

  #report(nowMs: number): void {
    const { counters } = this.#context;
    const pendingSinceMs = Math.min(
      this.#pending.oldestSinceMs ?? nowMs,
      (this.#isUploading ? this.#upkeep.unrestorableSinceMs : undefined) ?? nowMs,
    );
    counters.lagMs = nowMs - Math.min(pendingSinceMs, this.#inspection.unrestorableSinceMs ?? nowMs);
    counters.restorePointAgeMs = this.#inspection.restorePointAgeMs(nowMs - pendingSinceMs);
    counters.isUploading = this.#isUploading;
  }

  #repair({ lacks, isUnattended }: Defect): void {
    if (this.#isStopped || this.#context.member.isSuspect()) return;
    if (lacks === 'head') {
      // The next step finds the head missing too, and joins or begins another span.
      this.#pending.reopen(this.#context.clock.nowMs());
    } else if (this.#isUploading || this.#isLeader || isUnattended) {
      this.#isUploading = true;
      this.#upkeep.request();
    }
  }

  get #isLeader(): boolean {
    return this.#context.member.leaderId() === this.#context.member.memberId;
  }

  #isStepDue(nowMs: number): boolean {
    const sinceMs = this.#pending.oldestSinceMs;
    if (sinceMs === undefined || nowMs < this.#nextStepAtMs) return false;
    if (this.#span === undefined || this.#context.buffer.sizeBytes > OBJECT_BYTES) return true;
    return nowMs - sinceMs >= (this.#isUploading || this.#isLeader ? UPLOAD_DELAY_MS : CHECK_DELAY_MS);
  }

  async #runStep(): Promise<void> {
    const { member, clock, logger } = this.#context;
    if (member.isSuspect()) throw new Error('a CORRUPT alarm is active for this member');
    if (this.#span !== undefined && !this.#mayContinue(parseSpanName(this.#span.folder)?.history)) {
      // The cluster has adopted a history ID, which begins a new span. Upload the old
      // span's last entries first, so that the archive has no gap.
      if (this.#isUploading) await this.#uploadPending(this.#span);
      this.#span = undefined;
    }
    if (this.#span !== undefined) await this.#followHead(this.#span);
    const needsScan =
      this.#span === undefined ||
      (this.#isUploading
        ? !this.#isLeader && clock.nowMs() - this.#scannedAtMs >= RESCAN_MS
        : this.#mayUpload());
    if (needsScan) await this.#findSpan();
    if (this.#isStopped) return;
    if (this.#mayUpload()) {
      if (!this.#isUploading) {
        logger.info('uploading to the archive');
        this.#upkeep.request();
      }
      this.#isUploading = true;
      if (this.#span !== undefined) await this.#uploadPending(this.#span);
      else if (needsScan) await this.#beginSpan();
    } else {
      this.#nextStepAtMs = clock.nowMs() + 2 * TICK_MS;
    }
    if (this.#lastError !== undefined) logger.info('the archive is available again');
    this.#lastError = undefined;
  }

  /** A member that does not know the history ID yet relies on the fingerprint alone. */
  #mayContinue(history: string | undefined): boolean {
    const own = this.#context.member.history();
    return own === history || own === NO_HISTORY;
  }

  #mayUpload(): boolean {
    if (this.#isUploading || this.#isLeader) return true;
    const sinceMs = this.#pending.oldestSinceMs;
    if (sinceMs === undefined) return false;
    return this.#context.clock.nowMs() - Math.max(sinceMs, this.#quietSinceMs) >= TAKEOVER_MS;
  }

  /** Takes note of other members' uploads. Leaves the span if it cannot be continued. */
  async #followHead(span: OwnSpan): Promise<void> {
    const { buffer, member } = this.#context;
    const head = await this.#readHead(span.head);
    // A head that is behind `span.archived` was written by a slower member. It may be older than the buffer, so it is not
    // compared with this member's log. The last check below detects entries that were dropped before their upload.
    const isStale = head !== undefined && head.point.index < span.archived.index;
    if (head === undefined || (!isStale && !(await this.#isOwn(head)))) {
      this.#span = undefined;
      return;
    }
    if (head.uploader !== member.memberId && head.point.index > span.archived.index) this.#sawUpload(head);
    if (!isStale) this.#advance(span, head.point);
    if (buffer.pointAt(span.archived.index) === undefined) this.#span = undefined;
  }

  /** Joins the newest span that this member's log continues. */
  async #findSpan(): Promise<void> {
    const { store, member, clock } = this.#context;
    const spans = await listHeads(store);
    for (const { folder, clusterId, history, generation } of spans.toReversed()) {
      if (folder === this.#span?.folder) {
        this.#span.head.skipTo(generation);
        break;
      }
      if (clusterId !== member.clusterId || !this.#mayContinue(history)) continue;
      const file = new HeadFile(store, folder, generation);
      const head = await this.#readHead(file);
      if (head === undefined || !(await this.#isOwn(head))) continue;
      this.#span = { folder, head: file, archived: head.point };
      this.#advance(this.#span, head.point);
      this.#upkeep.request();
      if (head.uploader !== member.memberId) this.#sawUpload(head);
      break;
    }
    this.#scannedAtMs = clock.nowMs();
  }

  /** A damaged head, or one of a newer format, cannot be continued. */
  async #readHead(file: HeadFile): Promise<Head | undefined> {
    const head = await file.read().catch(unlessUnavailable);
    return head instanceof Error ? undefined : head;
  }

  /**
   * Whether the head's `Point` is in this member's log, the entries after it are buffered, and the encryption keys are the same.
   */
  async #isOwn(head: Head): Promise<boolean> {
    const { buffer, member, recipients = '' } = this.#context;
    const { point } = head;
    if (!hasRecipients(head, recipients)) return false;
    // Only committed entries are archived, so a head that is still ahead after catching up belongs to another log.
    if (point.index > buffer.lastIndex && !this.#isStopped) await member.catchUp();
    const own = buffer.pointAt(point.index);
    return own?.term === point.term && own.fingerprint === point.fingerprint;
  }

  #sawUpload({ uploader }: Head): void {
    const { member, clock, logger } = this.#context;
    this.#quietSinceMs = clock.nowMs();
    const givesWay = uploader === member.leaderId() || (!this.#isLeader && uploader < member.memberId);
    if (!this.#isUploading || !givesWay) return;
    this.#isUploading = false;
    logger.info('another member uploads to the archive');
  }

  async #beginSpan(): Promise<void> {
    const { store, buffer, member, clock, random, logger } = this.#context;
    // Number the span after all existing ones, including those without a head file.
    // Otherwise a restore would take one of them for the newest.
    const { spans } = await readOutline(store, { logs: 'none', wants: () => false });
    const number = (spans.at(-1)?.number ?? 0) + 1;
    const point = buffer.pointAt(buffer.lastIndex) as Point;
    const folder = spanFolder(number, random.nextUint32(), member.clusterId, member.history());
    const head = new HeadFile(store, folder);
    await head.write(this.#headAt(point));
    logger.info('began a new span of the archive', { folder, index: point.index });
    this.#upkeep.unrestorableSinceMs ??= this.#pending.oldestSinceMs ?? clock.nowMs();
    this.#span = { folder, head, archived: point };
    this.#advance(this.#span, point);
    this.#upkeep.request();
    this.#upkeep.startIfDue(folder, point.index);
  }

  /** Uploads what is buffered now. Later entries wait, so that objects do not get small. */
  async #uploadPending(span: OwnSpan): Promise<void> {
    const { lastIndex } = this.#context.buffer;
    while (span.archived.index < lastIndex && (await this.#uploadLog(span)));
  }

  /** @returns false if there was nothing to upload, or the next entry is lost */
  async #uploadLog(span: OwnSpan): Promise<boolean> {
    const { buffer, write } = this.#context;
    const { folder, archived } = span;
    const batch = buffer.after(archived.index);
    if (batch === undefined) return false;
    const name = logName(folder, archived.index + 1, batch.last, batch.sizeBytes);
    const object = await write(name, encodeLogBody(archived.fingerprint, batch.records));
    await span.head.write(this.#headAt(batch.last, object));
    this.#advance(span, batch.last);
    this.#upkeep.logUploaded(batch.sizeBytes);
    return true;
  }

  #headAt(point: Point, object?: string): Head {
    const { member, recipients = '' } = this.#context;
    return { point, uploader: member.memberId, object, recipients, ancestors: member.ancestors() };
  }

  #advance(span: OwnSpan, point: Point): void {
    // This frees the buffered entries up to the point, so an earlier point could not be continued.
    assert(point.index >= span.archived.index, 'the archived index of a span never decreases');
    span.archived = point;
    this.#context.buffer.release(point.index);
    this.#pending.archived(point.index);
  }

  #failed({ message }: Error): void {
    const { counters, clock, logger } = this.#context;
    counters.failures++;
    // After an outage the leader goes first, so that the members do not all take a base.
    this.#isUploading = false;
    this.#quietSinceMs = clock.nowMs();
    this.#nextStepAtMs = clock.nowMs() + RETRY_MS;
    if (message !== this.#lastError) logger.error('cannot upload to the archive', { error: message });
    this.#lastError = message;
  }
}
