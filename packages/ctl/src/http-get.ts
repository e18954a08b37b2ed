/** Sends one HTTP GET to a member, for pages that have no RPC. Also reports the member's clock offset and certificate expiry. */
import type { OnReadOpts, Socket } from 'node:net';
import { unescape as percentDecode } from 'node:querystring';
import { isTlsSocket, joinHostPort } from '@quorate/base';
import { parseEndpoint } from '@quorate/client';
import { type ClientTlsOptions, dialHttp1, fetchHttp1, Http1Pool } from '@quorate/wire';

const MAX_PAGE_BYTES = 64 * 1024 * 1024;
const USER_INFO = /(?<=^https?:\/\/)([^/]*)@/i;

export interface GetSettings {
  /** For an endpoint without a scheme, it also selects TLS. */
  readonly tls: ClientTlsOptions | undefined;
  /** 0 means no limit. */
  readonly timeoutMs: number;
  /** Called when the connection is accepted, which may be before a TLS handshake. */
  readonly onConnect?: () => void;
  /** Called when the TLS handshake is complete. */
  readonly onSecure?: () => void;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Page {
  readonly status: number;
  readonly text: string;
  readonly body: Uint8Array;
  readonly clockOffsetMs: readonly [least: number, most: number] | undefined;
  readonly certificateExpiryMs: number | undefined;
}

/** Resolves for any HTTP status. A user and password in the endpoint are sent as Basic credentials. */
export async function httpGet(
  endpoint: string,
  path: string,
  { tls, timeoutMs, onConnect, onSecure, headers: requestHeaders }: GetSettings,
): Promise<Page> {
  const url = endpoint.replace(USER_INFO, '');
  const { target, host, secure = tls !== undefined } = parseEndpoint(url);
  let certificateExpiryMs: number | undefined;
  const dial = (onread: OnReadOpts): Socket => {
    const socket = dialHttp1(target, secure ? { ...tls } : undefined, onread);
    if (onConnect !== undefined) socket.once('connect', onConnect);
    return socket.once('secureConnect', () => {
      onSecure?.();
      if (isTlsSocket(socket))
        certificateExpiryMs = Date.parse(socket.getPeerCertificate().valid_to) || undefined;
    });
  };
  const authority = 'port' in target ? joinHostPort(host, target.port) : host;
  const pool = new Http1Pool({ authority, dial, maxIdle: 0, idleTimeoutMs: 0 });
  const user = USER_INFO.exec(endpoint)?.[1];
  const Authorization = user ? `Basic ${Buffer.from(percentDecode(user)).toString('base64')}` : undefined;
  const sentAtMs = Date.now();
  const { status, headers, body } = await fetchHttp1(
    pool,
    { method: 'GET', path, headers: { Authorization, ...requestHeaders } },
    {
      timeoutMs: timeoutMs > 0 ? timeoutMs : undefined,
      timeoutMessage: `Get ${JSON.stringify(url + path)}: i/o timeout`,
      maxBytes: MAX_PAGE_BYTES,
    },
  );
  // The Date header is rounded down to a second.
  const date = Date.parse(headers['date'] ?? '');
  const clockOffsetMs = Number.isNaN(date)
    ? undefined
    : ([date - Date.now(), date + 1000 - sentAtMs] as const);
  return { status, text: body.toString(), body, clockOffsetMs, certificateExpiryMs };
}
