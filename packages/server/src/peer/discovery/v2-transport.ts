// Requests to a v2 discovery service, directly or through an HTTP proxy. Redirects are followed.
import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import type { Clock } from '@quorate/base';
import { clientTls, connectTls } from '@quorate/tls';
import { type BufferedResponse, exchange, openRequest } from '@quorate/wire';
import { DiscoveryFailure, RegistryUnavailable } from './failures.ts';
import { MAX_ANSWER_BYTES, MAX_REDIRECTS } from './limits.ts';

export interface RegistryRequest {
  readonly method: 'GET' | 'PUT';
  readonly url: URL;
  /** A form, for PUT. */
  readonly form?: string;
  readonly timeoutMs: number;
}

/** A request timed out. */
export class RequestTimeout extends RegistryUnavailable {}

/** Reads `--discovery-proxy`: a URL, or host and port alone. @throws DiscoveryFailure */
export function parseProxyUrl(text: string): URL | undefined {
  if (text === '') return undefined;
  const url = text.includes('://') ? text : `http://${text}`;
  if (/^https?:/.test(url) && URL.canParse(url)) return new URL(url);
  throw new DiscoveryFailure('invalid proxy address in --discovery-proxy: expected an HTTP URL');
}

/** Decodes a part of a URL. One with an invalid escape is left as it is. */
function unescaped(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch (error) {
    if (error instanceof URIError) return part;
    throw error;
  }
}

/** The header `name` with a URL's credentials, if it has any. */
export function basicAuth(url: URL, name = 'Authorization'): Record<string, string> {
  if (url.username === '' && url.password === '') return {};
  const pair = `${unescaped(url.username)}:${unescaped(url.password)}`;
  return { [name]: `Basic ${Buffer.from(pair, 'utf8').toString('base64')}` };
}

/** The host, without the brackets of an IPv6 address, and the port. */
function addressOf(url: URL): { readonly host: string; readonly port: number } {
  const port = url.port === '' ? (url.protocol === 'https:' ? 443 : 80) : Number(url.port);
  return { host: url.hostname.replace(/^\[|\]$/g, ''), port };
}

export class V2Transport {
  readonly #proxy: URL | undefined;
  readonly #clock: Clock;
  readonly #signals: readonly AbortSignal[];

  constructor(proxy: URL | undefined, clock: Clock, signal?: AbortSignal) {
    this.#proxy = proxy;
    this.#clock = clock;
    this.#signals = signal ? [signal] : [];
  }

  /** @throws RegistryUnavailable (rejects) if the connection fails, the response is incomplete, or the status is 5xx */
  async send(request: RegistryRequest): Promise<BufferedResponse> {
    let url = request.url;
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#sendInTime({ ...request, url });
      const { location } = response.headers;
      if (response.status < 300 || response.status > 399 || location === undefined) {
        if (response.status < 500) return response;
        throw new RegistryUnavailable(`${url.host} returned status ${response.status}`);
      }
      url = redirected(url, location);
    }
    throw new RegistryUnavailable(`too many redirects from ${request.url.host}`);
  }

  async #sendInTime(request: RegistryRequest): Promise<BufferedResponse> {
    const { url, timeoutMs } = request;
    const timeout = new AbortController();
    const timer = this.#clock.setTimer(timeoutMs, () => timeout.abort());
    try {
      return await sendOnce(request, this.#proxy, AbortSignal.any([timeout.signal, ...this.#signals]));
    } catch (error) {
      if (!timeout.signal.aborted) throw error;
      throw new RequestTimeout(`${url.host} did not respond within ${timeoutMs / 1000} s`);
    } finally {
      timer.cancel();
    }
  }
}

function redirected(from: URL, location: string): URL {
  let to: URL;
  try {
    to = new URL(location, from);
  } catch {
    throw new RegistryUnavailable(
      `${from.host} redirects to ${JSON.stringify(location)}, which is not a valid URL`,
    );
  }
  if (to.protocol !== 'http:' && to.protocol !== 'https:') {
    throw new RegistryUnavailable(`${from.host} redirects to ${to.protocol}, which is not HTTP`);
  }
  // Credentials are sent only to the origin that they were given for.
  if (to.origin === from.origin && to.username === '') {
    to.username = from.username;
    to.password = from.password;
  }
  return to;
}

async function sendOnce(
  { method, url, form }: RegistryRequest,
  proxy: URL | undefined,
  signal: AbortSignal,
): Promise<BufferedResponse> {
  const path = `${url.pathname}${url.search}`;
  const headers = {
    Host: url.host,
    ...basicAuth(url),
    ...(form !== undefined && {
      'Content-Type': 'application/x-www-form-urlencoded',
      'Content-Length': String(Buffer.byteLength(form)),
    }),
  };
  let request: ClientRequest;
  if (proxy === undefined) request = openRequest({ ...targetOf(url), method, path, headers, signal });
  else if (url.protocol === 'http:') {
    Object.assign(headers, basicAuth(proxy, 'Proxy-Authorization'));
    request = openRequest({ ...targetOf(proxy), method, path: `${url.origin}${path}`, headers, signal });
  } else {
    const socket = await tunnel(proxy, url, signal);
    request = openRequest({ createConnection: () => socket, method, path, headers, signal });
  }
  const message = `${url.host} returned more than ${MAX_ANSWER_BYTES} bytes`;
  return exchange(request, { body: form, limit: { maxBytes: MAX_ANSWER_BYTES, message } }).catch(
    (error: Error) => {
      throw unavailable(error);
    },
  );
}

const targetOf = (url: URL) => ({
  ...addressOf(url),
  tls: url.protocol === 'https:' ? clientTls({}) : undefined,
});

/** A connection through the proxy, with TLS to the far end. */
function tunnel(proxy: URL, url: URL, signal: AbortSignal): Promise<Socket> {
  const { host: servername, port } = addressOf(url);
  const path = `${url.hostname}:${port}`;
  const headers = { Host: path, ...basicAuth(proxy, 'Proxy-Authorization') };
  const request = openRequest({ ...targetOf(proxy), method: 'CONNECT', path, headers, signal });
  return new Promise((resolve, reject) => {
    request.on('error', (error) => reject(unavailable(error)));
    // Node.js emits this for every response to CONNECT, whatever its status.
    request.on('connect', ({ statusCode }, socket) => {
      if (statusCode !== 200) {
        socket.destroy();
        reject(new RegistryUnavailable(`the proxy ${proxy.host} returned status ${statusCode}`));
        return;
      }
      const secure = addAbortSignal(signal, connectTls({ socket, servername, ...clientTls({}) }));
      secure.once('error', (error) => reject(unavailable(error)));
      secure.once('secureConnect', () => resolve(secure));
    });
    request.end();
  });
}

function unavailable(error: Error): RegistryUnavailable {
  // An AggregateError, of several addresses tried, has no message.
  const text = error.message === '' ? ((error as NodeJS.ErrnoException).code ?? error.name) : error.message;
  return new RegistryUnavailable(text, { cause: error });
}
