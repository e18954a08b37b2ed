// The part of a server's configuration that its member needs.
import { memberFields } from '../../config/flag-fields.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { MemberOptions } from '../../member/options.ts';

/** The member's options, without its dependencies and callbacks. */
export function memberOptions(
  config: ServerConfig,
): Omit<MemberOptions, 'clock' | 'random' | 'disk' | 'logger' | 'onFatal'> {
  return {
    ...memberFields(config),
    dataDir: config.dataDir,
    ...(config.walDir === '' ? {} : { walDir: config.walDir }),
    name: config.name,
    peerURLs: config.initialAdvertisePeerUrls,
    clientURLs: config.advertiseClientUrls,
    initialCluster: config.initialCluster,
    initialClusterToken: config.initialClusterToken,
    initialClusterState: config.initialClusterState,
    origin: config.origin,
    compactsForSpace: config.compactsForSpace === true,
    leaseCheckpoints: config.leaseCheckpoints !== false,
    // Always, as in Go etcd: HashKV at a compacted revision responds with this hash.
    hashCompactions: true,
    reservesSpace: true,
    boundsSyncs: true,
    quarantineWhenCorrupt: config.refillCorruptMember,
    authSettings: config.auth ?? {},
    ...(config.clusterVersionLimit === '' ? {} : { clusterVersionLimit: config.clusterVersionLimit }),
  };
}
