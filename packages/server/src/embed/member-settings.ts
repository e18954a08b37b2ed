// Builds an embedded member's configuration from its typed options, by converting them to the command's flags and validating
// those.

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { joinHostPort, nearestName } from '@quorate/base';
import type { ClientOptions } from '@quorate/client';
import { defaultHost } from '../config/default-host.ts';
import { splitList } from '../config/flag-values.ts';
import type { ServerConfig } from '../config/index.ts';
import { loadCommand, SettingsError } from '../config/index.ts';
import { parsePrefixQuotas } from '../config/prefix-quota.ts';
import type { Logger } from '../contracts/logger.ts';

/** Paths of PEM files. */
export interface MemberTlsOptions {
  readonly certFile: string;
  readonly keyFile: string;
  /** Require a certificate of this CA from whoever connects. */
  readonly trustedCaFile?: string | undefined;
}

/** Flags of the `etcd` command, without the dashes. */
export type MemberFlags = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

/** How much history a member keeps. `'space'` keeps as much as fits below the quota. */
export type Compaction = 'space' | { readonly keepMs: number } | { readonly keepRevisions: number };

/** Options of `startMember`. `ETCD_*` variables are not read. */
export interface StartOptions {
  /** Created if it does not exist. */
  readonly dataDir: string;
  readonly name?: string | undefined;
  /** The IP address to listen on. With `0.0.0.0` or `::`, peers are told the URL in `initialCluster`. Default: 127.0.0.1. */
  readonly host?: string | undefined;
  /** 0 picks a free port. Default: 2379. */
  readonly clientPort?: number | undefined;
  /** 0 picks a free port. Default: this member's port in `initialCluster`; else 2380, or 0 if `clientPort` is 0. */
  readonly peerPort?: number | undefined;
  /** The peer URL of every member by name, including this one. Default: a single-member cluster. */
  readonly initialCluster?: Readonly<Record<string, string>> | undefined;
  readonly initialClusterState?: 'new' | 'existing' | undefined;
  /** Found, join or rejoin the cluster as the data directory and the peers require, like `--self-heal`. */
  readonly selfHeal?: boolean | undefined;
  /** Lets either of two members go on alone, like `--witness-url`: `s3://bucket/prefix` or `file:///path`. */
  readonly witnessUrl?: string | undefined;
  readonly heartbeatIntervalMs?: number | undefined;
  readonly electionTimeoutMs?: number | undefined;
  /** From -1000 to 1000, like `--leader-priority`. A healthy member takes over from a leader with a lower one. Default: 0. */
  readonly leaderPriority?: number | undefined;
  readonly quotaBackendBytes?: number | undefined;
  /** Limits on prefixes, written as in `--prefix-quota`: `['/events/=512MiB', '/jobs/=100000keys']`. */
  readonly prefixQuota?: string | readonly string[] | undefined;
  /** `'warn'` only logs and counts the writes that exceed a prefix quota. Default: `'enforce'`. */
  readonly prefixQuotaMode?: 'enforce' | 'warn' | undefined;
  /** Default: none, so that the history grows until writes fail with `database space exceeded`. */
  readonly compaction?: Compaction | undefined;
  readonly enableV2?: boolean | undefined;
  readonly clientTls?: MemberTlsOptions | undefined;
  readonly peerTls?: MemberTlsOptions | undefined;
  /** Any other setting. A flag overrides the corresponding option. */
  readonly flags?: MemberFlags | undefined;
  /** Options of `member.client`, such as a user name and password. */
  readonly client?: Partial<ClientOptions> | undefined;
  /** Run the member in a worker thread, so that a busy application does not stall the cluster. Default: false. */
  readonly thread?: boolean | undefined;
  /** For example `console`. Default: no log. */
  readonly logger?: Logger | undefined;
  /** Cancels a start that is waiting for a quorum. */
  readonly signal?: AbortSignal | undefined;
}

/** Flags that the command handles, and that would have no effect in an embedded member. */
const COMMAND_FLAG = /^(config-file|log-.*|enable-log-rotation|debug)$/;

export interface ResolvedSettings {
  readonly config: ServerConfig;
  readonly warnings: readonly string[];
  /** The ports chosen in place of 0. They are free, but not reserved. */
  readonly pickedPorts: readonly number[];
}

