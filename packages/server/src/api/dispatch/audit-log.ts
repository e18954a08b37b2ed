// Writes a record before its response is sent, so a killed process loses no record of an acknowledged request. If the
// file cannot be written, requests continue and the lost records are counted.
import { lstatSync } from 'node:fs';
import { type Clock, EtcdError, FatalError, GrpcCode, type Timer } from '@quorate/base';
import type { AuditLevel, AuditSettings } from '../../config/observer-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { LineOptions } from '../../logging/line-file.ts';
import { RotatingFile } from '../../logging/log-rotation.ts';
import { auditLine, isRefused } from './audit-record.ts';
import { REFUSAL_PERIOD_MS, Refusals } from './audit-refusals.ts';
import type { Category, Complete, ObservedRequest, Outcome, RequestObserver } from './completion.ts';

const recordedAt: Readonly<Record<AuditLevel, readonly Category[]>> = {
  admin: ['admin'],
  writes: ['admin', 'write'],
  all: ['admin', 'write', 'read'],
};

/** The error for audited requests while the file is backlogged. `Refusals` limits how many of these refusals are recorded. */
const auditBlocked = new EtcdError(GrpcCode.Unavailable, 'etcdserver: the audit log is blocked');

export interface AuditCounters {
  written: number;
  dropped: number;
}

export interface AuditLogOptions {
  readonly file: {
    readonly isBacklogged?: boolean;
    write(line: Buffer, options: LineOptions): unknown;
    close(): void;
  };
  readonly level: AuditLevel;
  readonly counters: AuditCounters;
  readonly clock: Pick<Clock, 'wallMs' | 'setTimer'>;
  readonly logger: Logger;
}

/** @throws FatalError */
export function openAuditFile({ path, rotation }: AuditSettings): RotatingFile {
  try {
    // Rotation renames the path, which must not happen to /dev/stdout.
    const canRotate = lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? true;
    return new RotatingFile(
      path,
      canRotate ? rotation : { ...rotation, maxSizeMib: Number.POSITIVE_INFINITY },
    );
  } catch (cause) {
    throw new FatalError(
      `cannot open --audit-log ${path}: ${(cause as Error).message}; name a writable file`,
      { cause },
    );
  }
}

export class AuditLog implements RequestObserver {
  readonly #options: AuditLogOptions;
  /** Records dropped since the last successful write. */
  #gap = 0;
  #isFailing = false;
  #isClosed = false;
  readonly #refusals = new Refusals();
  #periodTimer: Timer | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  begin(request: ObservedRequest): Complete | undefined {
    if (recordedAt[this.#options.level].includes(request.category))
      return (outcome) => this.#record(request, outcome);
    if (request.mayLogIn !== true) return undefined;
    return (outcome) => (request.caller.login === undefined ? undefined : this.#record(request, outcome));
  }

  refusal(category: Category): EtcdError | undefined {
    const { file, level } = this.#options;
    return file.isBacklogged && recordedAt[level].includes(category) ? auditBlocked : undefined;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#endPeriod();
    this.#options.file.close();
    this.#isClosed = true;
  }

  #record(request: ObservedRequest, outcome: Outcome): Promise<void> | undefined {
    if (this.#isClosed) return undefined;
    const time = this.#now();
    const line = isRefused(request, outcome)
      ? this.#refusalLine(time, request, outcome)
      : auditLine(time, request, outcome);
    return line === undefined ? undefined : this.#write(time, line);
  }

  #refusalLine(time: string, request: ObservedRequest, outcome: Outcome): string | undefined {
    this.#periodTimer ??= this.#options.clock.setTimer(REFUSAL_PERIOD_MS, () => this.#endPeriod());
    return this.#refusals.admit(request, () => auditLine(time, request, outcome));
  }

  #endPeriod(): void {
    this.#periodTimer?.cancel();
    this.#periodTimer = undefined;
    const time = this.#now();
    for (const line of this.#refusals.summarize(time)) void this.#write(time, line);
  }

  #now(): string {
    return new Date(this.#options.clock.wallMs()).toISOString();
  }

  #write(time: string, line: string): Promise<void> | undefined {
    const gap = this.#gap;
    const gapLine = gap === 0 ? '' : `${JSON.stringify({ time, dropped: gap })}\n`;
    this.#gap = 0;
    try {
      const pending = this.#options.file.write(Buffer.from(gapLine + line), { inBackground: true });
      if (pending instanceof Promise) {
        return pending.then(
          () => this.#written(gap),
          (error) => this.#dropped(gap, error),
        );
      }
      this.#written(gap);
    } catch (error) {
      this.#dropped(gap, error);
    }
    return undefined;
  }

  #written(gap: number): void {
    this.#options.counters.written++;
    if (gap === 0) return;
    this.#isFailing = false;
    this.#options.logger.warn('the audit log is writable again', { dropped: gap });
  }

  #dropped(gap: number, error: unknown): void {
    const { counters, logger } = this.#options;
    if (!this.#isFailing)
      logger.error('cannot write the audit log; dropping records until it is writable', { error });
    this.#isFailing = true;
    this.#gap += gap + 1;
    counters.dropped++;
  }
}
