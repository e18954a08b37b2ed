// A member's /metrics, which needs neither a login nor a quorum.
import { hexId, type MemberFacts, Metrics } from '@quorate/admin';
import { PROBE_TIMEOUT_MS } from '../limits.ts';
import { send } from './http.ts';

export interface Scrape extends Pick<MemberFacts, 'metrics' | 'clockOffsetMs'> {
  /** The URL at which the member has identified itself. */
  readonly base?: string;
}

/** Empty if there is no response. */
export async function scrapeAt(base: string): Promise<Scrape> {
  const sentAtMs = Date.now();
  try {
    const response = await send('/metrics', {}, { base, timeoutMs: PROBE_TIMEOUT_MS });
    const metrics = new Metrics(await response.text());
    // The Date header is rounded down to a second.
    const date = Date.parse(response.headers.get('date') ?? '');
    const clockOffsetMs = date ? ([date - Date.now(), date + 1000 - sentAtMs] as const) : undefined;
    return { base, metrics, clockOffsetMs };
  } catch {
    return {};
  }
}

/** From the browser, an advertised URL such as localhost may lead to another server, so the ID is checked. */
export async function scrapeMember(id: string, bases: readonly string[]): Promise<Scrape> {
  for (const base of new Set(bases)) {
    const scrape = await scrapeAt(base);
    if (scrape.metrics?.label('etcd_server_id', 'server_id') === hexId(id)) return scrape;
  }
  return {};
}

/** Undefined if the member does not say. */
export function hasLeader({ metrics }: Scrape): boolean | undefined {
  const [sample] = metrics?.samples('etcd_server_has_leader') ?? [];
  return sample && sample.value > 0;
}

export function isGoEtcd({ metrics }: Scrape): boolean {
  return metrics?.label('etcd_server_go_version', 'server_go_version')?.startsWith('go') === true;
}
