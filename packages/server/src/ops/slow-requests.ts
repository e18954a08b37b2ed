// `--warning-unary-request-duration`: tells of requests that took longer.
import type { Clock } from '@quorate/base';
import type { GrpcRouter } from '@quorate/wire';
import type { Logger } from '../contracts/logger.ts';

/** Thousands can be slow at a time, and lines about all of them would make them slower: one tells how many there were. */
const REPORT_INTERVAL_MS = 1000;

export interface SlowRequestsOptions {
  readonly thresholdMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** For calls with one request and one response: streams last as long as their clients like. */
export function reportSlowRequests(
  router: GrpcRouter,
  { thresholdMs, clock, logger }: SlowRequestsOptions,
): void {
  let unreported = 0;
  let reportedMs = Number.NEGATIVE_INFINITY;
  for (const { path, unary, counters } of router.routes()) {
    if (unary === undefined) continue;
    counters.tellDurations((durationMs) => {
      if (durationMs <= thresholdMs) return;
      const nowMs = clock.nowMs();
      if (nowMs - reportedMs < REPORT_INTERVAL_MS) {
        unreported++;
        return;
      }
      logger.warn('request stats: request took too long', {
        method: path,
        took: `${durationMs.toFixed(1)}ms`,
        'expected-duration': `${thresholdMs}ms`,
        ...(unreported === 0 ? {} : { 'others-since-last-report': unreported }),
      });
      reportedMs = nowMs;
      unreported = 0;
    });
  }
}
