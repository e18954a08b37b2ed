// Keeps web pages away from the HTTP ports. A page may use a port only if it was served under one of the server's own names, or by
// another member, or if `--cors` lists its origin. Under any other name, it may have reached the port by DNS rebinding.
import { isIP } from 'node:net';
import type { HttpHandler, HttpRequest, HttpResponse } from '@quorate/wire';
import { isBrowser } from './browsers.ts';
import { respond } from './ops-http.ts';

type Urls = readonly ({ readonly url: string } | string)[];

export interface GuardOptions {
  /** Further allowed origins; `*` allows every page. */
  readonly cors: readonly string[];
  /** Further host names that browsers may use. Unless it is empty or has `*`, no client may use any other without TLS. */
  readonly hostWhitelist: readonly string[];
  readonly listenClientUrls?: Urls;
  readonly listenClientHttpUrls?: Urls;
  readonly advertiseClientUrls?: Urls;
}

/** The client URLs of the cluster's current members. */
export type MemberUrls = () => readonly string[];

interface Refusal {
  readonly status: 403 | 421;
  readonly reason: string;
}

type Check = (request: HttpRequest) => Refusal | undefined;

const LOCALHOST = /(^|\.)localhost$/;

export function restrictsOrigins({ cors }: GuardOptions): boolean {
  return !cors.includes('*');
}

/** In lower case, without the port and the brackets of an IPv6 address. */
function hostName(host: unknown): string {
  return String(host ?? '')
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase();
}

function webUrls(urls: Urls = []): URL[] {
  return urls
    .map((item) => (typeof item === 'string' ? item : item.url))
    .filter((text) => /^https?:/.test(text) && URL.canParse(text))
    .map((text) => new URL(text));
}

/** Accepts the hosts that no stranger can point at this server: addresses, localhost, and the names in its settings. */
function ownHostCheck(options: GuardOptions): (host: string) => boolean {
  const urls = [
    options.listenClientUrls,
    options.listenClientHttpUrls,
    options.advertiseClientUrls,
    options.cors,
  ].flatMap(webUrls);
  const names = new Set(urls.map(({ hostname }) => hostname));
  for (const name of options.hostWhitelist) if (name !== '*') names.add(name.toLowerCase());
  return (host) => names.has(host) || isIP(host) !== 0 || LOCALHOST.test(host);
}

/** Whether a member serves this origin. The names of the loopback interface count as one. */
function isMemberOrigin(origin: string, memberUrls: readonly string[]): boolean {
  const canonical = (text: string): string =>
    text.replace(/\/\/(127\.0\.0\.1|\[::1\])(?=:|$)/, '//localhost');
  return webUrls(memberUrls).some((url) => canonical(url.origin) === canonical(origin));
}

/** @param cure how to admit the page of an origin */
function pageCheck(options: GuardOptions, cure: (origin: string) => string, memberUrls?: MemberUrls): Check {
  if (!restrictsOrigins(options)) return () => undefined;
  const isOwnHost = ownHostCheck(options);
  return (request) => {
    const { headers, socket } = request;
    const { host } = headers;
    const origin = headers['origin']?.toString();
    // A reverse proxy may replace the Host header, but passes on the browser's own verdict, which a page cannot set.
    const site = headers['sec-fetch-site'];
    const isSameOrigin =
      site === 'same-origin' || origin === `http://${host}` || origin === `https://${host}`;
    if (origin !== undefined && !isSameOrigin) {
      if (options.cors.includes(origin) || isMemberOrigin(origin, memberUrls?.() ?? [])) return undefined;
      return { status: 403, reason: `the origin ${origin} is not allowed; ${cure(origin)}` };
    }
    // With TLS, the browser has verified the name against the certificate. It sends Sec-Fetch-Site only with TLS or to loopback
    // (Fetch Metadata, "potentially trustworthy URL"), so that header also shows TLS that has ended at a proxy.
    const isNameVerified = socket.encrypted === true || site !== undefined;
    if (isNameVerified || !isBrowser(request) || isOwnHost(hostName(host))) return undefined;
    return {
      status: 421,
      reason: `a browser may not use the host name "${hostName(host)}", which could be DNS rebinding; use an IP address or localhost, or ${cure(origin ?? `http://${host}`)}`,
    };
  };
}

