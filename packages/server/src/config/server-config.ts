// The checked configuration of a member, made from raw settings.

import type { AuthSettings } from '../contracts/auth-settings.ts';
import type { MemberOrigin } from '../contracts/healing.ts';
import type { RotationSettings } from '../logging/log-rotation.ts';
import { type ArchiveSettings, archiveSettings } from './archive-settings.ts';
import { authSettings } from './auth-settings.ts';
import { type BackupSettings, backupSettings } from './backup-settings.ts';
import { type DiscoverySettings, discoverySettings } from './discovery-settings.ts';
import { featureGate, leaseCheckpoints } from './feature-gates.ts';
import { type FlagFields, flagFields } from './flag-fields.ts';
import { parseGoDuration } from './go-values.ts';
import { type JoinSettings, joinSettings, type SelfHealSettings, selfHealSettings } from './join-settings.ts';
import { logRotation } from './log-rotation.ts';
import {
  type AuditSettings,
  auditSettings,
  type TracingSettings,
  tracingSettings,
} from './observer-settings.ts';
import { type ProxySettings, proxySettings } from './proxy-settings.ts';
import { refusePlanned, Settings, SettingsError } from './settings.ts';
import { sharedFlags } from './shared-flags.ts';
import { requireCertificate, type TlsFiles, tlsFiles } from './tls-settings.ts';
import {
  advertisedUrls,
  DEFAULT_CLIENT_URL,
  DEFAULT_INITIAL_CLUSTER,
  DEFAULT_PEER_URL,
  type ListenUrl,
  listenUrls,
  parseListenUrl,
  routableAddress,
  urlsOf,
} from './url-settings.ts';
import { parseWitnessUrl } from './witness-url.ts';

/** How much history automatic compaction keeps. */
export type AutoCompaction =
  | { readonly mode: 'off' }
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  | { readonly mode: 'revision'; readonly retention: number };

/** What the process adds to the flags. */
interface ProcessSettings {
  /** What --self-heal has decided for one start. */
  readonly origin?: MemberOrigin | undefined;
  /** Called before the data directory is opened: at the start, and again after a snapshot has been received. */
  readonly beforeMemberStarts?: (() => void) | undefined;
  /** False suppresses the start-up banner on a terminal. */
  readonly showBanner?: boolean;
  /** The URL to dial in place of a peer's advertised URL. */
  readonly peerRoutes?: ReadonlyMap<string, string>;
  /** The working directory at startup, as its own path or as a path through a descriptor. */
  readonly pinnedTo?: string;
  /** The advertised peer URL has a port that was picked in place of 0, so it differs at each start. */
  readonly isPeerPortPicked?: boolean;
  /** The store's commits are not flushed, so a machine crash can corrupt it. Only for members whose data is thrown away. */
  readonly unsafeNoStoreSync?: boolean;
}

/** A member's whole configuration, with every default applied. Durations are in ms, and sizes in bytes. */
export interface ServerConfig extends FlagFields, ProcessSettings {
  readonly name: string;
  readonly dataDir: string;
  /** Source address of connections to peers; by default the kernel chooses. */
  readonly memberLocalAddress: string | undefined;
  readonly listenPeerUrls: readonly ListenUrl[];
  readonly listenClientUrls: readonly ListenUrl[];
  readonly listenClientHttpUrls: readonly ListenUrl[];
  readonly listenMetricsUrls: readonly ListenUrl[];
  readonly initialAdvertisePeerUrls: readonly string[];
  readonly advertiseClientUrls: readonly string[];
  /** Empty with discovery. */
  readonly initialCluster: string;
  readonly initialClusterState: 'new' | 'existing';
  readonly discovery: DiscoverySettings;
  readonly join: JoinSettings | undefined;
  readonly selfHeal: SelfHealSettings | undefined;
  /** Used by the `etcd` command; `startServer` starts only members. */
  readonly proxy: ProxySettings;
  /** Highest cluster version to agree to (`3.4`); empty for none. */
  readonly clusterVersionLimit: string;
  /** `--enable-v2` was given, so v3 authentication leaves the v2 keys open, as in etcd. */
  readonly hasOpenV2Keys: boolean;
  readonly autoCompaction: AutoCompaction;
  /** `--auto-compaction-mode=space`. No timed compactor runs then, so `autoCompaction` is off. */
  readonly compactsForSpace: boolean;
  readonly watchProgressNotifyIntervalMs: number;
  readonly clientTls: TlsFiles;
  readonly peerTls: TlsFiles;
  readonly metrics: 'basic' | 'extensive';
  readonly logLevel: string;
  readonly logOutputs: readonly string[];
  /** Undefined: console on a terminal, JSON elsewhere. */
  readonly logFormat: 'json' | 'console' | undefined;
  /** Undefined: log files are not rotated. */
  readonly logRotation: RotationSettings | undefined;
  readonly audit: AuditSettings | undefined;
  readonly tracing: TracingSettings | undefined;
  /** What `/debug/vars` shows of the flags that members have in common. */
  readonly sharedFlags: Readonly<Record<string, string>>;
  readonly backup: BackupSettings | undefined;
  /** Undefined if nothing is archived. */
  readonly archive: ArchiveSettings | undefined;
  /** `--witness-url`; undefined if there is no witness. */
  readonly witnessUrl: string | undefined;
  readonly auth: AuthSettings;
  readonly initialCorruptCheck: boolean;
  readonly leaseCheckpoints: boolean;
  /** Whether compaction hashes are computed and compared, and how often. */
  readonly compactHashCheck: boolean;
  readonly compactHashCheckTimeMs: number;
  readonly bootstrapDefragThresholdBytes: number;
}

