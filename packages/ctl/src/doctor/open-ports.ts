/** Which ports of a member serve someone who has neither a password nor a certificate. The probes only read. */

import type { OpenPort } from '@quorate/admin';
import { hasReason, parseEndpoint } from '@quorate/client';
import { httpGet } from '../http-get.ts';
import type { CommandContext } from '../v3/context.ts';
import { anonymousClient, unverifiedTls } from './anonymous.ts';
import type { FoundMember } from './find-members.ts';

/** Whether the URL is a loopback address, which other hosts cannot reach. */
const isLocal = (url: string): boolean => /^(localhost|127\.[\d.]+|::1)$/.test(parseEndpoint(url).host);

export async function findOpenPorts(
  context: CommandContext,
  member: FoundMember,
  timeoutMs: number,
): Promise<OpenPort[]> {
  const url = member.url as string;
  const unverified = unverifiedTls();
  const settingsFor = (to: string) => ({
    tls: (parseEndpoint(to).secure ?? context.tls() !== undefined) ? unverified : undefined,
    timeoutMs,
  });
  const get = (to: string, path: string): Promise<string | undefined> =>
    httpGet(to, path, settingsFor(to)).then(
      ({ status, text }) => (status === 200 ? text : undefined),
      () => undefined,
    );

  const ports: OpenPort[] = [];
  const remotePeerUrls = member.peerURLs.filter((peerUrl) => !isLocal(peerUrl));
  for (const peerUrl of remotePeerUrls)
    if (await get(peerUrl, '/version')) ports.push({ kind: 'peer', url: peerUrl });
  const { httpUrl = url, isStatusOnly } = member;
  if (!isStatusOnly && httpUrl === url && (await get(url, '/version')) === undefined) return ports;

  const remoteUrl = [url, ...member.clientURLs].find((one) => !isLocal(one));
  const client = anonymousClient(url, settingsFor(url));
  const hasAuth = await client.kv
    .range({ key: 'health', serializable: true, countOnly: true }, { timeoutMs })
    .then(
      () => false,
      (error: unknown) => (hasReason(error, 'userEmpty') ? true : undefined),
    )
    .finally(() => client.close());
  if (hasAuth === false && remoteUrl !== undefined) ports.push({ kind: 'v3', url: remoteUrl });
  // Enabled v3 authentication shows that the member should be protected, so an open v2 API is reported even on a local port.
  if (
    (hasAuth || (httpUrl === url ? remoteUrl !== undefined : !isLocal(httpUrl))) &&
    /"enabled":\s*false/.test((await get(httpUrl, '/v2/auth/enable')) ?? '') &&
    (await httpGet(httpUrl, '/v2/keys/health', settingsFor(httpUrl)).catch(() => undefined))?.status !== 401
  ) {
    ports.push({ kind: 'v2', url: httpUrl === url ? (remoteUrl ?? url) : httpUrl });
  }
  return ports;
}
