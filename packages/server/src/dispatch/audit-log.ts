// Writes a record before its response is sent, so a killed process loses no record of an acknowledged request. If the
// file cannot be written, requests continue and the lost records are counted.
import { lstatSync } from 'node:fs';
import { type Clock, FatalError } from '@quorate/base';
import type { AuditLevel, AuditSettings } from '../config/observer-settings.ts';
import type { Logger } from '../contracts/logger.ts';
import { RotatingFile } from '../log/log-rotation.ts';
import { auditLine } from './audit-record.ts';
import type { Category, Complete, ObservedRequest, Outcome, RequestObserver } from './completion.ts';

const recordedAt: Readonly<Record<AuditLevel, readonly Category[]>> = {
  admin: ['admin'],
  writes: ['admin', 'write'],
  all: ['admin', 'write', 'read'],
};

export interface AuditCounters {
  written: number;
  dropped: number;
}

export interface AuditLogOptions {
  readonly file: Pick<RotatingFile, 'write' | 'close'>;
  readonly level: AuditLevel;
  readonly counters: AuditCounters;
  readonly clock: Pick<Clock, 'wallMs'>;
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
  #isClosed = false;

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  begin(request: ObservedRequest): Complete | undefined {
    if (!recordedAt[this.#options.level].includes(request.category)) return undefined;
    return (outcome) => this.#record(request, outcome);
  }

  close(): void {
    if (!this.#isClosed) this.#options.file.close();
    this.#isClosed = true;
  }

  #record(request: ObservedRequest, outcome: Outcome): void {
    if (this.#isClosed) return;
    const { file, counters, clock, logger } = this.#options;
    const time = new Date(clock.wallMs()).toISOString();
    const gapLine = this.#gap === 0 ? '' : `${JSON.stringify({ time, dropped: this.#gap })}\n`;
    try {
      file.write(Buffer.from(gapLine + auditLine(time, request, outcome)));
    } catch (error) {
      if (this.#gap === 0)
        logger.error('cannot write the audit log; dropping records until it is writable', { error });
      this.#gap++;
      counters.dropped++;
      return;
    }
    if (this.#gap > 0) logger.warn('the audit log is writable again', { dropped: this.#gap });
    this.#gap = 0;
    counters.written++;
  }
}
