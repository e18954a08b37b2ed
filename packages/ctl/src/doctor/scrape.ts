/** A member's /metrics, which needs neither a login nor a quorum. */
import { type MemberFacts, Metrics } from '@quorate/admin';
import { parseEndpoint } from '@quorate/client';
import { describeTlsError } from '@quorate/tls';
import { type GetSettings, httpGet } from '../http-get.ts';
import { responds } from './anonymous.ts';

export type Scrape = Pick<
  MemberFacts,
  | 'metrics'
  | 'isStatusOnly'
  | 'error'
  | 'clientPort'
  | 'connectMs'
  | 'peerPort'
  | 'waiting'
  | 'clockOffsetMs'
  | 'certificateExpiryMs'
> & {
  readonly url: string;
  /** The ID of the member that responded, in hex. */
  readonly id?: string | undefined;
  /** When the response arrived, by `performance.now()`. */
  readonly atMs?: number | undefined;
  /** The port accepted the connection, and then refused the request. */
  readonly mayServeGrpc?: boolean | undefined;
};

/** With six probes, a load balancer that picks one of three members at random goes unnoticed once in 729 times. */
const BALANCER_PROBES = 6;
const MAX_BALANCED_SCRAPES = 30;
const CLOSED = /ECONNRESET|EPIPE|\bEOF\b|socket (disconnected|hang up)|closed|reset by peer/;

/** A URL without its scheme and credentials. */
export const addressOf = (url: string): string => url.replace(/^\w+:\/\/([^/]*@)?/, '');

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

/**
 * Finds out why a port closed the connection immediately. It may be at its connection limit, only one side may be using TLS, or
 * it may have rejected the client certificate without an alert.
 */
async function explainClosing(url: string, { tls, timeoutMs }: GetSettings): Promise<string | undefined> {
  if (url.startsWith('unix')) return undefined;
  const { secure = tls !== undefined } = parseEndpoint(url);
  const address = addressOf(url);
  if (await responds(`${secure ? 'http' : 'https'}://${address}`, timeoutMs))
    return secure
      ? 'tls: the port does not serve TLS; use http://'
      : 'tls: the port expects TLS; use https://';
  return secure && (await responds(`https://${address}`, timeoutMs))
    ? 'tls: the member closed the connection, so it probably does not accept the client certificate'
    : undefined;
}

/**
 * Explains an HTTP error from /metrics. The URL may be a peer port, which has no metrics but reports the lifecycle state, even
 * while the client port is closed.
 */
async function explainStatus(url: string, status: number, settings: GetSettings): Promise<Scrape> {
  const lifecycle = await readLifecycle(url, settings).catch(() => undefined);
  const error = `/metrics returned HTTP ${status}`;
  if (lifecycle === undefined) {
    // Go etcd has no lifecycle line, so recognize its peer port by /raft/probing.
    const probe = await httpGet(url, '/raft/probing', settings).catch(() => undefined);
    return probe?.text.startsWith('{"OK":true')
      ? { url, error, peerPort: 'serving' }
      : { url, error, mayServeGrpc: true };
  }
  return lifecycle.state === 'serving'
    ? { url, error, peerPort: 'serving' }
    : { url, error, waiting: lifecycle };
}

/** Never rejects. */
export async function scrape(url: string, settings: GetSettings): Promise<Scrape> {
  const startedMs = performance.now();
  let connectMs: number | undefined;
  const onConnect = (): void => {
    connectMs = performance.now() - startedMs;
  };
  try {
    const { status, text, body: _, ...observed } = await httpGet(url, '/metrics', { ...settings, onConnect });
    const atMs = performance.now();
    if (status !== 200) return await explainStatus(url, status, settings);
    const metrics = new Metrics(text);
    const id = metrics.label('etcd_server_id', 'server_id');
    const waiting = await waitingFor(url, metrics, settings);
    if (id !== undefined) return { url, id, metrics, waiting, atMs, connectMs, ...observed };
    return { url, waiting, error: 'its /metrics are not those of a member' };
  } catch (error) {
    const { message } = error as Error;
    const isAccepted = connectMs !== undefined;
    const mismatch = isAccepted && CLOSED.test(message) ? await explainClosing(url, settings) : undefined;
    if (mismatch !== undefined) return { url, error: mismatch, mayServeGrpc: true };
    const behaviour = message.endsWith('i/o timeout')
      ? 'silent'
      : CLOSED.test(message)
        ? 'closes'
        : undefined;
    return {
      url,
      error: inPlainWords(error as Error, settings),
      clientPort: isAccepted ? behaviour : undefined,
      mayServeGrpc: isAccepted && behaviour !== 'silent',
    };
  }
}

/** Behind a load balancer, each connection may reach another member. Undefined if none of them reached this one. */
export async function scrapeMember(
  id: string,
  url: string,
  settings: GetSettings,
): Promise<Scrape | undefined> {
  for (let count = 0; count < MAX_BALANCED_SCRAPES; count++) {
    const result = await scrape(url, settings);
    if (result.id === undefined || result.id === id) return result;
  }
  return undefined;
}

/** Whether further connections to the URL reach other members than the first did. */
export async function isBalanced({ id, url }: Scrape, settings: GetSettings): Promise<boolean> {
  for (let count = 0; count < BALANCER_PROBES; count++) {
    const other = await scrape(url, settings);
    if (other.id !== id) return other.id !== undefined;
  }
  return false;
}

function inPlainWords(error: Error, { timeoutMs }: GetSettings): string {
  if (error.message.includes('ECONNREFUSED')) return 'connection refused';
  if (CLOSED.test(error.message)) return 'connection closed without a response';
  return error.message.endsWith('i/o timeout')
    ? `no response within ${timeoutMs} ms`
    : describeTlsError(error);
}
