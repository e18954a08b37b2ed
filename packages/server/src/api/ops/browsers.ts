// Tells the requests of browsers from those of other clients, by signs that a web page cannot remove.
//
// No single header will do. On a same-origin GET without TLS, a browser sends neither Origin nor Sec-Fetch-*. A page may choose
// the value of Accept-Language, and in Firefox also that of User-Agent. But it cannot remove Accept-Language, and cannot set
// Accept-Encoding, Connection or a Sec-* header (Fetch Standard, "forbidden request-header").
import type { HttpRequest } from '@quorate/wire';

type Request = Pick<HttpRequest, 'method' | 'headers' | 'rawHeaders'>;

/** PowerShell also calls itself Mozilla. */
const BROWSER_AGENT = /^Mozilla\/(?!.*PowerShell\/)/;

export function isBrowser(request: Request): boolean {
  const { method = 'GET', headers } = request;
  // A browser sends Origin with every other method.
  const isRead = method === 'GET' || method === 'HEAD';
  return (
    headers['sec-fetch-site'] !== undefined ||
    // WebSocket libraries send an Origin too. A page cannot change the User-Agent of a WebSocket.
    (headers['origin'] !== undefined && headers['sec-websocket-key'] === undefined) ||
    BROWSER_AGENT.test(String(headers['user-agent'])) ||
    (isRead && headers['accept-language'] !== undefined && !isFetchOfRuntime(request))
  );
}

/**
 * The `fetch` of Node.js and of Deno sends Accept-Language. Unlike a browser, Deno offers Brotli without deflate. Node.js sends
 * Sec-Fetch-Mode without Sec-Fetch-Site, but since version 26 only with TLS or to loopback. It also begins with `host` and
 * `connection` in lower case, which a page cannot set.
 */
function isFetchOfRuntime({ headers, rawHeaders = [] }: Request): boolean {
  return (
    /^gzip, ?br$/.test(String(headers['accept-encoding'])) ||
    headers['sec-fetch-mode'] !== undefined ||
    (headers['accept-language'] === '*' && rawHeaders[0] === 'host' && rawHeaders[2] === 'connection')
  );
}
