// Keeps members that were meant to be one cluster from starting as several. That happens if each host restores a snapshot without
// the cluster's --initial-cluster. One restored member that the others join later has the same files and flags, so it may start.

import { FatalError } from '@quorate/base';
import type { ServerConfig } from '../../config/index.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { readHistory } from '../../datadir/record.ts';
import { listedIn } from '../instance/membership-warning.ts';
import { type FirstStartParts, recordRefusal } from './first-start.ts';
import { urlsOf } from './running-quorum.ts';

const RESTORE_AGAIN =
  'To make one cluster, move the data directory aside on each host, and restore again with the --name, --initial-cluster and --initial-advertise-peer-urls that its member starts with';

/**
 * Does nothing unless the member was restored, has never served, and lacks members that its flags name.
 * @param announce makes the peer port report this start, and returns the token that it reports
 * @throws FatalError, DiskError (rejects)
 */
export async function checkSeparateRestores(
  parts: FirstStartParts,
  { initialCluster, selfHeal, forceNewCluster }: ServerConfig,
  members: readonly ClusterMember[],
  announce: () => string,
): Promise<void> {
  const { disk, paths, peerURLs } = parts;
  const listed = [...listedIn(initialCluster).values()];
  if (forceNewCluster || listed.length <= members.length) return;
  const history = readHistory(disk, paths.memberDir)?.history;
  if (history?.kind !== 'restored' || history.id !== undefined) return;
  const stored = urlsOf(members);
  // --self-heal corrects the stored URL itself.
  if (selfHeal === undefined && members.length === 1 && !sharesUrl(stored, peerURLs))
    throw new FatalError(
      `${paths.dataDir} was restored as a cluster of one member at ${stored}, but the flags describe ${listed.length} members, and this one at ${peerURLs}. ` +
        `${RESTORE_AGAIN}. To run it alone, list only this member in --initial-cluster`,
    );
  // The announcement comes first, so that at least one of two members that start together sees the other.
  const token = announce();
  const unlisted = listed.filter((urls) => !sharesUrl(urls, [...stored, ...peerURLs]));
  const standings = await Promise.all(unlisted.map((urls) => parts.ask(urls)));
  const rivals = unlisted.filter((_, at) => {
    const standing = standings[at]!;
    if (standing.kind === 'waiting') return standing.isRestored === true && standing.token !== token;
    return (
      standing.kind === 'member' &&
      standing.history?.kind === 'restored' &&
      !sharesUrl(urlsOf(standing.members), peerURLs)
    );
  });
  if (rivals.length > 0)
    throw recordRefusal(
      parts,
      'restored',
      `--initial-cluster names members that were restored as another cluster (${rivals.join(', ')}). ${RESTORE_AGAIN}`,
    );
}
