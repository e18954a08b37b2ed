// Opens listening sockets for the configured URLs.
import { statSync } from 'node:fs';
import { connect } from 'node:net';
import { FatalError } from '@quorate/base';
import { rmSync } from '@quorate/host';
import { RejectedHandshake, rejectionLog } from '@quorate/tls';
import type { ListenAddress, Listener, ServerTlsOptions, WireServer } from '@quorate/wire';
import { isTlsUrl, type ListenUrl } from '../../config/index.ts';
import type { Logger } from '../../logging/logger.ts';

const NAMED_PIPE = /^[\\/]{2}[.?][\\/]pipe[\\/]/i;

/** Logs rejected handshakes as warnings, and other connection errors too if they are on the peer port. */
export function connectionErrorLog(
  root: Logger,
  endpoint: 'client' | 'peer',
): (error: Error, remoteAddress: string) => void {
  const logger = root.named('embed/listener');
  const message = `rejected connection on ${endpoint} endpoint`;
  const logHandshake = rejectionLog(logger, message);
  return (error, remoteAddress) => {
    if (error instanceof RejectedHandshake) logHandshake(error, remoteAddress);
    else logger[endpoint === 'peer' ? 'warn' : 'debug'](message, { 'remote-addr': remoteAddress, error });
  };
}

/** Scripts wait for these log lines. The first is the one that earlier Quorate releases log, and the others are etcd's. */
export function logServing(root: Logger, listener: Listener): void {
  const logger = root.named('embed/serve');
  const address = listener.path ?? `${listener.host}:${listener.port}`;
  const fields = { traffic: listener.serves === 'all' ? 'grpc+http' : listener.serves, address };
  logger.info('serving client traffic', { address });
  if (listener.acceptsPlaintext)
    logger.info('serving client traffic insecurely; this is strongly discouraged!', fields);
  if (listener.acceptsTls) logger.info('serving client traffic securely', fields);
}

/** The address to bind for a URL. `localhost` is 127.0.0.1, as Go chooses it. */
function bindAddress(url: ListenUrl): ListenAddress {
  if (url.path !== '') return { path: url.path };
  const host = url.host === 'localhost' ? '127.0.0.1' : url.host === '' ? '::' : url.host;
  return { host, port: url.port, reusePort: url.reusePort === true };
}

/** Removes the socket file of a process that was killed. Otherwise its path would stay in use forever. */
async function removeIfDead(path: string): Promise<void> {
  const isDead = await new Promise<boolean>((resolve) => {
    const socket = connect({ path });
    socket.on('connect', () => resolve(false));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
    socket.end();
  });
  if (isDead) rmSync(path, { force: true });
}

/** Opens the listeners of some URLs. @throws FatalError naming the URL that cannot be opened */
export async function listenAll(
  server: WireServer,
  urls: readonly ListenUrl[],
  tls: ServerTlsOptions | undefined,
  serve: NonNullable<ListenAddress['serve']> = 'all',
): Promise<Listener[]> {
  const listeners: Listener[] = [];
  const ipv6Wildcards: ListenAddress[] = [];
  for (const url of urls) {
    const twin = urls.find(
      (other) =>
        other !== url && other.host === url.host && other.port === url.port && other.path === url.path,
    );
    // http and https on one port share a listener, which the https URL opens.
    if (twin !== undefined && isTlsUrl(twin) && !isTlsUrl(url)) continue;
    if (isTlsUrl(url) && tls === undefined) {
      throw new FatalError(`cannot listen on TLS for ${url.url}: KeyFile and CertFile are not presented`);
    }
    try {
      if (statSync(url.path, { throwIfNoEntry: false })?.isSocket() === true) await removeIfDead(url.path);
      const address: ListenAddress = {
        ...bindAddress(url),
        tls: isTlsUrl(url) ? (tls ?? false) : false,
        plainToo: twin !== undefined && !isTlsUrl(twin),
        serve,
      };
      const listener = await server.listen(address);
      listeners.push(listener);
      if (url.host === '0.0.0.0')
        ipv6Wildcards.push({ ...address, host: '::', port: listener.port, ipv6Only: true });
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      const where = url.path === '' ? `${url.host}:${url.port}` : url.path;
      let reason = code === 'EADDRINUSE' ? 'bind: address already in use' : message;
      // Node.js takes the path for that of a named pipe, and reports any other as "permission denied".
      if (process.platform === 'win32' && url.path !== '' && !NAMED_PIPE.test(url.path))
        reason = 'Node.js has no Unix sockets on Windows; use an http or https URL';
      throw new FatalError(`listen ${url.path === '' ? 'tcp' : 'unix'} ${where}: ${reason}`, {
        cause: error,
      });
    }
  }
  // As in Go, 0.0.0.0 includes IPv6. A second socket keeps IPv4 clients' addresses unmapped. It is optional: the
  // machine may have no IPv6, or another URL may hold the port.
  for (const address of ipv6Wildcards) await server.listen(address).catch(() => undefined);
  return listeners;
}
