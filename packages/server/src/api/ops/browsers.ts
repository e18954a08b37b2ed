// Tells the requests of browsers from those of other clients, by signs that a web page cannot remove.
//
// No single header will do. On a same-origin GET without TLS, a browser sends neither Origin nor Sec-Fetch-*. A page may choose
// the value of Accept-Language, and in Firefox also that of User-Agent. But it cannot remove Accept-Language, and cannot set
// Accept-Encoding or a Sec-* header (Fetch Standard, "forbidden request-header").
import type { HttpRequest } from '@quorate/wire';

type Headers = HttpRequest['headers'];

/** PowerShell also calls itself Mozilla. */
const BROWSER_AGENT = /^Mozilla\/(?!.*PowerShell\/)/;

export function isBrowser(headers: Headers): boolean {
  return (
    headers['sec-fetch-site'] !== undefined ||
    // WebSocket libraries send an Origin too. A page cannot change the User-Agent of a WebSocket.
    (headers['origin'] !== undefined && headers['sec-websocket-key'] === undefined) ||
    BROWSER_AGENT.test(String(headers['user-agent'])) ||
    (headers['accept-language'] !== undefined && !isFetchOfRuntime(headers))
  );
}

/**
 * The `fetch` of Node.js and of Deno sends Accept-Language. Unlike a browser, the first sends Sec-Fetch-Mode without
 * Sec-Fetch-Site, and the second offers Brotli without deflate.
 */
function isFetchOfRuntime(headers: Headers): boolean {
  return headers['sec-fetch-mode'] !== undefined || /^gzip, ?br$/.test(String(headers['accept-encoding']));
}
