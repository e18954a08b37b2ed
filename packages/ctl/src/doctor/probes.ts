/** Requests that find out whether a member works. They only read, and never reject. */

import type { ClusterFacts, MemberFacts, Metrics } from '@quorate/admin';
import { describeError, type EtcdClient, GrpcCode, hasCode, parseEndpoint } from '@quorate/client';
import { packetPadding } from '@quorate/wire';
import { printableEndpoints } from '../cli/advice.ts';
import { type GetSettings, httpGet } from '../http-get.ts';
import { responds } from './anonymous.ts';
import { isSameAddress } from './find-members.ts';
import { addressOf, readLifecycle, type Scrape } from './scrape.ts';

type Read = MemberFacts['read'];

async function timeRead(client: EtcdClient, url: string, settings: GetSettings): Promise<Read> {
  const { timeoutMs } = settings;
  let startedMs = performance.now();
  try {
    // The key of etcd's own health check, which operators will recognize in logs.
    await client.kv.range({ key: 'health', countOnly: true }, { timeoutMs });
    return { ms: performance.now() - startedMs };
  } catch (error) {
    // A learner of etcd 3.4 rejects the read with UNAVAILABLE, which does not indicate an outage here.
    const isUnavailable =
      hasCode(error, GrpcCode.Unavailable) && !/not supported for learner/.test(describeError(error));
    const hasFailed = isUnavailable || hasCode(error, GrpcCode.DeadlineExceeded);
    const failure = hasFailed ? { error: describeError(error) } : undefined;
    if (hasFailed && client.connectionError === undefined) return failure;
    // The read was rejected because there was no login or no connection, or because the member is a learner. /readyz needs no
    // login, no gRPC connection and no voter.
    startedMs = performance.now();
    try {
      const { status, text } = await httpGet(url, '/readyz/linearizable_read', settings);
      if (status === 200) return { ms: performance.now() - startedMs };
      if (status === 503) return { error: /failed: (.*)/.exec(text)?.[1] ?? 'not ready' };
      // A 404 is inconclusive: the HTTP-only port of an older Go etcd serves neither gRPC nor this check.
      return status === 404 ? undefined : failure;
    } catch (httpError) {
      // An error other than a timeout is inconclusive here, because a port that serves only gRPC closes an HTTP connection at
      // once.
      if (!hasFailed && !(httpError as Error).message.endsWith('i/o timeout')) return undefined;
      return failure ?? { error: `no response within ${timeoutMs} ms` };
    }
  }
}

/** A linearizable read. Undefined if the member refuses it and has no other way to try one. */
export async function probeRead(client: EtcdClient, url: string, settings: GetSettings): Promise<Read> {
  const first = await timeRead(client, url, settings);
  // Measure a second read, because the first includes the time to connect.
  return first !== undefined && 'ms' in first ? timeRead(client, url, settings) : first;
}

/** For a port whose metrics timed out, distinguishes a hung process from a link that is slow or drops large packets. */
export async function probeSilentPort(
  url: string,
  settings: GetSettings,
): Promise<MemberFacts['clientPort']> {
  if (url.startsWith('unix')) return 'silent';
  const reacts = async (to: string, more: Partial<GetSettings> = {}): Promise<boolean> => {
    let isAccepted = false;
    const onConnect = (): void => {
      isAccepted = true;
    };
    return httpGet(to, '/version', { ...settings, ...more, onConnect }).then(
      // A 5xx status does not count, because a proxy sends one when the member behind it does not respond.
      ({ status }) => status < 500,
      (error: NodeJS.ErrnoException) => isAccepted && error.code !== 'ETIMEDOUT',
    );
  };
  let hasHandshake = false;
  const onSecure = (): void => {
    hasHandshake = true;
  };
  // A TLS handshake needs large packets itself. In case it hangs, also send a small plain-text request, which a live TLS port
  // rejects.
  const address = addressOf(url);
  const { secure = settings.tls !== undefined } = parseEndpoint(url);
  const [large, small, plain] = await Promise.all([
    reacts(url, { headers: packetPadding() }),
    reacts(url, { onSecure }),
    secure && reacts(`http://${address}`),
  ]);
  if (small) return large ? 'slow' : 'small-only';
  return plain && !hasHandshake ? 'small-only' : 'silent';
}

