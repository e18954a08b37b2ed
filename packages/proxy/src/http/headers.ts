// The headers that cross an HTTP proxy (RFC 9110 §7.6.1).
import type { OutgoingHttpHeaders } from 'node:http';
import type { HttpRequest, HttpResponse } from '@quorate/wire';

const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'expect',
  'host',
  'http2-settings',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** The headers to send to a member for a client's request. */
export function requestHeaders({ headers, socket }: HttpRequest): OutgoingHttpHeaders {
  const forwarded: OutgoingHttpHeaders = {};
  for (const name in headers) {
    if (!HOP_BY_HOP.has(name) && name !== 'content-length' && !name.startsWith(':'))
      forwarded[name] = headers[name];
  }
  if (socket.remoteAddress) {
    const prior = headers['x-forwarded-for'];
    forwarded['x-forwarded-for'] =
      prior === undefined ? socket.remoteAddress : `${prior}, ${socket.remoteAddress}`;
  }
  return forwarded;
}

/** Copies a member's status and headers. CORS headers are left out, because the proxy has its own policy. */
export function copyResponseHead(
  statusCode: number,
  rawHeaders: readonly string[],
  response: HttpResponse,
): void {
  response.statusCode = statusCode;
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] as string;
    const lower = name.toLowerCase();
    if (HOP_BY_HOP.has(lower) || lower.startsWith('access-control-')) continue;
    response.setHeader(name, rawHeaders[i + 1] as string);
  }
}
