/** A member's /metrics, which needs neither a login nor a quorum. */
import { type MemberFacts, Metrics } from '@quorate/admin';
import { parseEndpoint } from '@quorate/client';
import { describeTlsError } from '@quorate/tls';
import { type GetSettings, httpGet } from '../http-get.ts';
import { responds } from './anonymous.ts';

export type Scrape = Pick<
  MemberFacts,
  'metrics' | 'error' | 'clientPort' | 'waiting' | 'clockOffsetMs' | 'certificateExpiryMs'
> & {
  readonly url: string;
  /** The ID of the member that responded, in hex. */
  readonly id?: string | undefined;
  /** When the response arrived, by `performance.now()`. */
  readonly atMs?: number | undefined;
};

const CLOSED = /ECONNRESET|EPIPE|\bEOF\b|socket (disconnected|hang up)|closed|reset by peer/;

/** Reads the lifecycle line of /readyz, on a client or peer port. Undefined if the member is too old to have one. */
export async function readLifecycle(url: string, settings: GetSettings): Promise<MemberFacts['waiting']> {
  const { text } = await httpGet(url, '/readyz?verbose&exclude=linearizable_read', settings);
  const [, state, reason = ''] = /^lifecycle: ([\w-]+)(?:: (.*))?$/m.exec(text) ?? [];
  return state === undefined ? undefined : { state, reason };
}

async function waitingFor(
  url: string,
  metrics: Metrics,
  settings: GetSettings,
): Promise<MemberFacts['waiting']> {
  const state = metrics.label('quorate_lifecycle_state', 'state');
  if (state === undefined || state === 'serving') return undefined;
  const latest = await readLifecycle(url, settings).catch(() => undefined);
  return latest?.state === 'serving' ? undefined : (latest ?? { state, reason: 'see its log' });
}

/** A port closes a connection at once if it is at its limit, but also if only one side speaks TLS. */
async function explainClosing(url: string, { tls, timeoutMs }: GetSettings): Promise<string | undefined> {
  const { secure = tls !== undefined } = parseEndpoint(url);
  const otherUrl = `${secure ? 'http' : 'https'}://${url.replace(/^\w+:\/\/([^/]*@)?/, '')}`;
  if (url.startsWith('unix') || !(await responds(otherUrl, timeoutMs))) return undefined;
  return secure ? 'tls: the port does not serve TLS; use http://' : 'tls: the port expects TLS; use https://';
}

/** Never rejects. */
export async function scrape(url: string, settings: GetSettings): Promise<Scrape> {
  let isAccepted = false;
  const onConnect = (): void => {
    isAccepted = true;
  };
  try {
    const { status, text, ...observed } = await httpGet(url, '/metrics', { ...settings, onConnect });
    const atMs = performance.now();
    const metrics = new Metrics(text);
    const id = metrics.label('etcd_server_id', 'server_id');
    const waiting = await waitingFor(url, metrics, settings);
    if (id !== undefined) return { url, id, metrics, waiting, atMs, ...observed };
    const error =
      status === 200 ? 'its /metrics are not those of a member' : `/metrics returned HTTP ${status}`;
    return { url, waiting, error };
  } catch (error) {
    const { message } = error as Error;
    const mismatch = isAccepted && CLOSED.test(message) ? await explainClosing(url, settings) : undefined;
    if (mismatch !== undefined) return { url, error: mismatch };
    const behaviour = message.endsWith('i/o timeout')
      ? 'silent'
      : CLOSED.test(message)
        ? 'closes'
        : undefined;
    return {
      url,
      error: inPlainWords(error as Error, settings),
      clientPort: isAccepted ? behaviour : undefined,
    };
  }
}

function inPlainWords(error: Error, { timeoutMs }: GetSettings): string {
  if (error.message.includes('ECONNREFUSED')) return 'connection refused';
  if (CLOSED.test(error.message)) return 'connection closed without a response';
  return error.message.endsWith('i/o timeout')
    ? `no response within ${timeoutMs} ms`
    : describeTlsError(error);
}
