// Resolves a member's options into settings. Names and defaults come from the flag rows that have a `memberField`.
import { type MemberFields, memberFields } from '../config/flag-fields.ts';
import { REQUEST_TIMEOUT_BASE_MS } from './limits.ts';
import type { MemberOptions } from './options.ts';

export interface MemberSettings extends MemberFields {
  readonly name: string;
  readonly clientURLs: readonly string[];
  readonly clusterVersionLimit: string | undefined;
  readonly quarantineWhenCorrupt: boolean;
  readonly compactsForSpace: boolean;
  readonly leaseCheckpoints: boolean;
  readonly boundsSyncs: boolean;
  /** The election timeout in heartbeat intervals. */
  readonly electionTicks: number;
  readonly requestTimeoutMs: number;
}

export function requestTimeoutMs(electionTimeoutMs: number): number {
  return REQUEST_TIMEOUT_BASE_MS + 2 * electionTimeoutMs;
}

export function memberSettings(options: MemberOptions): MemberSettings {
  const fields = memberFields(options);
  return {
    ...fields,
    name: options.name,
    clientURLs: options.clientURLs,
    clusterVersionLimit: options.clusterVersionLimit,
    quarantineWhenCorrupt: options.quarantineWhenCorrupt ?? false,
    compactsForSpace: options.compactsForSpace === true,
    boundsSyncs: options.boundsSyncs === true,
    leaseCheckpoints: options.leaseCheckpoints ?? true,
    electionTicks: Math.max(2, Math.floor(fields.electionTimeoutMs / fields.heartbeatIntervalMs)),
    requestTimeoutMs: requestTimeoutMs(fields.electionTimeoutMs),
  };
}
