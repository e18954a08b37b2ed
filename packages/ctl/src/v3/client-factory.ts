/** Creates clients from the global flags: endpoints, TLS and credentials. */

import { type ClientOptions, EndpointError, EtcdClient } from '@quorate/client';
import type { ClientTlsOptions } from '@quorate/wire';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { commandTls } from '../cli/tls.ts';
import { dialWithLimits } from './message-limits.ts';

/** The certificate files and TLS settings. An empty file name means that there is no such file. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly cacert: string;
  readonly serverName: string;
  readonly insecureTransport: boolean;
  readonly insecureSkipVerify: boolean;
}

/** Opens a client; its endpoints and TLS settings are those given. Throws ExitError. */
export function openClient(
  endpoints: readonly string[],
  tls: ClientTlsOptions | undefined,
  credentials: Pick<ClientOptions, 'username' | 'password'> | undefined,
  flags: Flags,
  dialTimeoutMs: number = flags.durationMs('dial-timeout'),
): EtcdClient {
  const options: ClientOptions = {
    endpoints,
    // Pass TLS options even without TLS flags, because otherwise the client would trust only Node.js's root CAs, not the
    // system's.
    tls:
      tls ?? (endpoints.every((endpoint) => endpoint.includes('://')) ? commandTls({}, badArgs) : undefined),
    dialTimeoutMs,
    keepaliveTimeMs: flags.durationMs('keepalive-time'),
    keepaliveTimeoutMs: flags.durationMs('keepalive-timeout') || undefined,
    username: credentials?.username,
    password: credentials?.password,
    token: flags.string('auth-jwt-token') || undefined,
    dial: dialWithLimits(flags),
  };
  try {
    return new EtcdClient(options);
  } catch (error) {
    if (error instanceof EndpointError) throw badArgs(error.message);
    throw error;
  }
}

/** TLS settings from files; undefined: no TLS. Throws ExitError. */
export function loadTls(files: TlsFiles): ClientTlsOptions | undefined {
  const { cert, key, cacert, serverName, insecureSkipVerify } = files;
  const wanted = cert !== '' || key !== '' || cacert !== '' || serverName !== '' || insecureSkipVerify;
  if (!wanted && files.insecureTransport) return undefined;
  return commandTls(
    { certFile: cert, keyFile: key, caFile: cacert, serverName, insecureSkipVerify },
    badArgs,
  );
}

/** TLS settings of the global flags. */
export function tlsOf(flags: Flags): ClientTlsOptions | undefined {
  for (const name of ['cert', 'key', 'cacert']) {
    if (flags.changed(name) && flags.string(name) === '') {
      throw badArgs(`empty string is passed to --${name} option`);
    }
  }
  return loadTls({
    cert: flags.string('cert'),
    key: flags.string('key'),
    cacert: flags.string('cacert'),
    serverName: flags.bool('insecure-discovery') ? '' : flags.string('discovery-srv'),
    insecureTransport: flags.bool('insecure-transport'),
    insecureSkipVerify: flags.bool('insecure-skip-tls-verify'),
  });
}

/** Endpoints of the global flags: those found by DNS if a domain is given, else the list. Throws ExitError if there are none. */
export async function endpointsOf(flags: Flags): Promise<readonly string[]> {
  const domain = flags.string('discovery-srv');
  if (domain !== '') {
    const { discoverEndpoints } = await import('./discovery.ts');
    const found = await discoverEndpoints(
      domain,
      flags.string('discovery-srv-name'),
      flags.bool('insecure-discovery'),
    );
    if (found.length > 0) return found;
  }
  // Lists made by scripts may end in a comma.
  const given = flags.list('endpoints').map((endpoint) => endpoint.trim());
  const endpoints = given.filter((endpoint) => endpoint !== '');
  if (endpoints.length === 0) {
    throw new ExitError(ExitCode.BadConnection, 'etcdclient: no available endpoints');
  }
  return endpoints;
}
