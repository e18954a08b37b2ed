// Parses and dials a peer URL: `http://host:port`, `https://…`, `unix://…` or `unixs://…`.
import { isIP, type OnReadOpts, type Socket, type TcpSocketConnectOpts } from 'node:net';
import { socketHost } from '@quorate/base';
import type { ClientTlsOptions } from '@quorate/tls';
import { dialHttp1 } from '@quorate/wire';

const MAX_PORT = 65_535;
const HTTP1_ALPN = { ALPNProtocols: ['http/1.1'] };

export interface PeerAddress {
  readonly secure: boolean;
  /** The value of the `Host` header. */
  readonly authority: string;
  readonly host: string;
  readonly port: number;
  /** A Unix socket, used instead of host and port. */
  readonly socketPath: string | undefined;
}

export function addressOf(url: string): PeerAddress {
  const [, scheme = '', rest = '', authority = ''] = /^([a-z]+):(?:\/\/)?(([^/]*).*)/i.exec(url) ?? [];
  const secure = scheme === 'https' || scheme === 'unixs';
  if (scheme.startsWith('unix')) {
    return { secure, authority: 'localhost', host: 'localhost', port: 0, socketPath: rest };
  }
  const [, host = authority, port = secure ? '443' : '80'] = /^(.*):([0-9]+)$/.exec(authority) ?? [];
  return {
    secure,
    // Strip an IPv6 zone, which has a meaning only on this host.
    authority: authority.replace(/%.*(?=\])/, ''),
    host: socketHost(host),
    // An invalid port becomes port 0, where the connection is refused.
    port: Number(port) <= MAX_PORT ? Number(port) : 0,
    socketPath: undefined,
  };
}

export function tcpTarget(
  host: string,
  port: number,
  localAddress: string | undefined,
): TcpSocketConnectOpts {
  const source = localAddress === undefined ? {} : { localAddress, family: isIP(localAddress) };
  return { host, port, ...source };
}

/** Opens a connection for HTTP/1.1. */
export function dial(
  { secure, host, port, socketPath }: PeerAddress,
  tls: ClientTlsOptions | undefined,
  localAddress: string | undefined,
  onread: OnReadOpts,
): Socket {
  const address = socketPath === undefined ? tcpTarget(host, port, localAddress) : { path: socketPath };
  const name = socketPath === undefined ? {} : { servername: host };
  return dialHttp1(address, secure ? { ...HTTP1_ALPN, ...name, ...tls } : undefined, onread);
}
