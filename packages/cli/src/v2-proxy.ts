// `etcd --proxy on`: starts the v2 proxy from the settings of a member.
import { systemClock } from '@quorate/base';
import { readClusterFile, SHUTDOWN_GRACE_MS, V2Proxy } from '@quorate/proxy';
import type { Logger } from '@quorate/server';
import type { ProxySettings, ServerConfig } from '@quorate/server/internal';
import { createGuard, findPeerUrls, listenAll, memberTls } from '@quorate/server/internal';
import {
  type ClientTlsOptions,
  type ClientTlsSettings,
  clientTls,
  commonName,
  rejectionLog,
} from '@quorate/tls';
import { createServer } from '@quorate/wire';
import type { Service } from './service.ts';

export async function startV2Proxy(
  config: ServerConfig,
  settings: ProxySettings,
  logger: Logger,
): Promise<Service> {
  const { dataDir, listenClientUrls } = config;
  const tls = await memberTls(config, logger);
  const saved = readClusterFile(dataDir);
  const peerUrls = saved.length > 0 ? saved : await findPeerUrls(config, { clock: systemClock, logger });
  logger.info('the v2 proxy will ask these peers for the member list', {
    'peer-urls': peerUrls,
    'from-cluster-file': saved.length > 0,
  });

  // As in etcd, the peer TLS settings are also used for the client ports if there are no client TLS settings.
  const { certFile, trustedCaFile, auto } = config.clientTls;
  const toClientPorts = outgoingTls(
    certFile || trustedCaFile || auto ? config.clientTls : config.peerTls,
    config,
    logger,
    (leaf) => {
      const name = commonName(leaf);
      if (!name) return;
      logger.warn(
        "members with --client-cert-auth treat requests without credentials as from the user named by the proxy's certificate",
        { 'common-name': name },
      );
    },
  );
  const proxy = new V2Proxy({
    ...settings,
    readOnly: settings.mode === 'readonly',
    dataDir,
    peerUrls,
    peerTls: tls.toPeers ?? outgoingTls(config.peerTls, config, logger),
    clientTls: toClientPorts,
    logger,
  });
  const guard = createGuard(config);
  const server = createServer({
    http: (request, response) => {
      if (!guard(request, response)) proxy.http(request, response);
    },
    onConnectionError: rejectionLog(logger),
  });
  await listenAll(server, listenClientUrls, tls.clients, 'http');
  logger.info('the v2 proxy accepts clients', {
    urls: listenClientUrls.map(({ url }) => url),
  });
  return {
    name: 'v2 proxy',
    stop: () => server.closeGracefully(SHUTDOWN_GRACE_MS).then(() => proxy.close()),
  };
}

function outgoingTls(
  files: ServerConfig['clientTls'],
  config: ServerConfig,
  logger: Logger,
  checkCertificate?: ClientTlsSettings['checkCertificate'],
): ClientTlsOptions {
  return clientTls({
    certFile: files.clientCertFile || files.certFile,
    keyFile: files.clientKeyFile || files.keyFile,
    caFile: files.trustedCaFile,
    insecureSkipVerify: files.auto && files.certFile === '' && files.trustedCaFile === '',
    cipherSuites: config.cipherSuites,
    minVersion: config.tlsMinVersion,
    maxVersion: config.tlsMaxVersion,
    logger,
    checkCertificate,
  });
}
