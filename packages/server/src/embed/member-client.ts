// The client that an embedded member offers to its application.
import { readFileSync } from 'node:fs';
import { type ClientOptions, type ClientTlsOptions, EtcdClient } from '@quorate/client';
import { namedPath } from '@quorate/host';
import { connectGrpc } from '@quorate/wire';
import type { ServerConfig } from '../config/index.ts';
import { pinUrl } from '../config/pinned-paths.ts';

export function memberClient(config: ServerConfig, options: Partial<ClientOptions> = {}): EtcdClient {
  return new EtcdClient({
    ...routesOf(config),
    noSpaceAdvice: noSpaceAdvice(config),
    ...options,
    tls: options.tls ?? (config.clientTls.certFile === '' ? undefined : () => ownTls(config)),
  });
}

/**
 * The client's endpoints show a Unix socket under its directory's name, because the application may use them later. The client
 * itself dials through the directory's descriptor (see held-paths.ts).
 */
function routesOf({
  advertiseClientUrls,
  pinnedTo,
}: ServerConfig): Pick<ClientOptions, 'endpoints' | 'dial'> {
  const directory = pinnedTo && namedPath(pinnedTo);
  const pathOf = (url: string): string => url.replace(/^unixs?:(\/\/)?/, '');
  const heldPaths = new Map(
    advertiseClientUrls.map((url) => [pathOf(pinUrl(directory, url)), pathOf(pinUrl(pinnedTo, url))]),
  );
  return {
    endpoints: advertiseClientUrls.map((url) => pinUrl(directory, url)),
    dial: (target, options) =>
      connectGrpc('path' in target ? { path: heldPaths.get(target.path) ?? target.path } : target, options),
  };
}

function noSpaceAdvice({ autoCompaction, compactsForSpace }: ServerConfig): string {
  return autoCompaction.mode === 'off' && compactsForSpace !== true
    ? `this member keeps all history; restart every member with the option "compaction", such as compaction: 'space'`
    : 'delete keys, keep less history with the option "compaction", or raise "quotaBackendBytes"';
}

/** Trusts the member's certificate, and presents it if the member asks clients for one. */
function ownTls({ clientTls }: ServerConfig): ClientTlsOptions {
  const { certFile, keyFile, trustedCaFile, clientCertFile, clientKeyFile } = clientTls;
  if (trustedCaFile === '') return { ca: readFileSync(certFile) };
  return {
    ca: [readFileSync(trustedCaFile), readFileSync(certFile)],
    cert: readFileSync(clientCertFile || certFile),
    key: readFileSync(clientKeyFile || keyFile),
  };
}
