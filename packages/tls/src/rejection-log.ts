// Logs rejected handshakes, at a rate that a port scan or a retrying client cannot turn into a flood.
import { type Clock, systemClock } from '@quorate/base';
import type { TlsLogger } from './errors.ts';
import { MAX_REJECTIONS_LOGGED, REJECTION_WINDOW_MS } from './limits.ts';

/** A TLS handshake that failed, or whose certificate was refused. The message is the cause. */
export class RejectedHandshake extends Error {
  override readonly name = 'RejectedHandshake';
}

/**
 * A handler for a server's connection errors that logs the rejected handshakes among them. Each address and cause is logged
 * once per window; the next entry says how many were suppressed.
 */
export function rejectionLog(
  logger: Pick<TlsLogger, 'warn'>,
  message = 'rejected connection',
  clock: Pick<Clock, 'nowMs'> = systemClock,
): (error: Error, remoteAddress: string) => void {
  const logged = new Set<string>();
  let windowEndMs = Number.NEGATIVE_INFINITY;
  let suppressed = 0;
  return (error, remoteAddress) => {
    if (!(error instanceof RejectedHandshake)) return;
    if (clock.nowMs() >= windowEndMs) {
      windowEndMs = clock.nowMs() + REJECTION_WINDOW_MS;
      logged.clear();
    }
    const key = `${remoteAddress} ${error.message}`;
    if (logged.has(key) || logged.size >= MAX_REJECTIONS_LOGGED) {
      suppressed++;
      return;
    }
    logged.add(key);
    logger.warn(message, {
      'remote-addr': remoteAddress,
      error: error.message,
      ...(suppressed > 0 ? { suppressed } : {}),
    });
    suppressed = 0;
  };
}
