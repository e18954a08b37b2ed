// Protects the client port from web pages: `--cors` decides which origins may use it, and the Host header is checked
// against DNS rebinding.
import { isIP } from 'node:net';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { respond } from './ops-http.ts';

/** In `--cors`: the URLs of this member and of the other members. */
const SAME_ORIGIN = 'same-origin';

type Urls = readonly ({ readonly url: string } | string)[];

export interface GuardOptions {
  /** Allowed origins; empty or `*` allows all. */
  readonly cors: readonly string[];
  /** Allowed host names of plain-HTTP requests; empty or `*` allows all, except with `same-origin`. */
  readonly hostWhitelist: readonly string[];
  readonly listenClientUrls?: Urls;
  readonly listenClientHttpUrls?: Urls;
  readonly advertiseClientUrls?: Urls;
}

/** The client URLs of the cluster's current members. */
export type MemberUrls = () => readonly string[];

type Check = (request: HttpRequest) => boolean;

const READ_METHODS: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS']);
const TEXT = 'text/plain; charset=utf-8';

function isOpen(list: readonly string[]): boolean {
  return list.length === 0 || list.includes('*');
}

export function restrictsOrigins({ cors }: GuardOptions): boolean {
  return !isOpen(cors);
}

function crossOriginHeaders(origin: string): Readonly<Record<string, string>> {
  return {
    'Access-Control-Allow-Methods': 'POST, GET, OPTIONS, PUT, DELETE',
    'Access-Control-Allow-Origin': origin,
    'Access-Control-Allow-Headers': 'accept, content-type, authorization',
  };
}

/**
 * The headers of every response if no request can be refused, so that a handler can write them with its own and skip
 * the guard (except for OPTIONS). Otherwise undefined.
 */
export function openAccessHeaders(options: GuardOptions): Readonly<Record<string, string>> | undefined {
  return isOpen(options.cors) && isOpen(options.hostWhitelist) ? crossOriginHeaders('*') : undefined;
}

/** Without the port, and without the brackets of an IPv6 address. */
function hostName(host: unknown): string {
  return String(host ?? '')
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1');
}

function webUrls(urls: Urls = []): URL[] {
  return urls
    .map((item) => (typeof item === 'string' ? item : item.url).replace('//:', '//0.0.0.0:'))
    .filter((text) => /^https?:/.test(text) && URL.canParse(text))
    .map((text) => new URL(text));
}

function ownUrls(options: GuardOptions): URL[] {
  return [options.listenClientUrls, options.listenClientHttpUrls, options.advertiseClientUrls].flatMap(
    webUrls,
  );
}

function usesSameOrigin({ cors }: GuardOptions): boolean {
  return !isOpen(cors) && cors.includes(SAME_ORIGIN);
}

/** TLS requests always pass, because the client has verified the host name against the certificate. */
function createHostCheck(options: GuardOptions): Check {
  const isSameOrigin = usesSameOrigin(options);
  if (!isSameOrigin && isOpen(options.hostWhitelist)) return () => true;
  const own = isSameOrigin ? ownUrls(options).map(({ hostname }) => hostName(hostname)) : [];
  // Allow IP addresses and localhost where the member listens on them: DNS rebinding cannot use either.
  const anyAddress = own.includes('0.0.0.0') || own.includes('::');
  if (anyAddress || own.some((host) => /^(127\.|::1$|localhost$)/.test(host)))
    own.push('localhost', '127.0.0.1', '::1');
  const hosts = new Set([...options.hostWhitelist, ...own].map((host) => host.toLowerCase()));
  hosts.delete('*');
  return ({ socket, headers }) => {
    const host = hostName(headers['host']).toLowerCase();
    return socket.encrypted === true || hosts.has(host) || (anyAddress && isIP(host) !== 0);
  };
}

/** Accepts a request that has no Origin header, or whose origin is this member or an allowed origin. */
function createOriginCheck(options: GuardOptions, memberUrls: MemberUrls | undefined): Check {
  if (isOpen(options.cors)) return () => true;
  const isSameOrigin = usesSameOrigin(options);
  const listed = new Set(options.cors.filter((origin) => origin !== SAME_ORIGIN));
  if (isSameOrigin) for (const { origin } of ownUrls(options)) listed.add(origin);
  return ({ headers: { origin, host } }) =>
    origin === undefined ||
    listed.has(String(origin)) ||
    origin === `http://${host}` ||
    origin === `https://${host}` ||
    (isSameOrigin && webUrls(memberUrls?.()).some((url) => url.origin === origin));
}

/** Which requests may become WebSockets. The others are served as plain requests, which the guard refuses. */
export function createUpgradeGuard(options: GuardOptions, memberUrls?: MemberUrls): Check {
  const isHostAllowed = createHostCheck(options);
  const isOriginAllowed = createOriginCheck(options, memberUrls);
  return (request) => isHostAllowed(request) && isOriginAllowed(request);
}

/** Makes the guard, which returns true if it has responded to the request itself. */
export function createGuard(
  options: GuardOptions,
  memberUrls?: MemberUrls,
): (request: HttpRequest, response: HttpResponse) => boolean {
  const anyOrigin = isOpen(options.cors);
  const isHostAllowed = createHostCheck(options);
  const isOriginAllowed = createOriginCheck(options, memberUrls);

  return (request, response) => {
    const { origin, host } = request.headers;
    if (!isHostAllowed(request)) {
      const text = `host "${hostName(host)}" is not allowed; add it to --host-whitelist (guards against DNS rebinding, CVE-2018-5702)\n`;
      respond(response, 421, TEXT, text);
      return true;
    }
    if (isOriginAllowed(request)) {
      if (anyOrigin || origin !== undefined) {
        const headers = crossOriginHeaders(anyOrigin ? '*' : String(origin));
        for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
      }
    } else if (!READ_METHODS.has(request.method) || request.headers['sec-websocket-key'] !== undefined) {
      // Refuse writes and WebSockets outright. A browser only hides the response from the page: it sends a simple POST or opens a
      // WebSocket without a preflight request.
      respond(response, 403, TEXT, 'the origin of this request is not allowed; add it to --cors\n');
      return true;
    }
    if (request.method !== 'OPTIONS') return false;
    response.statusCode = 200;
    response.end();
    return true;
  };
}
