// Joins a running cluster, or checks before founding one that it is not already running.

import { voteAmong } from '@quorate/admin/voters';
import { coverageMark, FatalError, hex64, MIN_CLUSTER_VERSION } from '@quorate/base';
import type { FoundedCluster } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { ClusterInquirer, RemoteCluster } from '../../contracts/remote-cluster.ts';
import { hasStarted } from '../../datadir/evidence/authority.ts';
import type { MemberHost } from '../../member/host.ts';
import { retryWhileUnresolved } from '../../peer/discovery/unresolved.ts';
import { type InitialCluster, parseInitialCluster } from '../../state/membership/urls.ts';
import {
  clusterVersionText,
  compareVersions,
  parseVersion,
  SERVER_VERSION,
  type Version,
} from '../../state/membership/version.ts';
import { lostData } from '../../state/membership/wrong-history.ts';
import { sameAddresses, unresolvedNames } from './resolve.ts';

/** Timeouts for querying a cluster that must exist, and one that may not. */
const JOIN_TIMEOUT_MS = 10_000;
const BOOTSTRAPPED_TIMEOUT_MS = 1000;
const JOINED_TIMEOUT_MS = 1000;

/** This member's identity in a running cluster. */
export interface JoinedCluster {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** All its members, this one included. */
  readonly members: readonly ClusterMember[];
}

/** A member that looks for its identity. Discovery may have replaced its initial cluster. */
export type Seeker = Pick<MemberHost, 'clock' | 'logger' | 'inquirer'> &
  Pick<ServerConfig, 'name' | 'initialCluster' | 'clusterVersionLimit'>;

function remoteUrls(initial: InitialCluster, localName: string): string[] {
  return [...initial].flatMap(([name, urls]) => (name === localName ? [] : urls)).sort();
}

/** Finds out which member of a running cluster this one is. @throws FatalError (rejects) with etcd's reasons */
export async function joinCluster(seeker: Seeker, initial: InitialCluster): Promise<JoinedCluster> {
  const { name, inquirer } = seeker;
  const requests = [...initial].flatMap(([other, urls]) =>
    other === name ? [] : [queryMember(seeker, inquirer, initial, other, urls)],
  );
  const joined = await firstTrustedListing(requests);
  if (joined.local.clientURLs.length > 0) {
    seeker.logger.warn('this member has been started before; rejoining without its previous data', {
      'local-member-id': hex64(joined.local.id),
    });
  }
  const { members, clusterId } = joined.cluster;
  await checkVersions(inquirer, members, joined.local.id, seeker.clusterVersionLimit);
  return { memberId: joined.local.id, clusterId, members };
}

/** One peer's member list, which includes this member. */
interface MemberListing {
  readonly cluster: RemoteCluster;
  readonly local: ClusterMember;
  /** Whether the responding peer is a voter. */
  readonly isVoter: boolean;
}

/** @throws FatalError (rejects): no response, or one that does not list this member */
async function queryMember(
  seeker: Seeker,
  inquirer: ClusterInquirer,
  initial: InitialCluster,
  other: string,
  urls: readonly string[],
): Promise<MemberListing> {
  const cluster = await inquirer.members(urls, JOIN_TIMEOUT_MS);
  if (cluster === undefined) throw new NoResponse();
  const members = await matchOnceResolved(seeker, initial, cluster.members);
  const local = members.get(seeker.name);
  if (local === undefined) throw refusal(cluster.members, `no member has the peer URLs of "${seeker.name}"`);
  return { cluster, local, isVoter: members.get(other)?.isLearner === false };
}

class NoResponse extends FatalError {
  constructor() {
    super(
      'cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs',
    );
  }
}

/**
 * The first response that lists this member as never started. A lagging peer may still list a removed member with the same peer
 * URLs. That member's log and votes are lost, so its ID must not vote again. If this member appears to have been started
 * before, a majority of the other voters must therefore agree.
 * @throws FatalError (rejects) once all requests have ended without such a response
 */
function firstTrustedListing(requests: readonly Promise<MemberListing>[]): Promise<MemberListing> {
  return new Promise((resolve, reject) => {
    const confirmations = new Map<bigint, number>();
    let left = requests.length;
    let failure: unknown = new NoResponse();
    const end = (error: unknown): void => {
      // Prefer to report an error in a peer's response over another peer's failure to respond.
      if (!(error instanceof NoResponse)) failure = error;
      if (--left === 0) reject(failure);
    };
    if (left === 0) reject(failure);
    for (const request of requests) {
      request.then((response) => {
        const { cluster, local, isVoter } = response;
        if (local.clientURLs.length === 0) return resolve(response);
        coverageMark('a peer lists a joining member as started before');
        const others = cluster.members.filter(({ id, isLearner }) => id !== local.id && !isLearner).length;
        const vote = voteAmong(others);
        const confirmed = (confirmations.get(local.id) ?? 0) + (isVoter ? 1 : 0);
        confirmations.set(local.id, confirmed);
        if (vote.isWonBy(confirmed)) return resolve(response);
        end(
          new FatalError(
            `member ${hex64(local.id)} has been started before, and only ${confirmed} of the ${vote.needed} required peers confirmed its membership; if its data is lost, remove it and add it again`,
          ),
        );
      }, end);
    }
  });
}

