// Reads --initial-cluster or the SRV records.
import { FatalError } from '@quorate/base';
import type { ServerConfig } from '../../config/index.ts';
import { silentLogger } from '../../logging/logger.ts';
import { type DnsResolver, dnsResolver, srvMembers } from '../../peer/discovery/dns-srv.ts';
import { parseInitialCluster, parseMemberUrls, verifyInitialCluster } from '../../state/membership/urls.ts';
import { attemptFounding, type FoundingFlags } from '../bootstrap/founding.ts';
import type { Seeds } from '../parts.ts';

type SeedConfig = FoundingFlags &
  Pick<ServerConfig, 'discovery'> &
  Partial<Pick<ServerConfig, 'selfHeal'>> & { readonly wasAdded?: boolean };

/**
 * @param config `wasAdded`: the cluster already has this member's peer URLs, so the advertised ones are not compared with the flag's
 * @throws Error (rejects) while this member's name does not resolve; FatalError if the flags contradict each other
 */
export async function readSeeds(config: SeedConfig, resolver?: DnsResolver): Promise<Seeds> {
  const { name, discovery } = config;
  const advertised = parseMemberUrls(config.initialAdvertisePeerUrls);
  const { initialCluster, unresolved, unknownHosts, failure } =
    discovery.kind === 'srv'
      ? await srvMembers({
          ...discovery,
          name,
          peerURLs: advertised,
          resolver: resolver ?? dnsResolver(),
          logger: silentLogger,
        })
      : { initialCluster: config.initialCluster, unresolved: [], unknownHosts: [], failure: undefined };
  const initial = parseInitialCluster(initialCluster);
  const listed = initial.get(name);
  const others = [...initial].flatMap(([other, urls]) => (other === name ? [] : [urls]));
  if (listed === undefined) {
    // Only --self-heal can add a member that the flag does not list.
    if (config.selfHeal === undefined) {
      if (failure === undefined) verifyInitialCluster(initial, name, advertised);
      const message = `error setting up initial cluster: ${failure}`;
      throw unknownHosts.length > 0 ? new Error(message) : new FatalError(message);
    }
    const source = discovery.kind === 'srv' ? 'the SRV records' : '--initial-cluster';
    return {
      ownUrls: advertised,
      others,
      plan: [`this member is not in ${source}`, ...unresolved].join('; '),
    };
  }
  if (config.wasAdded === true) {
    verifyInitialCluster(initial, name, listed);
    return { ownUrls: listed, others, plan: 'this member was added to a cluster' };
  }
  const founding = await attemptFounding({ ...config, initialCluster });
  if (founding.unresolved.length > 0) throw new Error(`cannot resolve ${founding.unresolved.join(', ')}`);
  const cluster = founding.result();
  // Found nothing until all SRV records resolve, because a partial list would found a second cluster.
  const plan = unresolved.length > 0 ? `the SRV records are incomplete: ${unresolved.join('; ')}` : cluster;
  return { ownUrls: listed, others, plan };
}