const MIN_PROGRESS_INTERVAL_MS = 100;

/**
 * Whether revision mode was given a duration. Go etcd reads its nanoseconds as a number of revisions, so it starts and never
 * compacts.
 */
export function retainsDurationOfRevisions(settings: Settings): boolean {
  const retentionMs = parseGoDuration(settings.text('auto-compaction-retention')) ?? 0;
  return settings.text('auto-compaction-mode') === 'revision' && retentionMs > 0;
}

function autoCompaction(settings: Settings): AutoCompaction {
  const text = settings.text('auto-compaction-retention') || '0';
  const isNumber = /^\+?\d+$/.test(text);
  if (settings.text('auto-compaction-mode') === 'space') {
    if (text !== '0')
      throw new SettingsError('--auto-compaction-mode=space takes no --auto-compaction-retention');
    if (settings.int('quota-backend-bytes') < 0)
      throw new SettingsError(
        '--auto-compaction-mode=space needs a quota, but --quota-backend-bytes is negative',
      );
  }
  if (retainsDurationOfRevisions(settings)) return { mode: 'off' };
  if (settings.text('auto-compaction-mode') === 'revision') {
    if (!isNumber)
      throw new SettingsError(
        `error parsing --auto-compaction-retention: invalid number "${text}"; expected a number of revisions`,
      );
    return Number(text) === 0 ? { mode: 'off' } : { mode: 'revision', retention: Number(text) };
  }
  const retentionMs = isNumber ? Number(text) * 3_600_000 : parseGoDuration(text);
  if (retentionMs === undefined || retentionMs < 0) {
    throw new SettingsError(
      `error parsing --auto-compaction-retention: invalid duration "${text}"; expected whole hours or a duration such as 30m`,
    );
  }
  return retentionMs === 0 ? { mode: 'off' } : { mode: 'periodic', retentionMs };
}