/**
 * The members of a cluster that this one has joined before, as a peer lists them. Empty if no peer responds in time; they will
 * connect to this member themselves.
 * @param clusterId the cluster that it has joined
 * @throws FatalError (rejects): --initial-cluster names members of another cluster
 */
export async function joinedMembers(seeker: Seeker, clusterId: bigint): Promise<readonly ClusterMember[]> {
  const urls = remoteUrls(parseInitialCluster(seeker.initialCluster), seeker.name);
  const cluster = await seeker.inquirer.members(urls, JOINED_TIMEOUT_MS);
  if (cluster === undefined) return [];
  if (cluster.clusterId === clusterId) return cluster.members;
  throw new FatalError(
    `the WAL belongs to cluster ${hex64(clusterId)}, but the initial cluster is ${hex64(cluster.clusterId)}: check --initial-cluster and --data-dir`,
  );
}

function refusal(members: readonly ClusterMember[], reason: string): FatalError {
  const described = members.map(({ id, peerURLs }) => `${hex64(id)}=${peerURLs.join('|')}`).join(',');
  return new FatalError(`error validating peerURLs {${described}}: ${reason}`);
}

async function matchOnceResolved(
  seeker: Seeker,
  initial: InitialCluster,
  members: readonly ClusterMember[],
): Promise<Map<string, ClusterMember>> {
  if (members.length !== initial.size) throw refusal(members, 'member count is unequal');
  const [listed, actual] = [[...initial.values()].flat(), members.flatMap(({ peerURLs }) => peerURLs)];
  const differing = [...listed, ...actual].filter((url) => listed.includes(url) !== actual.includes(url));
  await retryWhileUnresolved(seeker, async () => ({
    result: undefined,
    unresolved: await unresolvedNames(differing),
  }));
  return matchMembers(initial, members);
}

/** Every member of the list must be in the cluster, and vice versa. @returns the members by their names in the list */
async function matchMembers(
  initial: InitialCluster,
  members: readonly ClusterMember[],
): Promise<Map<string, ClusterMember>> {
  const unmatched = new Map(initial);
  const matched = new Map<string, ClusterMember>();
  for (const member of members) {
    let found: string | undefined;
    for (const [name, urls] of unmatched) {
      if (await sameAddresses(member.peerURLs, urls)) {
        found = name;
        break;
      }
    }
    if (found === undefined) {
      throw refusal(
        members,
        `PeerURLs: no match found for existing member (${hex64(member.id)}, [${member.peerURLs.join(' ')}])`,
      );
    }
    unmatched.delete(found);
    matched.set(found, member);
  }
  return matched;
}

/** Checks that this member supports the cluster version. */
async function checkVersions(
  inquirer: ClusterInquirer,
  members: readonly ClusterMember[],
  localId: bigint,
  limit: string,
): Promise<void> {
  const lowest = parseVersion(MIN_CLUSTER_VERSION) as Version;
  const highest = parseVersion(limit) ?? SERVER_VERSION;
  const others = members.filter(({ id }) => id !== localId);
  const responses = await Promise.all(others.map(({ peerURLs }) => inquirer.versions(peerURLs)));
  let known = false;
  for (const response of responses) {
    const version = response === undefined ? undefined : parseVersion(response.cluster);
    if (version === undefined) continue;
    known = true;
    if (compareVersions(version, lowest) < 0 || compareVersions(version, highest) > 0) known = false;
    if (!known) break;
  }
  if (!known) {
    const reported = responses.map((response) => response?.cluster ?? 'no response').join(', ');
    throw new FatalError(
      `incompatible with current running cluster: its members report cluster versions [${reported}], and this member needs ${MIN_CLUSTER_VERSION} to ${clusterVersionText(highest)}`,
    );
  }
}

/**
 * For a founder that has made no survey. A discovery service rejects a second registration, but the member cannot tell that from
 * its own repeated request. @throws FatalError (rejects)
 */
export async function checkNotBootstrapped(
  seeker: Seeker,
  initial: InitialCluster,
  founding: FoundedCluster,
): Promise<void> {
  const urls = remoteUrls(initial, seeker.name);
  if (urls.length === 0) return;
  const cluster = await seeker.inquirer.members(urls, BOOTSTRAPPED_TIMEOUT_MS);
  const member = cluster?.members.find(({ id }) => id === founding.local.id);
  if (member !== undefined && hasStarted(member)) throw new FatalError(lostData(member.id).message);
}
