// The place of an empty member that may not found a cluster: one that an operator has added for it, as with --initial-cluster-state
// existing, or one that --join permits it to add.
import { voteAmong } from '@quorate/admin/voters';
import { coverageMark, hex64, MIN_CLUSTER_VERSION } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { hasStarted, sharesUrl } from '../../datadir/evidence/authority.ts';
import {
  clusterVersionText,
  compareVersions,
  parseVersion,
  SERVER_VERSION,
  type Version,
} from '../../state/membership/version.ts';
import { refuseLostData } from './lost-data.ts';
import {
  AGAIN,
  type Decision,
  describeAll,
  type Enrolment,
  exit,
  isRunning,
  isSelf,
  type Observation,
  ownUrlsOf,
  type Peer,
  type RunningPeer,
  wait,
} from './observation.ts';

export function takeAddedPlace(seen: Observation, others: readonly Peer[]): Decision {
  const running = others.filter(isRunning).filter(({ role }) => role !== 'hearsay');
  const { held } = seen;
  // The place was verified when the WAL was created. The flags may be outdated by now, and so may the list of a peer that has just restarted.
  if (held !== undefined) {
    coverageMark('a joined member restarts with an empty log');
    const via = running.find(({ standing }) => standing.clusterId === held.clusterId);
    if (via !== undefined || running[0] === undefined)
      return { action: 'resume', identity: held, members: via?.standing.members ?? [] };
    return exit(
      `the WAL belongs to cluster ${hex64(held.clusterId)}, but the initial cluster is ${hex64(running[0].standing.clusterId)}: check --initial-cluster and --data-dir`,
    );
  }
  if (running[0] === undefined) return withoutPeers(seen, others);
  // A URL that is spelled differently counts if it leads to this process.
  const here = seen.peers.flatMap((peer) => (isSelf(seen, peer) ? peer.urls : []));
  const found = running.flatMap((via) =>
    via.standing.members.filter(({ peerURLs }) => sharesUrl(peerURLs, here)).map((place) => ({ via, place })),
  );
  if (found.some(({ place }) => hasStarted(place)))
    coverageMark('a peer lists a joining member as started before');
  // A lagging peer may still list a removed member at the same URL.
  const removed = running.flatMap(({ standing }) => standing.removed ?? []);
  const listings = found.filter(({ place }) => !removed.includes(place.id));
  const started = listings.filter(({ place }) => hasStarted(place));
  const unused = listings.find(({ place }) => !started.some((one) => one.place.id === place.id));
  const listing = unused ?? started[0];
  if (listing === undefined) return unlisted(seen, running[0]);
  const refusal = unused === undefined ? unconfirmed(seen, listing.via, listing.place, running) : undefined;
  return refusal ?? incompatible(seen, running) ?? { action: 'take place', ...listing };
}

/** @param enrolment what the client port of --join has said, which outranks the peers because it is linearizable */
export function addOwnPlace(seen: Observation, enrolment: Enrolment, others: readonly Peer[]): Decision {
  const { roster, unfinished, files, dataDir } = enrolment;
  if ('problem' in roster) {
    // After a crash just past the promotion, the cluster may need this member's vote to respond.
    if (unfinished !== undefined && files === 'log')
      return { action: 'resume', identity: unfinished, members: [] };
    return roster.isPermanent ? exit(roster.problem) : wait(roster.problem);
  }
  const { clusterId, members } = roster;
  if (unfinished !== undefined) {
    if (unfinished.clusterId !== clusterId)
      return exit(
        `${dataDir} holds an unfinished join of cluster ${hex64(unfinished.clusterId)}, not ${hex64(clusterId)}`,
      );
    const isListed = members.some(({ id }) => id === unfinished.memberId);
    return isListed
      ? { action: 'resume', identity: unfinished, members }
      : { action: 'discard', proof: { step: 'discard an unfinished join', isListed } };
  }
  if (files !== 'none')
    return exit(`${dataDir} holds data without a WAL; check --wal-dir, or use an empty --data-dir`);
  const own = ownUrlsOf(seen);
  const atOwnUrl = members.find(({ peerURLs }) => sharesUrl(peerURLs, own));
  // An attempt may have added this learner just before a crash.
  const isOwnAddition =
    atOwnUrl?.isLearner === true &&
    atOwnUrl.name === '' &&
    atOwnUrl.peerURLs.every((url) => own.includes(url));
  const clash = isOwnAddition ? undefined : (atOwnUrl ?? members.find(({ name }) => name === seen.name));
  if (clash !== undefined)
    return exit(
      `member ${hex64(clash.id)} already has this ${atOwnUrl ? '--initial-advertise-peer-urls' : '--name'}; ` +
        `choose another, or run "etcdctl member remove ${hex64(clash.id)}" if this member replaces it`,
    );
  const via = others.filter(isRunning).filter(({ standing }) => standing.clusterId === clusterId);
  if (via.length === 0) return withoutPeers(seen, others);
  const entry: Decision = isOwnAddition
    ? { action: 'resume', identity: { memberId: atOwnUrl.id, clusterId }, members }
    : { action: 'join', via, replaces: [] };
  return incompatible(seen, via) ?? entry;
}

