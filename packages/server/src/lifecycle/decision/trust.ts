// Which addresses lead to the cluster that this member's settings name. A cluster that was made from a copy of another one's data
// has that cluster's IDs, and lists its addresses until they are updated. The copy may dial the original cluster, and an operator
// may list the copy's address in the original by mistake.
import { hex64 } from '@quorate/base';
import { lists, overrules, sharesUrl } from '../../datadir/evidence/authority.ts';
import { shellWord } from '../../state/membership/replacement.ts';
import { setUrlBack } from '../../state/membership/wrong-history.ts';
import type { Peer, RunningPeer } from './observation.ts';

export class Trust {
  /** The configured addresses, and those of candidates and callers whose member lists contain a confirmed address. */
  readonly #confirmed: Set<string>;
  /** The addresses that a confirmed member lists. */
  readonly #candidates: Set<string>;

  constructor(confirmed: readonly string[], candidates: readonly string[]) {
    this.#confirmed = new Set(confirmed);
    this.#candidates = new Set(candidates);
  }

  isConfirmed(urls: readonly string[]): boolean {
    return urls.some((url) => this.#confirmed.has(url));
  }

  isCandidate(urls: readonly string[]): boolean {
    return !this.isConfirmed(urls) && urls.some((url) => this.#candidates.has(url));
  }

  /**
   * Learns from a survey.
   * @param callers the peer URLs of each member that has dialled this one, separated by commas
   * @returns its peers, of which those that are now confirmed are no longer hearsay
   */
  review(peers: readonly Peer[], callers: readonly string[] = []): Peer[] {
    return peers.map((peer) => {
      const { role, urls, standing } = peer;
      const isMember = standing.kind === 'member';
      const isNamed = this.isCandidate(urls) || callers.includes(String(urls));
      const isInPlace = isMember && (lists(standing, urls) || respondsWhereListed(standing, peers));
      const isMutual = isNamed && isInPlace && lists(standing, [...this.#confirmed]);
      if (role === 'hearsay' && !isMutual && !this.isConfirmed(urls)) return peer;
      for (const url of urls) this.#confirmed.add(url);
      if (isMember && lists(standing, urls))
        for (const url of standing.members.flatMap(({ peerURLs }) => peerURLs)) this.#candidates.add(url);
      return role === 'hearsay' ? { ...peer, role: 'learned' } : peer;
    });
  }
}

function respondsWhereListed(
  { processToken, memberId, members }: RunningPeer['standing'],
  peers: readonly Peer[],
): boolean {
  const listed = members.find(({ id }) => id === memberId);
  if (processToken === undefined || listed === undefined) return false;
  return peers.some(
    ({ urls, standing }) =>
      sharesUrl(urls, listed.peerURLs) &&
      standing.kind === 'member' &&
      standing.processToken === processToken,
  );
}

/**
 * A member that responds at an address that its cluster does not list may have two addresses, or may run on a copy. A member that
 * joined through a copy would connect to the source. Go etcd has no token that tells these apart.
 * @returns why the cluster cannot be joined through this peer, if it cannot
 */
export function misplacement({ urls, standing }: RunningPeer, peers: readonly Peer[]): string | undefined {
  const { processToken, memberId, members } = standing;
  const listed = members.find(({ id }) => id === memberId);
  if (processToken === undefined || listed === undefined) return undefined;
  const isThere = respondsWhereListed(standing, peers);
  if (isThere) return undefined;
  const id = hex64(listed.id);
  const isCopyListed = peers.some(
    (peer) =>
      sharesUrl(peer.urls, listed.peerURLs) &&
      peer.standing.kind === 'member' &&
      overrules(peer.standing, standing),
  );
  if (isCopyListed)
    return `the member at ${urls} is listed at ${listed.peerURLs}, where a copy of it runs; ${setUrlBack(listed.id)}`;
  return (
    `the member at ${urls} is listed at ${listed.peerURLs}, which does not lead to it, so it may run on a copy of another cluster's data. ` +
    (members.some((one) => one !== listed && !one.isLearner)
      ? 'If it does, restart it with --force-new-cluster. If it has moved'
      : 'To join it') +
    // Its listed client URL may still be the source's, and the member ID is valid there too.
    `, run "etcdctl --endpoints=CLIENT_URL member update ${id} --peer-urls=${shellWord(String(urls))}", where CLIENT_URL is that of the ` +
    `member at ${urls}, and not of the cluster that was copied`
  );
}
