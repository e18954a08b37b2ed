// The file `self-heal-peers`, which exists from the first step of an automatic join until the promotion. It has a line of peer URLs
// for this process and for each member. The file is needed because nobody dials this member once its former identity is removed,
// so after a crash its --initial-cluster alone might let it found a cluster. The lines before this process's own line are
// unconfirmed addresses (`candidates` in trust.ts). Every function throws DiskError.

import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { JoinFile } from '../../datadir/join-file.ts';
import type { RouteParts } from '../parts.ts';

type Parts = Pick<RouteParts, 'disk' | 'paths' | 'peerURLs'>;

const fileOf = ({ disk, paths }: Parts) => new JoinFile(disk, paths, 'self-heal-peers');

type UrlLists = readonly (readonly string[])[];

export function rememberPeers(parts: Parts, peers: UrlLists, candidates: UrlLists = []): void {
  const text = [...candidates, parts.peerURLs, ...peers].map((urls) => `${urls}\n`).join('');
  if (text !== fileOf(parts).read()) fileOf(parts).write(text);
}

/** None if the file does not name this process, because it may then have been copied from another cluster. */
export function knownPeers(parts: Parts): { readonly confirmed: UrlLists; readonly candidates: UrlLists } {
  const peers = fileOf(parts)
    .lines()
    .map((line) => line.split(','));
  const own = peers.findIndex((urls) => sharesUrl(urls, parts.peerURLs));
  return own < 0
    ? { confirmed: [], candidates: [] }
    : { confirmed: peers.slice(own), candidates: peers.slice(0, own) };
}

/** Whether a learner at this member's peer URL is its own addition, and not an operator's. */
export function isJoining(parts: Parts): boolean {
  return fileOf(parts).exists();
}

export function forgetPeers(parts: Parts): Promise<void> {
  return fileOf(parts).removeInBackground();
}
