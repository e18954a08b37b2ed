// Runs on every member that has an archive, and uploads on one of them. Members coordinate through the span's head alone,
// so a lone follower or learner in a Go cluster works like a leader. DESIGN.md has the rules.
import type { Timer } from '@quorate/base';
import { ArchiveError } from '../archive-error.ts';
import { type Head, listHeads, readHead, writeHead } from '../format/heads.ts';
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
import { PendingAges } from './pending-ages.ts';
import { Upkeep } from './upkeep.ts';
import type { UploadContext } from './upload-context.ts';

/** A span whose log is known to be this member's, up to `archived`. */
interface OwnSpan {
  readonly folder: string;
  archived: Point;
}

export class Uploader {
  readonly #context: UploadContext;
  readonly #upkeep: Upkeep;
  readonly #pending = new PendingAges();
  #span: OwnSpan | undefined;
  #isUploading = false;
  /** When another member last made progress, or the archive last failed. A takeover waits from then. */
  #quietSinceMs = 0;
  #scannedAtMs = 0;
  #nextStepAtMs = 0;
  #lastError: string | undefined;
  #step: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(context: UploadContext) {
    this.#context = context;
    this.#upkeep = new Upkeep(context);
  }

  start(): void {
    if (!this.#isStopped) this.#tick();
  }

  /** Aborts a base in progress and stops the timer. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#upkeep.stop();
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
    const { clock, buffer, counters } = this.#context;
    this.#timer = clock.setTimer(TICK_MS, () => this.#tick());
    const nowMs = clock.nowMs();
    this.#pending.applied(buffer.lastIndex, nowMs);
    if (this.#isUploading && this.#span !== undefined) {
      this.#upkeep.startIfDue(this.#span.folder, this.#span.archived.index);
    }
    const unrestorableSinceMs = this.#isUploading ? this.#upkeep.unrestorableSinceMs : undefined;
    counters.lagMs = nowMs - Math.min(this.#pending.oldestSinceMs ?? nowMs, unrestorableSinceMs ?? nowMs);
    counters.isUploading = this.#isUploading;
    if (this.#step !== undefined || !this.#isStepDue(nowMs)) return;
    this.#step = this.#runStep()
      .catch((error: Error) => this.#failed(error))
      .finally(() => {
        this.#step = undefined;
      });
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
      // The cluster has adopted an ID. The old span gets its last entries, so that the archive has no gap.
      if (this.#isUploading) await this.#uploadPending(this.#span);
      this.#span = undefined;
    }
    if (this.#span !== undefined) await this.#followHead(this.#span);
    const needsScan =
      this.#span === undefined ||
      (this.#isUploading
        ? !this.#isLeader && clock.nowMs() - this.#scannedAtMs >= RESCAN_MS
        : this.#mayUpload());
    const nextNumber = needsScan ? await this.#findSpan() : undefined;
    if (this.#isStopped) return;
    if (this.#mayUpload()) {
      if (!this.#isUploading) {
        logger.info('uploading to the archive');
        this.#upkeep.request();
      }
      this.#isUploading = true;
      if (this.#span !== undefined) await this.#uploadPending(this.#span);
      else if (nextNumber !== undefined) await this.#beginSpan(nextNumber);
    } else {
      this.#nextStepAtMs = clock.nowMs() + 2 * TICK_MS;
    }
    if (this.#lastError !== undefined) logger.info('the archive is available again');
    this.#lastError = undefined;
  }

  /** A member that has yet to learn the history's ID goes by the fingerprint alone. */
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
    const head = await this.#readHead(span.folder);
    // A head that is older than the buffer was written by a slower member, or entries are lost; the latter shows below.
    const isStale = head !== undefined && head.point.index < span.archived.index;
    if (head === undefined || (!isStale && !(await this.#isOwn(head)))) {
      this.#span = undefined;
      return;
    }
    if (head.uploader !== member.memberId && head.point.index > span.archived.index) this.#sawUpload(head);
    if (!isStale) this.#advance(span, head.point);
    if (buffer.pointAt(span.archived.index) === undefined) this.#span = undefined;
  }

  /** Joins the newest span that this member's log continues. @returns the number for a new span */
  async #findSpan(): Promise<number> {
    const { store, member, clock } = this.#context;
    const spans = await listHeads(store);
    for (const { folder, clusterId, history } of spans.toReversed()) {
      if (folder === this.#span?.folder) break;
      if (clusterId !== member.clusterId || !this.#mayContinue(history)) continue;
      const head = await this.#readHead(folder);
      if (head === undefined || !(await this.#isOwn(head))) continue;
      this.#span = { folder, archived: head.point };
      this.#advance(this.#span, head.point);
      this.#upkeep.request();
      if (head.uploader !== member.memberId) this.#sawUpload(head);
      break;
    }
    this.#scannedAtMs = clock.nowMs();
    return (spans.at(-1)?.number ?? 0) + 1;
  }

  /** A damaged head, or one of a newer format, cannot be continued. */
  #readHead(folder: string): Promise<Head | undefined> {
    return readHead(this.#context.store, folder).catch((error: unknown) => {
      if (error instanceof ArchiveError && error.code !== 'UNAVAILABLE') return undefined;
      throw error;
    });
  }

  /** Whether the head is a point of this member's log, and the entries after it are buffered. */
  async #isOwn({ point }: Head): Promise<boolean> {
    const { buffer, member } = this.#context;
    // Only committed entries are archived, so a head that is still ahead afterwards belongs to another log.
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

  async #beginSpan(number: number): Promise<void> {
    const { store, buffer, member, clock, random, logger } = this.#context;
    const point = buffer.pointAt(buffer.lastIndex) as Point;
    const folder = spanFolder(number, random.nextUint32(), member.clusterId, member.history());
    await writeHead(store, folder, { point, uploader: member.memberId });
    logger.info('began a new span of the archive', { folder, index: point.index });
    this.#upkeep.unrestorableSinceMs ??= this.#pending.oldestSinceMs ?? clock.nowMs();
    this.#span = { folder, archived: point };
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
    const { store, buffer, member, write } = this.#context;
    const { folder, archived } = span;
    const batch = buffer.after(archived.index);
    if (batch === undefined) return false;
    const name = logName(folder, archived.index + 1, batch.last, batch.sizeBytes);
    const object = await write(name, encodeLogBody(archived.fingerprint, batch.records));
    await writeHead(store, folder, { point: batch.last, uploader: member.memberId, object });
    this.#advance(span, batch.last);
    this.#upkeep.logUploaded(batch.sizeBytes);
    return true;
  }

  #advance(span: OwnSpan, point: Point): void {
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
