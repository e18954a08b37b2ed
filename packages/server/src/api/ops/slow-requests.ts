// `--warning-unary-request-duration`: logs slow requests with their client, keys and sizes, and never with values.
import type { Clock } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { SlowRequestLog } from '../dispatch/activity/recorder.ts';

/**
 * At most one slow request is logged per interval, because thousands can be slow at once and logging them all would slow them
 * further. The next line counts the omitted ones.
 */
const REPORT_INTERVAL_MS = 1000;

export interface SlowRequestsOptions {
  readonly thresholdMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Printable ASCII for a string of bytes. */
function printable(bytes: string): string {
  return bytes.replace(/[^ -~]|\\/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

export function slowRequestLog({ thresholdMs, clock, logger }: SlowRequestsOptions): SlowRequestLog {
  let unreported = 0;
  let reportedMs = Number.NEGATIVE_INFINITY;
  return {
    thresholdMs,
    wants(durationMs) {
      if (durationMs <= thresholdMs) return false;
      if (clock.nowMs() - reportedMs >= REPORT_INTERVAL_MS) return true;
      unreported++;
      return false;
    },
    write({ method, durationMs, client, user, key, rangeEnd, bytesIn, bytesOut, keysScanned, error }) {
      logger.warn('request stats: request took too long', {
        method,
        took: `${durationMs.toFixed(1)}ms`,
        'expected-duration': `${thresholdMs}ms`,
        remote: client,
        ...(user !== '' && { user: printable(user) }),
        ...(key !== '' && { key: printable(key) }),
        ...(rangeEnd !== '' && { 'range-end': printable(rangeEnd) }),
        'request-size': bytesIn,
        'response-size': bytesOut,
        'keys-scanned': keysScanned,
        ...(error !== '' && { error }),
        ...(unreported > 0 && { 'others-since-last-report': unreported }),
      });
      reportedMs = clock.nowMs();
      unreported = 0;
    },
  };
}
