/** A member's /metrics, which needs neither a login nor a quorum. */
import { type MemberFacts, Metrics } from '@quorate/admin';
import { describeTlsError } from '@quorate/tls';
import { type GetSettings, httpGet } from '../http-get.ts';

export type Scrape = Pick<MemberFacts, 'metrics' | 'error' | 'clockOffsetMs' | 'certificateExpiryMs'> & {
  readonly url: string;
  /** The ID of the member that responded, in hex. */
  readonly id?: string | undefined;
};

/** Never rejects. */
export async function scrape(url: string, settings: GetSettings): Promise<Scrape> {
  try {
    const { status, text, ...observed } = await httpGet(url, '/metrics', settings);
    const metrics = new Metrics(text);
    const id = metrics.label('etcd_server_id', 'server_id');
    if (id !== undefined) return { url, id, metrics, ...observed };
    return {
      url,
      error: status === 200 ? 'its /metrics are not those of a member' : `/metrics returned HTTP ${status}`,
    };
  } catch (error) {
    return { url, error: inPlainWords(error as Error, settings) };
  }
}

function inPlainWords(error: Error, { timeoutMs }: GetSettings): string {
  if (error.message.includes('ECONNREFUSED')) return 'connection refused';
  return error.message.endsWith('i/o timeout')
    ? `no response within ${timeoutMs} ms`
    : describeTlsError(error);
}