/** Builds and validates the configuration. @throws SettingsError, with etcd's message where etcd has one */
export function makeServerConfig(settings: Settings): ServerConfig {
  refusePlanned(settings);
  const name = settings.text('name');
  const fields = flagFields(settings);
  const { heartbeatIntervalMs, electionTimeoutMs } = fields;
  if (electionTimeoutMs < 5 * heartbeatIntervalMs) {
    throw new SettingsError(
      `--election-timeout[${electionTimeoutMs}ms] should be at least as 5 times as --heartbeat-interval[${heartbeatIntervalMs}ms]`,
    );
  }
  if (electionTimeoutMs > 50_000) {
    throw new SettingsError(
      `--election-timeout[${electionTimeoutMs}ms] is too long, and should be set less than 50000ms`,
    );
  }
  const listenClientUrls = listenUrls(settings, 'listen-client-urls');
  const listenPeerUrls = listenUrls(settings, 'listen-peer-urls');
  const initialAdvertisePeerUrls = advertisedUrls(
    urlsOf(settings, 'initial-advertise-peer-urls'),
    DEFAULT_PEER_URL,
    listenPeerUrls,
  );
  const advertiseClientUrls = advertisedUrls(
    urlsOf(settings, 'advertise-client-urls'),
    DEFAULT_CLIENT_URL,
    listenClientUrls,
  );
  for (const url of [...initialAdvertisePeerUrls, ...advertiseClientUrls]) {
    const { host, scheme } = parseListenUrl(url);
    if (host === '' && !scheme.startsWith('unix')) {
      throw new SettingsError(
        `advertised URL ${url} has no host; use an address that clients and peers can reach`,
      );
    }
  }
  const discovery = discoverySettings(settings);
  const clientTls = tlsFiles(settings, '');
  const peerTls = tlsFiles(settings, 'peer-');
  requireCertificate(listenClientUrls, clientTls, 'client');
  requireCertificate(listenPeerUrls, peerTls, 'peer');
  const listenMetricsUrls = listenUrls(settings, 'listen-metrics-urls');
  requireCertificate(listenMetricsUrls, clientTls, 'metrics');
  return {
    ...fields,
    name,
    hasOpenV2Keys: settings.isSet('enable-v2') && fields.enableV2,
    dataDir: settings.text('data-dir') || `${name}.etcd`,
    memberLocalAddress: featureGate(settings, 'SetMemberLocalAddr')
      ? routableAddress(initialAdvertisePeerUrls)
      : undefined,
    listenPeerUrls,
    listenClientUrls,
    listenClientHttpUrls: listenUrls(settings, 'listen-client-http-urls'),
    listenMetricsUrls,
    initialAdvertisePeerUrls,
    advertiseClientUrls,
    initialCluster:
      givenInitialCluster(settings) ||
      (discovery.kind === 'none' ? initialAdvertisePeerUrls.map((url) => `${name}=${url}`).join(',') : ''),
    initialClusterState: settings.text('initial-cluster-state') as 'new' | 'existing',
    discovery,
    join: joinSettings(settings),
    selfHeal: selfHealSettings(settings),
    proxy: proxySettings(settings),
    clusterVersionLimit: clusterVersionLimit(settings),
    autoCompaction: autoCompaction(settings),
    compactsForSpace: settings.text('auto-compaction-mode') === 'space',
    watchProgressNotifyIntervalMs: progressNotifyInterval(settings),
    clientTls,
    peerTls,
    metrics: settings.text('metrics') as 'basic' | 'extensive',
    logLevel: settings.bool('debug') ? 'debug' : settings.text('log-level'),
    logOutputs: [...new Set(settings.list('log-outputs'))],
    // A container's terminal may be read by a log collector, so only a bare `etcd` is assumed to be run by hand.
    logFormat: settings.names().length > 0 ? (settings.text('log-format') as 'json' | 'console') : undefined,
    backup: backupSettings(settings),
    archive: archiveSettings(settings),
    witnessUrl:
      settings.text('witness-url') === '' ? undefined : parseWitnessUrl(settings.text('witness-url')).url,
    auth: authSettings(settings),
    logRotation: logRotation(settings),
    audit: auditSettings(settings),
    tracing: tracingSettings(settings),
    initialCorruptCheck:
      settings.bool('experimental-initial-corrupt-check') || featureGate(settings, 'InitialCorruptCheck'),
    leaseCheckpoints: leaseCheckpoints(settings),
    compactHashCheck:
      settings.bool('experimental-compact-hash-check-enabled') || featureGate(settings, 'CompactHashCheck'),
    compactHashCheckTimeMs: compactHashCheckTime(settings),
    bootstrapDefragThresholdBytes: settings.int('bootstrap-defrag-threshold-megabytes') * 2 ** 20,
    sharedFlags: sharedFlags(settings),
  };
}

/** The configuration of a member without any flag. */
export function defaultConfig(): ServerConfig {
  return makeServerConfig(new Settings());
}

/** `--initial-cluster`, or empty. As in Go etcd, its default value is ignored if `--name` is changed. */
function givenInitialCluster(settings: Settings): string {
  const given = settings.list('initial-cluster').join(',');
  return given === DEFAULT_INITIAL_CLUSTER && settings.isChanged('name') ? '' : given;
}

function clusterVersionLimit(settings: Settings): string {
  const text = settings.text('cluster-version-limit');
  if (text !== '' && !/^3\.\d{1,2}$/.test(text)) {
    throw new SettingsError(`--cluster-version-limit ${text} is not a cluster version such as 3.4`);
  }
  return text;
}

function progressNotifyInterval(settings: Settings): number {
  const intervalMs = settings.durationMs('watch-progress-notify-interval');
  return intervalMs <= 0 ? 600_000 : Math.max(intervalMs, MIN_PROGRESS_INTERVAL_MS);
}

function compactHashCheckTime(settings: Settings): number {
  const intervalMs = settings.durationMs('compact-hash-check-time');
  if (intervalMs <= 0) throw new SettingsError('--compact-hash-check-time must be >0');
  return intervalMs;
}
