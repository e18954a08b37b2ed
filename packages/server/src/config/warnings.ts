// Settings that are legal but have no effect or are probably a mistake. Each is logged at startup.
import { isUsableCipherSuite } from '@quorate/tls';
import { featureGate, gatesWithoutEffect } from './feature-gates.ts';
import { flagTable } from './flag-table.ts';
import { MAX_RECOMMENDED_QUOTA_BYTES } from './limits.ts';
import { retainsDurationOfRevisions, type ServerConfig } from './server-config.ts';
import type { Settings } from './settings.ts';
import { CAN_REUSE_PORT, DEFAULT_CLIENT_URL, isTlsUrl, servesDefaultClientUrl } from './url-settings.ts';

/** Go etcd's notices, which matter to a configuration that is shared with Go members. */
const DEPRECATED_IN_GO = {
  'max-snapshots': 'is deprecated in 3.6 and will be decommissioned in 3.8',
  'v2-deprecation':
    'is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input',
} as const;

export function configWarnings(settings: Settings, config: ServerConfig): string[] {
  return [
    ...settings.warnings,
    ...ineffective(settings, config),
    ...risky(settings, config),
    ...tlsWarnings(settings, config),
  ];
}

function* ineffective(settings: Settings, config: ServerConfig): Generator<string> {
  for (const { name, status, help } of flagTable) {
    if (status === 'noop' && settings.isChanged(name)) yield `--${name} has no effect. ${help}`;
  }
  for (const [name, notice] of Object.entries(DEPRECATED_IN_GO)) {
    if (settings.isChanged(name)) yield `in Go etcd, --${name} ${notice}`;
  }
  for (const name of gatesWithoutEffect(settings)) yield `the feature gate ${name} has no effect`;
  if (featureGate(settings, 'SetMemberLocalAddr') && config.memberLocalAddress === undefined) {
    yield 'the feature gate SetMemberLocalAddr has no effect: --initial-advertise-peer-urls has no non-loopback IP address';
  }
  if (settings.bool('self-heal') && config.selfHeal === undefined) {
    yield '--self-heal has no effect with --join, --discovery or --discovery-endpoints';
  }
  if (settings.bool('socket-reuse-port') && !CAN_REUSE_PORT) {
    yield '--socket-reuse-port has no effect: it needs Linux';
  }
  if (retainsDurationOfRevisions(settings)) {
    yield `automatic compaction is off: --auto-compaction-retention=${settings.text('auto-compaction-retention')} is not a number of revisions; give a number, or set --auto-compaction-mode=periodic`;
  }
  const progressMs = settings.durationMs('watch-progress-notify-interval');
  if (progressMs > 0 && progressMs < config.watchProgressNotifyIntervalMs) {
    yield `--watch-progress-notify-interval is raised to the minimum of ${config.watchProgressNotifyIntervalMs}ms`;
  }
}

function* risky(settings: Settings, config: ServerConfig): Generator<string> {
  if (config.name === 'default' && !settings.isSet('data-dir')) {
    yield `no data-dir provided, using default data-dir ./${config.dataDir}`;
  }
  if (config.maxRequestBytes > 10 * 1024 ** 2) yield '--max-request-bytes exceeds the recommended 10 MiB';
  if (config.quotaBackendBytes > MAX_RECOMMENDED_QUOTA_BYTES) {
    yield `--quota-backend-bytes exceeds the recommended ${MAX_RECOMMENDED_QUOTA_BYTES / 1024 ** 3} GiB`;
  }
  if (config.unsafeNoFsync) yield '--unsafe-no-fsync is set: a machine crash loses acknowledged writes';
  const listensOnDefault = config.listenClientUrls.some(servesDefaultClientUrl);
  if (
    !listensOnDefault &&
    config.advertiseClientUrls.includes(DEFAULT_CLIENT_URL) &&
    settings.text('proxy') === 'off'
  ) {
    yield `${DEFAULT_CLIENT_URL} is advertised but is not in --listen-client-urls; check --advertise-client-urls`;
  }
}

function* tlsWarnings(settings: Settings, config: ServerConfig): Generator<string> {
  for (const name of config.cipherSuites) {
    if (!isUsableCipherSuite(name))
      yield `ignored the unsupported cipher suite ${JSON.stringify(name)} in --cipher-suites`;
  }
  const sides = [
    [
      'client',
      '--trusted-ca-file',
      config.clientTls,
      [...config.listenClientUrls, ...config.listenClientHttpUrls],
    ],
    [
      'peer',
      '--peer-trusted-ca-file',
      config.peerTls,
      settings.text('proxy') === 'off' ? config.listenPeerUrls : [],
    ],
  ] as const;
  for (const [side, caFlag, { trustedCaFile, certFile, auto, clientCertAuth }, urls] of sides) {
    const verifies = trustedCaFile !== '';
    if (verifies || clientCertAuth || certFile !== '' || auto) {
      for (const { url } of urls.filter((one) => !isTlsUrl(one)))
        yield `${url} is served without TLS; the ${side} TLS settings do not apply to it${verifies || clientCertAuth ? ', so it asks nobody for a certificate' : ''}`;
    }
    for (const name of [`${side}-crl-file`, `${side}-cert-allowed-cn`, `${side}-cert-allowed-hostname`]) {
      if (!verifies && settings.isChanged(name))
        yield `--${name} has no effect on incoming connections without ${caFlag}`;
    }
  }
}
