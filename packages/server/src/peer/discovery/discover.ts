// Registers a member that has no log yet with the discovery service that its settings name.
import { type Clock, FatalError, hex64 } from '@quorate/base';
import { clientTls } from '@quorate/tls';
import type { DiscoverySettings, V3DiscoverySettings } from '../../config/discovery-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { Discover, DiscoveredCluster } from '../../contracts/startup.ts';
import { newMember } from '../../state/membership/cluster-member.ts';
import { initialClusterText, parseMemberUrls } from '../../state/membership/urls.ts';
import { DiscoveryFailure, reasons } from './failures.ts';
import { joinRegistry, type Registry } from './join-registry.ts';
import { V2Registry } from './v2-registry.ts';
import { V3Registry } from './v3-registry.ts';

/** The settings of a member that discovery uses. */
export interface DiscoveringMember {
  readonly name: string;
  /** `--initial-advertise-peer-urls`. */
  readonly initialAdvertisePeerUrls: readonly string[];
  readonly initialClusterState: 'new' | 'existing';
  readonly discovery: DiscoverySettings;
}

export interface DiscoveryParts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Ends the discovery, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** See `JoinOptions.isAwaited`. */
  readonly isBeingFounded?: (cluster: DiscoveredCluster) => Promise<boolean>;
}

/** @returns undefined unless the settings name a discovery service */
export function createDiscovery(member: DiscoveringMember, parts: DiscoveryParts): Discover | undefined {
  const { kind } = member.discovery;
  return kind === 'v2' || kind === 'v3'
    ? (resuming) => discoverByRegistry(member, parts, resuming)
    : undefined;
}

async function discoverByRegistry(
  member: DiscoveringMember,
  parts: DiscoveryParts,
  resuming: boolean,
): Promise<DiscoveredCluster> {
  const { discovery, name } = member;
  if (discovery.kind !== 'v2' && discovery.kind !== 'v3') throw new TypeError('not discovery by a registry');
  if (member.initialClusterState === 'existing') {
    throw new FatalError('discovery URL should not be set when joining existing initial cluster');
  }
  const initialClusterToken = discovery.kind === 'v2' ? discovery.url : discovery.token;
  const peerURLs = parseMemberUrls(member.initialAdvertisePeerUrls);
  const id = hex64(newMember(name, peerURLs, initialClusterToken).id);
  const value = initialClusterText(new Map([[name, peerURLs]]));
  let registry: Registry | undefined;
  try {
    registry = openRegistry(discovery, parts);
    const isAwaited = async (initialCluster: string) =>
      (await parts.isBeingFounded?.({ initialCluster, initialClusterToken })) === true;
    const initialCluster = await joinRegistry(registry, { id, value }, { ...parts, resuming, isAwaited });
    return { initialCluster, initialClusterToken };
  } catch (error) {
    if (!(error instanceof DiscoveryFailure)) throw error;
    advise(error, member, parts.logger);
    throw new FatalError(`failed to join discovery cluster (${error.message})`, {
      cause: error,
    });
  } finally {
    registry?.close();
  }
}

/** @throws DiscoveryFailure */
export function openRegistry(
  discovery: Extract<DiscoverySettings, { kind: 'v2' | 'v3' }>,
  { clock, signal }: Pick<DiscoveryParts, 'clock' | 'signal'>,
): Registry {
  return discovery.kind === 'v2'
    ? new V2Registry({ ...discovery, clock, signal })
    : new V3Registry({ ...discovery, tls: clientTls(discovery), secure: isSecure(discovery), clock, signal });
}

/** Logs advice for the operator, as etcd does. */
function advise(error: DiscoveryFailure, member: DiscoveringMember, logger: Logger): void {
  const token = member.discovery.kind === 'v3' ? member.discovery.token : 'of --discovery';
  const fields = { name: member.name, 'discovery-token': token, error: error.message };
  if (error.message === reasons.duplicateId) {
    logger.warn('the discovery service already lists this member', fields);
    logger.warn('if this member has run before, start it with its original data directory');
    logger.warn(
      'if the cluster never formed, start this member again once the others have registered, or start all with a new discovery token',
    );
  } else if (error.message === reasons.duplicateName) {
    logger.warn('the discovery service lists another member with this name', fields);
    logger.warn('a discovery token forms one cluster only; create a new token');
  } else {
    logger.warn('failed to bootstrap by discovery', fields);
  }
}

// ----------------------------------------------------------------------------------------------------------- v3 TLS

function isSecure({ certFile, keyFile, caFile, insecureTransport }: V3DiscoverySettings): boolean {
  return !insecureTransport || certFile !== '' || keyFile !== '' || caFile !== '';
}