/** @throws SettingsError */
export async function resolveSettings(
  options: Omit<StartOptions, 'logger' | 'signal' | 'client' | 'thread'>,
): Promise<ResolvedSettings> {
  const flags = toFlags(options);
  const pickedPorts = await pickPorts(flags);
  for (const [listen, advertise] of [
    ['listen-client-urls', 'advertise-client-urls'],
    ['listen-peer-urls', 'initial-advertise-peer-urls'],
  ] as const) {
    if (flags.has(advertise)) continue;
    flags.set(
      advertise,
      (flags.get(listen) ?? '').replace(
        /\/\/(0\.0\.0\.0|\[::\]):/g,
        () => `//${defaultHost() || '127.0.0.1'}:`,
      ),
    );
  }
  const command = loadCommand(
    [...flags].map(([name, value]) => `--${name}=${value}`),
    {},
  );
  if (command.kind !== 'serve')
    throw new SettingsError(`the flags ask for "${command.kind}" instead of a member`);
  const isPeerPortPicked = command.config.initialAdvertisePeerUrls.some((url) =>
    pickedPorts.some((port) => url.endsWith(`:${port}`)),
  );
  return { config: { ...command.config, isPeerPortPicked }, warnings: command.warnings, pickedPorts };
}

const OPTION_NAMES: Readonly<Record<keyof StartOptions, true>> = {
  dataDir: true,
  name: true,
  host: true,
  clientPort: true,
  peerPort: true,
  initialCluster: true,
  initialClusterState: true,
  selfHeal: true,
  witnessUrl: true,
  heartbeatIntervalMs: true,
  electionTimeoutMs: true,
  leaderPriority: true,
  quotaBackendBytes: true,
  prefixQuota: true,
  prefixQuotaMode: true,
  compaction: true,
  enableV2: true,
  clientTls: true,
  peerTls: true,
  flags: true,
  client: true,
  thread: true,
  logger: true,
  signal: true,
};

function toFlags(options: StartOptions): Map<string, string> {
  const {
    dataDir,
    name,
    host = '127.0.0.1',
    clientPort = 2379,
    peerPort = listedPeerPort(options) ?? (clientPort === 0 ? 0 : 2380),
    initialCluster,
    initialClusterState,
    selfHeal,
    witnessUrl,
    heartbeatIntervalMs,
    electionTimeoutMs,
    leaderPriority,
    quotaBackendBytes,
    prefixQuota,
    prefixQuotaMode,
    compaction,
    enableV2,
    clientTls,
    peerTls,
    flags = {},
    ...others
  } = options;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    const nearest = nearestName(unknown, Object.keys(OPTION_NAMES));
    const hint = nearest === undefined ? '' : ` (did you mean "${nearest}"?)`;
    throw new SettingsError(`unknown option "${unknown}"${hint}; flags of the etcd command go in "flags"`);
  }
  if (typeof dataDir !== 'string' || dataDir === '')
    throw new SettingsError('option "dataDir" must be the path of the data directory');
  if (prefixQuota !== undefined) checkPrefixQuota([prefixQuota].flat());
  const unsupported = Object.keys(flags).find((flag) => COMMAND_FLAG.test(flag));
  if (unsupported !== undefined)
    throw new SettingsError(
      `an embedded member does not take the flag "${unsupported}"; use options such as "logger"`,
    );
  const url = (tls: MemberTlsOptions | undefined, port: number): string =>
    `${tls === undefined ? 'http' : 'https'}://${joinHostPort(host, port)}`;
  const isWildcard = host === '0.0.0.0' || host === '::';
  const typed: MemberFlags = {
    name,
    'data-dir': dataDir,
    'listen-client-urls': url(clientTls, clientPort),
    'listen-peer-urls': url(peerTls, peerPort),
    'initial-advertise-peer-urls':
      isWildcard && flags['listen-peer-urls'] === undefined ? listedPeerUrl(options) : undefined,
    'initial-cluster': initialCluster && Object.entries(initialCluster).map((member) => member.join('=')),
    'initial-cluster-state': initialClusterState,
    'self-heal': selfHeal,
    'witness-url': witnessUrl,
    'heartbeat-interval': heartbeatIntervalMs,
    'election-timeout': electionTimeoutMs,
    'leader-priority': leaderPriority,
    'quota-backend-bytes': quotaBackendBytes,
    'prefix-quota': prefixQuota,
    'prefix-quota-mode': prefixQuotaMode,
    'enable-v2': enableV2,
    ...compactionFlags(compaction, flags),
    ...(clientTls && tlsFlags('', clientTls)),
    ...(peerTls && tlsFlags('peer-', peerTls)),
  };
  const given = [...Object.entries(typed), ...Object.entries(flags)].filter(
    ([, value]) => value !== undefined,
  );
  return new Map(given.map(([flag, value]) => [flag, String(value)]));
}

