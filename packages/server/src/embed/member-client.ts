// The client that an embedded member offers to its application.
import { readFileSync } from 'node:fs';
import { type ClientOptions, type ClientTlsOptions, EtcdClient } from '@quorate/client';
import type { ServerConfig } from '../config/index.ts';
import { type PinnedConfig, pinUrl } from '../config/pinned-paths.ts';

export function memberClient(config: PinnedConfig, options: Partial<ClientOptions> = {}): EtcdClient {
  const endpoints = config.advertiseClientUrls.map((url) => pinUrl(config.pinnedTo, url));
  return new EtcdClient({
    endpoints,
    noSpaceAdvice: noSpaceAdvice(config),
    ...options,
    tls: options.tls ?? (config.clientTls.certFile === '' ? undefined : () => ownTls(config)),
  });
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
