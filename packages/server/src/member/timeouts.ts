// Timeouts that follow from a member's configuration.
import type { ServerConfig } from '../config/index.ts';
import { REQUEST_TIMEOUT_BASE_MS } from './limits.ts';

/** The election timeout in heartbeat intervals. */
export function electionTicks(
  settings: Pick<ServerConfig, 'electionTimeoutMs' | 'heartbeatIntervalMs'>,
): number {
  return Math.floor(settings.electionTimeoutMs / settings.heartbeatIntervalMs);
}

export function requestTimeoutMs({ electionTimeoutMs }: Pick<ServerConfig, 'electionTimeoutMs'>): number {
  return REQUEST_TIMEOUT_BASE_MS + 2 * electionTimeoutMs;
}