/** As in etcd, a closed port ends the start at once. A name that does not resolve yet, or a slow link, gets some time. */
function withoutPeers(seen: Observation, others: readonly Peer[]): Decision {
  const loops = seen.peers
    .filter((peer) => peer.role === 'founder' && isSelf(seen, peer))
    .map(
      ({ urls }) =>
        `${urls} leads to this process, so that member needs a peer URL that other hosts can reach`,
    );
  const found = [describeAll(others), ...loops].filter(Boolean).join('; ');
  const reason = `cannot fetch cluster info from peer urls: ${found || '--initial-cluster names no other member'}`;
  const isClosed = others.every(({ standing }) => standing.kind === 'silent' && standing.sign === 'refused');
  return isClosed || seen.hasWaited === true ? exit(reason) : wait(reason);
}

function unlisted(seen: Observation, { standing: { members } }: RunningPeer): Decision {
  // The listed addresses are asked from the second survey on.
  if (!seen.previous.some(isRunning)) return AGAIN;
  const described = members.map(({ id, peerURLs }) => `${hex64(id)}=${peerURLs.join('|')}`).join(',');
  const reason = `error validating peerURLs {${described}}: no member has the peer URLs of "${seen.name}" (${ownUrlsOf(seen)}). Run "etcdctl member add" with them, or correct --initial-cluster`;
  const mayLeadHere = seen.peers.some(
    ({ urls, standing }) =>
      standing.kind === 'silent' &&
      standing.sign === undefined &&
      members.some((one) => !hasStarted(one) && sharesUrl(one.peerURLs, urls)),
  );
  return mayLeadHere && seen.hasWaited !== true ? wait(reason) : exit(reason);
}

/**
 * A member that has run before has lost its log and its votes, and a peer that lags may list it although it was removed. So most of
 * the other voters must be among the configured peers, and list it.
 */
function unconfirmed(
  seen: Observation,
  via: RunningPeer,
  place: ClusterMember,
  running: readonly RunningPeer[],
): Decision | undefined {
  const voters = via.standing.members.filter(({ id, isLearner }) => id !== place.id && !isLearner);
  const confirming = voters.filter((voter) =>
    running.some(
      ({ role, urls, standing }) =>
        role === 'founder' &&
        (standing.memberId === voter.id || sharesUrl(urls, voter.peerURLs)) &&
        standing.members.some(({ id }) => id === place.id),
    ),
  ).length;
  const vote = voteAmong(voters.length);
  if (vote.isWonBy(confirming)) return undefined;
  const problem = `member ${hex64(place.id)} has been started before, and only ${confirming} of the ${vote.needed} required peers confirmed its membership`;
  return refuseLostData(seen, via, place.id, problem);
}

function incompatible(
  { clusterVersionLimit = '' }: Observation,
  running: readonly RunningPeer[],
): Decision | undefined {
  const lowest = parseVersion(MIN_CLUSTER_VERSION) as Version;
  const highest = parseVersion(clusterVersionLimit) ?? SERVER_VERSION;
  const reported = running.map(({ standing }) => standing.clusterVersion ?? 'no response');
  const versions = reported.flatMap((text) => parseVersion(text) ?? []);
  const isSupported = (version: Version): boolean =>
    compareVersions(version, lowest) >= 0 && compareVersions(version, highest) <= 0;
  if (versions.length > 0 && versions.every(isSupported)) return undefined;
  return exit(
    `incompatible with current running cluster: its members report cluster versions [${reported.join(', ')}], and this member needs ${MIN_CLUSTER_VERSION} to ${clusterVersionText(highest)}`,
  );
}
