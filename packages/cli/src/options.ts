// Reads the flags that the subcommands share: addresses, endpoints, TLS and credentials.
import { join } from 'node:path';
import { FatalError } from '@quorate/base';
import { parseEndpoint } from '@quorate/client';
import { type Flags, lookUpEndpoints } from '@quorate/ctl';
import type { PoolEndpoint } from '@quorate/proxy';
import type { Logger } from '@quorate/server';
import type { ServerConfig } from '@quorate/server/internal';
import { parseListenUrl } from '@quorate/server/internal';
import {
  type ClientTlsOptions,
  type ClientTlsSettings,
  clientTls,
  type ServerTlsOptions,
  serverTls,
} from '@quorate/tls';
import { selfSignedFiles } from '@quorate/tls/issuing';

type ListenUrl = ServerConfig['listenClientUrls'][number];

const LAST_PORT = 65_535;

/** Parses `host:port` or a URL. The scheme defaults to https if `tls` is given. @throws FatalError */
export function listenUrl(flags: Flags, name: string, tls?: ServerTlsOptions): ListenUrl {
  const text = flags.string(name);
  const match = /^(https?:\/\/)?(?:\[[^\]]+\]|[^:/\s]*):(\d+)$/.exec(text);
  if (match === null || Number(match[2]) > LAST_PORT)
    throw new FatalError(`invalid --${name} ${JSON.stringify(text)}: expected host:port`);
  return parseListenUrl(match[1] === undefined ? `${tls === undefined ? 'http' : 'https'}://${text}` : text);
}

/** The endpoints of `--endpoints`. @throws FatalError */
export function listedEndpoints(flags: Flags): PoolEndpoint[] {
  try {
    return flags
      .list('endpoints')
      .filter((text) => text.trim() !== '')
      .map(parseEndpoint);
  } catch (cause) {
    throw new FatalError(`invalid --endpoints: ${(cause as Error).message}`, { cause });
  }
}

/** The endpoints of `--discovery-srv`, or else of `--endpoints`. @throws FatalError (rejects) */
export async function clusterEndpoints(flags: Flags, listen: ListenUrl): Promise<PoolEndpoint[]> {
  const endpoints =
    flags.string('discovery-srv') === '' ? listedEndpoints(flags) : await discoveredEndpoints(flags);
  if (endpoints.length === 0) {
    throw new FatalError(
      'no endpoints: set --endpoints or --discovery-srv (with --insecure-discovery for members without TLS)',
    );
  }
  const loopback = ['localhost', '127.0.0.1'];
  const ownHosts = ['', '0.0.0.0', '::', ...loopback].includes(listen.host)
    ? [listen.host, ...loopback]
    : [listen.host];
  const own = endpoints.find(
    ({ target }) => 'port' in target && target.port === listen.port && ownHosts.includes(target.host),
  );
  if (own !== undefined)
    throw new FatalError(`endpoint ${own.text} is this proxy's --listen-addr; name the members instead`);
  return endpoints;
}

async function discoveredEndpoints(flags: Flags): Promise<PoolEndpoint[]> {
  try {
    const records = await lookUpEndpoints(
      flags.string('discovery-srv'),
      flags.string('discovery-srv-name'),
      flags.bool('insecure-discovery'),
    );
    return records.map(({ url, priority, weight }) => ({ ...parseEndpoint(url), priority, weight }));
  } catch (cause) {
    throw new FatalError((cause as Error).message, { cause });
  }
}

/** TLS for connections to members; undefined if no flag asks for it. */
export function upstreamTls(
  flags: Flags,
  logger: Logger,
  checkCertificate?: ClientTlsSettings['checkCertificate'],
): ClientTlsOptions | undefined {
  const settings = {
    certFile: flags.string('cert'),
    keyFile: flags.string('key'),
    caFile: flags.string('cacert'),
    insecureSkipVerify: flags.bool('insecure-skip-tls-verify'),
  };
  return Object.values(settings).some(Boolean)
    ? clientTls({ ...settings, logger, checkCertificate })
    : undefined;
}

/** TLS for the listener; undefined if no flag asks for it. */
export async function listenerTls(flags: Flags, logger: Logger): Promise<ServerTlsOptions | undefined> {
  let pair = { certFile: flags.string('cert-file'), keyFile: flags.string('key-file') };
  if (flags.bool('auto-tls') && pair.certFile === '') {
    const hosts = ['localhost', '127.0.0.1', listenUrl(flags, 'listen-addr').host].filter(Boolean);
    pair = await selfSignedFiles(
      join(flags.string('data-dir'), 'fixtures', 'proxy'),
      hosts,
      flags.int('self-signed-cert-validity'),
    );
  }
  const caFile = flags.string('trusted-ca-file');
  if (!(pair.certFile || pair.keyFile || caFile)) return undefined;
  if (flags.string('listen-addr').startsWith('http://'))
    throw new FatalError('--listen-addr has the scheme http, but TLS flags are set; remove the scheme');
  return serverTls({
    ...pair,
    caFile,
    crlFile: flags.string('client-crl-file'),
    cipherSuites: flags.list('listen-cipher-suites'),
    minVersion: flags.string('tls-min-version'),
    maxVersion: flags.string('tls-max-version'),
    logger,
  });
}

/** `name:password` for the service's own requests; empty for none. @throws FatalError */
export function ownUser(flags: Flags): string {
  const user = flags.string('user') || (process.env['ETCD_PROXY_USER'] ?? '');
  if (user !== '' && !/^[^:]+:/.test(user))
    throw new FatalError('--user and ETCD_PROXY_USER must have the form name:password');
  return user;
}
