// The TLS options of outgoing connections, made from files.
import { type ClientTlsOptions, clientContext, hostMismatch } from './connect.ts';
import { type FileSettings, reloading } from './files.ts';
import { type AllowedNames, disallowedName, matchesHost } from './names.ts';
import { type ProtocolSettings, protocolOptions } from './protocol.ts';

export interface ClientTlsSettings extends FileSettings, ProtocolSettings, AllowedNames {
  /** The name that the server's certificate must carry, in place of the host that is dialled. */
  readonly serverName?: string | undefined;
  /** A name that is accepted as well as the host: the domain of a cluster found by SRV records. */
  readonly domain?: string | undefined;
  readonly insecureSkipVerify?: boolean | undefined;
}

/**
 * Options for `connectTls` and `createTlsAgent`. Changes to the files apply to the next connection.
 * @throws TlsError naming the file or flag that cannot be used
 */
export function clientTls(settings: ClientTlsSettings): ClientTlsOptions {
  const { serverName, domain } = settings;
  const protocol = protocolOptions(settings);
  const rejectUnauthorized = settings.insecureSkipVerify !== true;
  const current = reloading(settings, ({ pair, ca }) => ({
    ...protocol,
    ...pair,
    ca: rejectUnauthorized ? ca : [],
  }));
  // Made on first use: loading the system's roots is slow, and the endpoints may not use TLS at all.
  const contexts = new WeakMap<object, ReturnType<typeof clientContext>>();
  return {
    ...current(),
    ...(serverName ? { servername: serverName } : {}),
    rejectUnauthorized,
    currentContext: () => {
      const options = current();
      const context = contexts.get(options) ?? clientContext(options);
      contexts.set(options, context);
      return context;
    },
    verifyServer: (leaf, host) => {
      const name = domain && matchesHost(leaf, domain) ? domain : host;
      return hostMismatch(leaf, name) ?? disallowedName(leaf, settings);
    },
  };
}
