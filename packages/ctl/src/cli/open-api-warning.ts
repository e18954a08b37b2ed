/** v2 and v3 authentication are separate. On a terminal, `auth enable` says so if the other API stays open. */
import { type ClientTlsOptions, type EtcdClient, GrpcCode, hasCode, parseEndpoint } from '@quorate/client';
import { anonymousClient, unverifiedTls } from '../doctor/anonymous.ts';
import { type GetSettings, httpGet } from '../http-get.ts';
import { OPEN_API_TIMEOUT_MS } from '../limits.ts';
import { printableEndpoints } from './advice.ts';
import { stderr } from './output.ts';

const WARNINGS = {
  v2: 'this protects only the v3 API. Any client can still read and change v2 keys. Restart every member with --enable-v2=false, or enable authentication with ETCDCTL_API=2 too.',
  v3: 'this protects only the v2 API. Any client can still read and change v3 keys and the membership. Enable authentication with ETCDCTL_API=3 too.',
};

async function isV2Open(url: string, settings: GetSettings): Promise<boolean> {
  const { status, text } = await httpGet(url, '/v2/auth/enable', settings);
  return status === 200 && /"enabled":\s*false/.test(text);
}

async function isV3Open(url: string, { tls, timeoutMs }: GetSettings): Promise<boolean> {
  const ask = <T>(
    options: ClientTlsOptions | undefined,
    request: (client: EtcdClient) => Promise<T>,
  ): Promise<T> => {
    const client = anonymousClient(url, { tls: parseEndpoint(url).secure ? options : undefined, timeoutMs });
    return request(client).finally(() => client.close());
  };
  try {
    return !(await ask(tls, ({ auth }) => auth.status({ timeoutMs }))).enabled;
  } catch (error) {
    if (!hasCode(error, GrpcCode.Unimplemented)) throw error;
    // etcd 3.4 has no AuthStatus call, so try a read instead. It omits the client certificate, which may identify a user.
    await ask(unverifiedTls(), ({ kv }) => kv.range({ key: 'health', countOnly: true }, { timeoutMs }));
    return true;
  }
}

/** Never rejects. The probes carry no password. */
export async function warnIfOpen(
  api: keyof typeof WARNINGS,
  endpoints: readonly string[],
  tls: ClientTlsOptions | undefined,
): Promise<void> {
  if (!process.stderr.isTTY) return;
  const isOpen = api === 'v2' ? isV2Open : isV3Open;
  const settings = { tls, timeoutMs: OPEN_API_TIMEOUT_MS };
  const found = await Promise.all(
    endpoints.map((url) => isOpen(printableEndpoints([url]), settings).catch(() => false)),
  );
  if (found.includes(true)) stderr.write(`warning: ${WARNINGS[api]}\n`);
}
