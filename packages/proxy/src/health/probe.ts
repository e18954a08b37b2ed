// One health check of a member's client port.
import type { Endpoint } from '@quorate/client';
import type { HttpTransport } from '../http/transport.ts';
import { HEALTH_TIMEOUT_MS } from '../limits.ts';

/** `unknown`: the member refused the connection. Its open connections end by themselves, or are being drained. */
export type Health = 'healthy' | 'unhealthy' | 'unknown';

/** Never rejects. */
export type Probe = (endpoint: Endpoint) => Promise<Health>;

/** `rejected`: the member is running but does not accept this kind of probe. */
export type ProbeResult = Health | 'rejected';

/** Ignores the NOSPACE alarm, because a member that has run out of space still serves reads and deletes. */
const HEALTH_PATH = '/health?exclude=NOSPACE';
const SILENCE_CODES: ReadonlySet<unknown> = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH']);

/** The member makes a linearizable read for `/health`, so one that passes has applied every acknowledged write. */
export async function probeHttp(transport: HttpTransport, endpoint: Endpoint): Promise<ProbeResult> {
  try {
    const request = { method: 'GET', path: HEALTH_PATH };
    const { status } = await transport.fetchFrom(endpoint, request, HEALTH_TIMEOUT_MS);
    // TLS terminators respond to plain HTTP with 400.
    if (status === 400) return 'rejected';
    return status < 500 ? 'healthy' : 'unhealthy';
  } catch (error) {
    return resultOfError(error);
  }
}

export function resultOfError(error: unknown): ProbeResult {
  const { code } = error as NodeJS.ErrnoException;
  if (SILENCE_CODES.has(code)) return 'unhealthy';
  return code === 'ECONNREFUSED' || code === 'ENOENT' ? 'unknown' : 'rejected';
}
