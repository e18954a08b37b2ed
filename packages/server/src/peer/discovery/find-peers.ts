// Finds a cluster's peer URLs without joining it, which is how a v2 proxy starts.
import { FatalError } from '@quorate/base';
import type { DiscoverySettings } from '../../config/discovery-settings.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import { type DiscoveryParts, openRegistry } from './discover.ts';
import { type DnsResolver, dnsResolver } from './dns-srv.ts';
import { DiscoveryFailure, reasons } from './failures.ts';
import { observeRegistry } from './join-registry.ts';

interface ClusterSource {
  readonly discovery: DiscoverySettings;
  readonly initialCluster: string;
}

/** Whether a member failed to start because its discovery token has enough members. */
export function isClusterFull(error: unknown): boolean {
  return (
    error instanceof FatalError &&
    error.cause instanceof DiscoveryFailure &&
    error.cause.message === reasons.fullCluster
  );
}

/** With a discovery token, waits until all members have registered. @throws FatalError (rejects) */
export async function findPeerUrls(
  { discovery, initialCluster }: ClusterSource,
  parts: DiscoveryParts & { readonly resolver?: DnsResolver },
): Promise<string[]> {
  const urlsOf = (cluster: string): string[] => [...parseInitialCluster(cluster).values()].flat();
  try {
    if (discovery.kind === 'none') return urlsOf(initialCluster);
    if (discovery.kind === 'srv')
      return await srvPeerUrls(discovery.domain, discovery.serviceName, parts.resolver);
    const registry = openRegistry(discovery, parts);
    return urlsOf(await observeRegistry(registry, parts).finally(() => registry.close()));
  } catch (cause) {
    throw new FatalError(`cannot find the cluster to proxy: ${(cause as Error).message}`, { cause });
  }
}

async function srvPeerUrls(domain: string, serviceName: string, resolver = dnsResolver()): Promise<string[]> {
  const suffix = serviceName === '' ? '' : `-${serviceName}`;
  const urls: string[] = [];
  const errors: string[] = [];
  for (const [scheme, service] of Object.entries({ https: 'etcd-server-ssl', http: 'etcd-server' })) {
    try {
      const records = await resolver.srv(`_${service}${suffix}._tcp.${domain}`);
      urls.push(...records.map(({ name, port }) => `${scheme}://${name.replace(/\.$/, '')}:${port}`));
    } catch (error) {
      errors.push((error as Error).message);
    }
  }
  if (urls.length === 0) throw new DiscoveryFailure(`no SRV records in ${domain} (${errors.join('; ')})`);
  return urls;
}