/** etcd's `--host-whitelist`, which binds every client. */
function whitelistCheck(options: GuardOptions): Check {
  const listed = options.hostWhitelist.map((name) => name.toLowerCase());
  if (listed.length === 0 || listed.includes('*')) return () => undefined;
  // A list that goes with `--cors same-origin` omits the member's own hosts.
  const isAllowed = options.cors.includes('same-origin')
    ? ownHostCheck(options)
    : (host: string) => listed.includes(host);
  return ({ headers, socket }) => {
    const host = hostName(headers['host']);
    if (socket.encrypted === true || isAllowed(host)) return undefined;
    return {
      status: 421,
      reason: `host "${host}" is not allowed; add it to --host-whitelist (guards against DNS rebinding, CVE-2018-5702)`,
    };
  };
}

const addToCors = (origin: string): string => `add ${origin} to --cors`;

function clientPortCheck(options: GuardOptions, memberUrls: MemberUrls | undefined): Check {
  const checkHost = whitelistCheck(options);
  const checkPage = pageCheck(options, addToCors, memberUrls);
  return (request) => checkHost(request) ?? checkPage(request);
}

function refuse(response: HttpResponse, { status, reason }: Refusal): void {
  response.setHeader('X-Content-Type-Options', 'nosniff');
  respond(response, status, 'text/plain; charset=utf-8', `${reason}\n`);
}

function guarded(check: Check, handler: HttpHandler): HttpHandler {
  return (request, response) => {
    const refusal = check(request);
    if (refusal === undefined) handler(request, response);
    else refuse(response, refusal);
  };
}

/** Which requests may become WebSockets. The others are served as plain requests, which the guard refuses. */
export function createUpgradeGuard(
  options: GuardOptions,
  memberUrls?: MemberUrls,
): (request: HttpRequest) => boolean {
  const check = clientPortCheck(options, memberUrls);
  return (request) => check(request) === undefined;
}

/** Makes the guard of a client port, which returns true if it has responded to the request itself. */
export function createGuard(
  options: GuardOptions,
  memberUrls?: MemberUrls,
): (request: HttpRequest, response: HttpResponse) => boolean {
  const check = clientPortCheck(options, memberUrls);
  const isOpen = !restrictsOrigins(options);
  return (request, response) => {
    const refusal = check(request);
    if (refusal !== undefined) {
      refuse(response, refusal);
      return true;
    }
    const origin = isOpen ? '*' : request.headers['origin'];
    if (origin !== undefined) {
      response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
      response.setHeader('Access-Control-Allow-Origin', String(origin));
      response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
    }
    if (request.method !== 'OPTIONS') return false;
    response.statusCode = 200;
    response.end();
    return true;
  };
}

/** As in etcd, the metrics port sends no CORS headers, and serves probes and scrapers regardless of `--host-whitelist`. */
export function guardMetricsPort(options: GuardOptions, handler: HttpHandler): HttpHandler {
  return guarded(pageCheck(options, addToCors), handler);
}

/** Guards a service that has no `--cors`. @param urls those that it listens on and advertises */
export function guardService(urls: Urls, handler: HttpHandler): HttpHandler {
  const options = { cors: [], hostWhitelist: [], advertiseClientUrls: urls };
  return guarded(
    pageCheck(options, () => 'send the request with a client such as curl'),
    handler,
  );
}

export function guardPeerPort(handler: HttpHandler): HttpHandler {
  const refusal: Refusal = { status: 403, reason: 'the peer port does not serve browsers; use a client URL' };
  return guarded(
    (request) => (request.headers['origin'] !== undefined || isBrowser(request) ? refusal : undefined),
    handler,
  );
}
