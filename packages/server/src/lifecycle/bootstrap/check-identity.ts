// Catches a data directory that was copied from another member. Two processes with one ID could each vote in the same term.
import { coverageMark, hex64 } from '@quorate/base';
import type { ServerConfig } from '../../config/index.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { RelocatedData, UnusableData } from '../../contracts/healing.ts';
import { sameAddresses } from './resolve.ts';

/**
 * etcd ignores --name and the --initial-* flags after the first start, so they may be outdated. Without --self-heal, the flags
 * therefore prove a copy only if they match another member's name and peer URL. Any other sign of a copy makes the member ask its peers.
 * @throws UnusableData (rejects)
 */
export async function checkIdentity(
  { name, initialAdvertisePeerUrls: peerURLs, origin, dataDir, initialCluster, selfHeal }: ServerConfig,
  memberId: bigint,
  members: readonly ClusterMember[],
): Promise<void> {
  const own = members.find(({ id }) => id === memberId);
  if (own === undefined && members.length > 0)
    coverageMark('a member restarts before it has applied its own addition');
  const isAtOwnUrl = (member: ClusterMember): boolean =>
    member.peerURLs.some((url) => peerURLs.includes(url));
  if (own === undefined || isAtOwnUrl(own)) return;
  const isRenamed = own.name !== '' && own.name !== name;
  const namesOther = members.some((member) => member.name === name && isAtOwnUrl(member));
  const hasCompany = members.length > 1 || own.peerURLs.some((url) => initialCluster.includes(`=${url}`));
  const isCopy = selfHeal ? namesOther || (isRenamed && hasCompany) : namesOther && isRenamed;
  const directory = origin?.directory;
  // A clone of a whole volume passes for the original. --self-heal has its own evidence for a move; see ../join/follow-move.ts.
  const isSuspect =
    directory === 'copy' || (directory === 'original' && isRenamed) || (directory === 'unknown' && !selfHeal);
  const isRelocated = isSuspect && members.length > 1;
  if (!(isCopy || isRelocated) || (await sameAddresses(own.peerURLs, peerURLs))) return;
  if (!isCopy) {
    const reason = `${dataDir} ${directory === 'copy' ? 'is' : 'may be'} a copy of the data of member ${hex64(memberId)} at ${own.peerURLs}, but this process is at ${peerURLs}`;
    throw new RelocatedData(own, reason, members);
  }
  throw new UnusableData(
    'copied',
    `${dataDir} belongs to member ${hex64(memberId)} (${own.name} at ${own.peerURLs}), but this process is ${name} at ${peerURLs}. ` +
      'If the directory is a copy, move it aside and replace this member; otherwise correct --name and --initial-advertise-peer-urls',
  );
}
