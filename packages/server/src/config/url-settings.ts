// The URLs that a member listens on and advertises.
import { isIP } from 'node:net';
import { socketHost } from '@quorate/base';
import { defaultHost } from './default-host.ts';
import { type Settings, SettingsError } from './settings.ts';

export const DEFAULT_CLIENT_URL = 'http://localhost:2379';
export const DEFAULT_PEER_URL = 'http://localhost:2380';
/** Go etcd's default, which sample configurations spell out. */
export const DEFAULT_INITIAL_CLUSTER: string = `default=${DEFAULT_PEER_URL}`;
const LAST_PORT = 65_535;

export const CAN_REUSE_PORT: boolean = process.platform === 'linux';

/** Where to listen: a TCP address, or a path of a unix socket. */
export interface ListenUrl {
  readonly url: string;
  readonly scheme: 'http' | 'https' | 'unix' | 'unixs';
  /** Host to bind; empty means all addresses. */
  readonly host: string;
  readonly port: number;
  /** Path of the socket for unix schemes, else empty. */
  readonly path: string;
  readonly reusePort?: boolean;
}

export function isTlsUrl({ scheme }: ListenUrl): boolean {
  return scheme === 'https' || scheme === 'unixs';
}

/** Splits a URL whose form has been checked. */
export function parseListenUrl(text: string): ListenUrl {
  const scheme = text.slice(0, text.indexOf(':')) as ListenUrl['scheme'];
  const rest = text.slice(scheme.length + 1).replace(/^\/\//, '');
  if (scheme.startsWith('unix')) return { url: text, scheme, host: '', port: 0, path: rest };
  const authority = rest.replace(/\/$/, '');
  const colon = authority.lastIndexOf(':');
  const host = socketHost(authority.slice(0, colon));
  return {
    url: `${scheme}://${authority}`,
    scheme,
    host,
    port: Number(authority.slice(colon + 1)),
    path: '',
  };
}

/** One spelling per address. `localhost` is bound as 127.0.0.1. */
function canonicalHost(host: string): string {
  if (host === 'localhost') return '127.0.0.1';
  return isIP(host) === 6 && !host.includes('%') ? new URL(`http://[${host}]`).hostname : host;
}

/** Whether a client that dials `DEFAULT_CLIENT_URL` reaches this listener. */
export function servesDefaultClientUrl({ scheme, host, port }: ListenUrl): boolean {
  const isLocal = ['', '0.0.0.0', '127.0.0.1', '[::]', '[::1]'].includes(canonicalHost(host));
  return scheme === 'http' && port === parseListenUrl(DEFAULT_CLIENT_URL).port && isLocal;
}

/** A repeated URL counts once: templates repeat the loopback address. */
export function urlsOf(settings: Settings, name: string): string[] {
  return [...new Set(settings.list(name))];
}

export function listenUrls(settings: Settings, name: string): ListenUrl[] {
  const urls = urlsOf(settings, name).map(parseListenUrl);
  for (const { scheme, host, port, url } of urls) {
    if (port > LAST_PORT)
      throw new SettingsError(`listen tcp: address ${url.slice(url.lastIndexOf(':') + 1)}: invalid port`);
    if (scheme.startsWith('unix') || host === 'localhost' || host === '') continue;
    if (!/^[\d.]+$/.test(host) && !host.includes(':')) {
      throw new SettingsError(`expected IP in URL for binding (${url})`);
    }
  }
  const sockets = urls.map(
    ({ scheme, host, port, path }) => `${scheme} ${canonicalHost(host)} ${port} ${path}`,
  );
  const distinct = urls.filter((_url, index) => sockets.indexOf(sockets[index] as string) === index);
  return CAN_REUSE_PORT && settings.bool('socket-reuse-port')
    ? distinct.map((url) => ({ ...url, reusePort: true }))
    : distinct;
}

/** A member that listens on 0.0.0.0 advertises its default route's address in place of the default URL. */
export function advertisedUrls(
  urls: readonly string[],
  fallback: string,
  [listening]: readonly ListenUrl[],
): readonly string[] {
  if (urls.length !== 1 || urls[0] !== fallback || listening?.host !== '0.0.0.0') return urls;
  const host = defaultHost();
  return host === '' ? urls : [`http://${host}:${listening.port}`];
}

/** The first IP address in the URLs that is neither a loopback address nor a wildcard. */
export function routableAddress(urls: readonly string[]): string | undefined {
  return urls
    .map((url) => parseListenUrl(url).host)
    .find((host) => isIP(host) !== 0 && !/^(127\.|0\.0\.0\.0$|\[::1?\]$)/.test(canonicalHost(host)));
}
