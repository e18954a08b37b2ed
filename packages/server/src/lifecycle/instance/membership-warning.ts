// A member with data ignores its --initial-* flags. This warns where they contradict the stored membership, as after a restore
// that was given other flags.
import { emptyBytes } from '@quorate/base';
import type { Backend } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import { storedMembers } from '../../state/membership/cluster.ts';
import { type InitialCluster, parseInitialCluster } from '../../state/membership/urls.ts';
import { sameAddresses } from '../bootstrap/resolve.ts';

/** Reads the store before it returns, and resolves names afterwards. Never rejects. */
export async function warnAboutMembership(
  config: Pick<ServerConfig, 'initialAdvertisePeerUrls' | 'initialCluster' | 'selfHeal' | 'isPeerPortPicked'>,
  { memberId, backend }: { readonly memberId: bigint; readonly backend: Backend },
  logger: Logger,
): Promise<void> {
  const members = storedMembers(backend);
  // After a removal, an outdated --initial-cluster is normal.
  const hasChanged = backend.range('members_removed', emptyBytes, undefined, 1).length > 0;
  const own = members.find(({ id }) => id === memberId);
  if (own === undefined) return;
  // The port differs at each start, and there is no peer that would dial the stored one.
  if (config.isPeerPortPicked === true && members.length === 1) return;
  // --self-heal updates the URL itself.
  if (
    config.selfHeal === undefined &&
    !(await sameAddresses(own.peerURLs, config.initialAdvertisePeerUrls))
  ) {
    logger.warn(
      'the stored peer URLs of this member differ from --initial-advertise-peer-urls, and peers dial the stored ones; run "etcdctl member update" once the cluster has a quorum, or restore again with the same flags',
      { 'stored-peer-urls': own.peerURLs, 'initial-advertise-peer-urls': config.initialAdvertisePeerUrls },
    );
  }
  const missing: string[] = [];
  for (const [name, urls] of listedIn(config.initialCluster)) {
    const matches = await Promise.all(members.map(({ peerURLs }) => sameAddresses(peerURLs, urls)));
    if (!matches.includes(true)) missing.push(name);
  }
  if (missing.length === 0) return;
  const fields = {
    missing,
    'stored-members': members.map(({ name, peerURLs }) => `${name}=${peerURLs.join()}`),
  };
  if (hasChanged) logger.info('--initial-cluster is outdated and ignored', fields);
  else {
    logger.warn(
      '--initial-cluster names members that the stored cluster lacks, and is ignored; after a restore, restore again with the same --initial-cluster',
      fields,
    );
  }
}

export const listedUrls = (text: string): string[] => [...listedIn(text).values()].flat();

/** A restart does not validate the flag. */
export function listedIn(text: string): InitialCluster {
  try {
    return parseInitialCluster(text);
  } catch {
    return new Map();
  }
}