function checkPrefixQuota(items: readonly unknown[]): void {
  if (items.some((item) => typeof item !== 'string'))
    throw new SettingsError(`option "prefixQuota" must be a list of strings such as '/jobs/=100000keys'`);
  try {
    parsePrefixQuotas(splitList(items.join(',')));
  } catch (error) {
    throw new SettingsError(`invalid option "prefixQuota": ${(error as Error).message}`);
  }
}

function listedPeerUrl({ name = 'default', initialCluster, flags = {} }: StartOptions): string | undefined {
  return initialCluster?.[String(flags['name'] ?? name)];
}

/**
 * This member's port in `initialCluster`. Undefined if the member has an explicit advertised URL: it may then be behind a port
 * mapping, so the listed port need not be the one to listen on.
 */
function listedPeerPort(options: StartOptions): number | undefined {
  if (options.flags?.['initial-advertise-peer-urls'] !== undefined) return undefined;
  const port = /:(\d+)\/?$/.exec(listedPeerUrl(options) ?? '')?.[1];
  return port === undefined ? undefined : Number(port);
}

function compactionFlags(compaction: Compaction | undefined, flags: MemberFlags): MemberFlags {
  if (compaction === undefined) return {};
  const [mode, retention] = ['auto-compaction-mode', 'auto-compaction-retention'] as const;
  const [[name, amount] = [], ...others] = Object.entries(compaction ?? {});
  const isValid =
    others.length === 0 &&
    (name === 'keepMs' || name === 'keepRevisions') &&
    Number.isSafeInteger(amount) &&
    Number(amount) > 0;
  if (compaction !== 'space' && !isValid)
    throw new SettingsError(
      `option "compaction" must be 'space', { keepMs } or { keepRevisions }, with a positive integer`,
    );
  // Ignore the option if either flag is set. A mode from one source and a retention from the other would mean something
  // unintended.
  if (flags[mode] !== undefined || flags[retention] !== undefined) return {};
  if (compaction === 'space') return { [mode]: 'space' };
  return name === 'keepMs'
    ? { [mode]: 'periodic', [retention]: `${amount}ms` }
    : { [mode]: 'revision', [retention]: amount };
}

function tlsFlags(
  prefix: string,
  { certFile, keyFile, trustedCaFile, ...others }: MemberTlsOptions,
): MemberFlags {
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw new SettingsError(`unknown TLS option "${unknown}"; expected certFile, keyFile or trustedCaFile`);
  return {
    [`${prefix}cert-file`]: certFile,
    [`${prefix}key-file`]: keyFile,
    [`${prefix}trusted-ca-file`]: trustedCaFile,
    [`${prefix}client-cert-auth`]: trustedCaFile !== undefined,
  };
}

/** Replaces port 0 in listen URLs. A member publishes its URLs before it listens for clients, so it must know them first. */
async function pickPorts(flags: Map<string, string>): Promise<number[]> {
  const probes: Server[] = [];
  const portOf = (probe: Server): number => (probe.address() as AddressInfo).port;
  const pick = async (url: string): Promise<string> => {
    const host = /^https?:\/\/\[?([\da-f.:]+|localhost)\]?:0$/i.exec(url)?.[1];
    if (host === undefined) return url;
    const probe = createServer((socket) => socket.destroy());
    probes.push(probe);
    await once(
      probe.listen({ port: 0, host: host === 'localhost' ? '127.0.0.1' : host, exclusive: true }),
      'listening',
    );
    return `${url.slice(0, -1)}${portOf(probe)}`;
  };
  try {
    for (const flag of ['listen-client-urls', 'listen-peer-urls']) {
      flags.set(flag, (await Promise.all((flags.get(flag) ?? '').split(',').map(pick))).join(','));
    }
    return probes.map(portOf);
  } finally {
    await Promise.all(probes.map((probe) => once(probe.close(), 'close')));
  }
}