/**
 * Probes the peer port for the lifecycle state. A member that is not serving yet keeps its client port closed, so that clients
 * fail over.
 */
export async function probePeerPort(
  peerUrls: readonly string[],
  settings: GetSettings,
): Promise<Pick<MemberFacts, 'peerPort' | 'waiting'>> {
  const results = await Promise.all(peerUrls.map((url) => responds(url, settings.timeoutMs)));
  const url = peerUrls[results.indexOf(true)];
  if (url === undefined) return {};
  // With peer TLS, the state is readable only if the peers' CA has issued the user's certificate too.
  const lifecycle = await readLifecycle(url, settings).catch(() => undefined);
  return lifecycle?.state === 'serving'
    ? { peerPort: 'serving' }
    : { peerPort: 'responds', ...(lifecycle && { waiting: lifecycle }) };
}

const portStemOf = (clientUrl: string): string | undefined =>
  /^(?:https?:\/\/)?([^/@]+:\d?)2379\/?$/.exec(clientUrl)?.[1];

/**
 * Without a member list, the other ports of an endpoint are unknown. If the client port ends in 2379, this tries the conventional
 * 2380 for peers and 2381 for metrics. Only a response with a lifecycle line counts, because any program may listen there.
 */
export async function probeUsualPorts(
  clientUrl: string,
  settings: GetSettings,
): Promise<Pick<MemberFacts, 'waiting'>> {
  const stem = portStemOf(clientUrl);
  if (stem === undefined) return {};
  const urls = [`http://${stem}2380`, `http://${stem}2381`, ...(settings.tls ? [`https://${stem}2380`] : [])];
  const found = await Promise.all(urls.map((url) => readLifecycle(url, settings).catch(() => undefined)));
  const waiting = found.find((lifecycle) => lifecycle !== undefined && lifecycle.state !== 'serving');
  return waiting === undefined ? {} : { waiting };
}

/**
 * Of the given endpoints, which are not serving, returns those at which a process waits. With peer TLS, all that shows it is a
 * handshake on the conventional peer port, unless that port belongs to a member. Never rejects.
 */
export async function findWaiting(
  endpoints: readonly Pick<Scrape, 'url' | 'waiting' | 'clientPort'>[],
  memberPeerUrls: readonly string[],
  settings: GetSettings,
): Promise<NonNullable<ClusterFacts['waitingEndpoints']>> {
  const hasUnlistedPeerPort = async (url: string): Promise<boolean> => {
    const stem = portStemOf(url);
    const peerUrl = `https://${stem}2380`;
    if (stem === undefined || memberPeerUrls.some((one) => isSameAddress(one, peerUrl))) return false;
    return responds(peerUrl, settings.timeoutMs);
  };
  const found = await Promise.all(
    endpoints.map(async ({ url, waiting, clientPort }) => {
      const reason = (waiting ?? (await probeUsualPorts(url, settings)).waiting)?.reason;
      const isWaiting =
        reason !== undefined || (clientPort === undefined && (await hasUnlistedPeerPort(url)));
      return isWaiting ? [{ url: printableEndpoints([url]), reason }] : [];
    }),
  );
  return found.flat();
}

/** The `witness problem` line of /readyz. The checks that may fail are excluded, because the member would log the failure. */
export async function readWitnessReason(url: string, settings: GetSettings): Promise<string | undefined> {
  const path = '/readyz?verbose&exclude=linearizable_read&exclude=witness';
  const page = await httpGet(url, path, settings).catch(() => undefined);
  return /^witness problem: (.*)$/m.exec(page?.text ?? '')?.[1];
}

/** The command line from /debug/vars, unless the metrics have the settings already. */
export async function readCommandLine(
  url: string,
  metrics: Metrics,
  settings: GetSettings,
): Promise<string[] | undefined> {
  if (metrics.samples('quorate_settings_info').length > 0) return undefined;
  const { cmdline } = await readDebugVars(url, settings);
  return Array.isArray(cmdline) ? cmdline.map(String) : undefined;
}

/** Empty if the page cannot be read. */
export async function readDebugVars(
  url: string,
  settings: GetSettings,
): Promise<{ readonly cmdline?: unknown; readonly shared_flags?: Readonly<Record<string, string>> }> {
  try {
    return { ...JSON.parse((await httpGet(url, '/debug/vars', settings)).text) };
  } catch {
    return {};
  }
}
