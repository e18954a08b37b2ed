// A member's TLS, from its settings: the client listeners, the peer listeners, and connections to peers.

import { join } from 'node:path';
import { FatalError } from '@quorate/base';
import { hostInterfaces, namedPath } from '@quorate/host';
import {
  type ClientTlsOptions,
  clientTls,
  earliestExpiry,
  type FileStatus,
  type ServerTlsOptions,
  type ServerTlsSettings,
  serverTls,
} from '@quorate/tls';
import { selfSignedFiles } from '@quorate/tls/issuing';
import type { ListenUrl, ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../logging/logger.ts';
import { sourceMismatch } from './peer-source.ts';

export interface MemberTls {
  /** Undefined if the listeners have no certificate. */
  readonly clients: ServerTlsOptions | undefined;
  readonly peers: ServerTlsOptions | undefined;
  readonly toPeers: ClientTlsOptions;
  /** For each certificate or CA file, when the first of the certificates in use expires, in Unix seconds. */
  expiries(): FileSample[];
  /** For each of these files, 1 if it has changed and cannot be loaded, and otherwise 0. */
  reloadFailures(): FileSample[];
}

type FileSample = readonly [labels: { readonly file: string }, value: number];

/** Each user of a file loads it by itself, so the worst of their values counts. */
function byFile(
  statuses: readonly FileStatus[],
  value: (status: FileStatus) => number,
  worst: (...values: number[]) => number,
): FileSample[] {
  return [...new Set(statuses.map(({ file }) => namedPath(file)))].map((file) => [
    { file },
    worst(...statuses.filter((status) => namedPath(status.file) === file).map(value)),
  ]);
}

/** The hosts that a generated certificate names. */
function ownHosts(urls: readonly ListenUrl[]): string[] {
  const addresses = Object.values(hostInterfaces()).flatMap((list) =>
    (list ?? []).map(({ address }) => address),
  );
  return ['localhost', '127.0.0.1', ...urls.map(({ host }) => host), ...addresses].filter(
    (host) => !['', '0.0.0.0', '::'].includes(host) && !host.includes('%'),
  );
}

async function settingsOf(
  config: ServerConfig,
  kind: 'client' | 'peer',
  logger: Logger,
): Promise<ServerTlsSettings> {
  const [files, urls] =
    kind === 'peer' ? [config.peerTls, config.listenPeerUrls] : [config.clientTls, config.listenClientUrls];
  const hasCertificate = files.certFile !== '' || files.auto;
  if (hasCertificate && files.clientCertAuth && files.trustedCaFile === '') {
    const prefix = kind === 'peer' ? '--peer-' : '--';
    throw new FatalError(
      `${prefix}client-cert-auth needs ${prefix}trusted-ca-file, or a certificate from any public CA would be accepted; set it to the file of your own CA, or remove the flag`,
    );
  }
  const generated =
    files.auto && files.certFile === ''
      ? await selfSignedFiles(
          join(config.dataDir, 'fixtures', kind),
          ownHosts(urls),
          config.selfSignedCertYears,
        )
      : {};
  return {
    ...files,
    ...generated,
    caFile: files.trustedCaFile,
    cipherSuites: config.cipherSuites,
    minVersion: config.tlsMinVersion,
    maxVersion: config.tlsMaxVersion,
    verifyClient: kind === 'peer' && !files.skipSanVerification ? sourceMismatch : undefined,
    logger: logger.named('embed/tls'),
  };
}

/** @throws FatalError naming the file or flag that cannot be used */
export async function memberTls(config: ServerConfig, logger: Logger): Promise<MemberTls> {
  const { peerTls, discovery } = config;
  const client = await settingsOf(config, 'client', logger);
  const peer = await settingsOf(config, 'peer', logger);
  // Nothing uses this pair, but a broken one stops the start, as in etcd.
  if (client.certFile)
    clientTls({ certFile: config.clientTls.clientCertFile, keyFile: config.clientTls.clientKeyFile });
  const monitors: (() => FileStatus[])[] = [];
  const monitor = (status: () => FileStatus[]): void => void monitors.push(status);
  // Without a certificate, no listener loads the CA file, but a join may.
  const { certFile, caFile: file } = client;
  if (!certFile && file) monitor(() => [{ file, expiry: earliestExpiry(file), hasFailed: false }]);
  const statuses = (): FileStatus[] => monitors.flatMap((status) => status());
  return {
    clients: client.certFile ? serverTls({ ...client, monitor }) : undefined,
    peers: peer.certFile ? serverTls({ ...peer, monitor }) : undefined,
    toPeers: clientTls({
      ...peer,
      monitor,
      certFile: peerTls.clientCertFile || peer.certFile,
      keyFile: peerTls.clientKeyFile || peer.keyFile,
      insecureSkipVerify: peerTls.auto && peerTls.certFile === '',
      domain: discovery.kind === 'srv' && !peer.caFile ? discovery.domain : undefined,
    }),
    expiries: () =>
      byFile(
        statuses().filter(({ expiry }) => expiry !== undefined),
        ({ expiry }) => Number(expiry) / 1000,
        Math.min,
      ),
    reloadFailures: () => byFile(statuses(), ({ hasFailed }) => Number(hasFailed), Math.max),
  };
}
