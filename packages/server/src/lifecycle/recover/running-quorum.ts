// The members of an old history stop in favor of a recovered or restored one, even if they have a quorum, and the writes that only
// they acknowledged would vanish. So the new history must not begin while that quorum runs. See ../../member/history/DESIGN.md.

import { type Ability, countVoters } from '@quorate/admin/voters';
import { FatalError } from '@quorate/base';
import { clientTls } from '@quorate/tls';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Standing } from '../../contracts/healing.ts';
import { silentLogger } from '../../contracts/logger.ts';
import type { ClusterInquirer, RemoteCluster } from '../../contracts/remote-cluster.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { createInquirer } from '../../peer/requests/cluster-inquirer.ts';
import { askStanding } from '../../peer/requests/healing.ts';
import { abilityAfterStall } from '../working-voters.ts';

/** A frozen or unreachable member delays the check by this much. */
const ASK_TIMEOUT_MS = 3000;

export type Inquirer = Pick<ClusterInquirer, 'members'>;

interface Voter {
  readonly isLearner: boolean;
  /** The URL at which it has responded, if it has. */
  readonly urls: readonly string[];
  readonly ability: Ability;
  readonly isAlone?: boolean;
}

export const urlsOf = (members: readonly ClusterMember[]): string[] =>
  members.flatMap(({ peerURLs }) => peerURLs);

/**
 * Looks for a cluster that lists one of `ownURLs`, and whose voters run as a majority without them. It asks for member lists,
 * which Go etcd also serves. A member of a pair that holds the witness's record is such a majority.
 * @returns the peer URLs of that majority, for a message; empty if there is none
 */
export async function runningQuorum(
  inquirer: Inquirer,
  ownURLs: readonly string[],
  candidates: readonly string[],
  standingAt: (url: string) => Promise<Standing>,
): Promise<string[]> {
  const isOwn = (url: string): boolean => ownURLs.includes(url);
  const responses = new Map<string, Promise<RemoteCluster | undefined>>();
  const ask = async (url: string, attempt = 1): Promise<RemoteCluster | undefined> => {
    if (isOwn(url)) return undefined;
    const key = `${attempt} ${url}`;
    if (!responses.has(key)) responses.set(key, inquirer.members([url], ASK_TIMEOUT_MS));
    const cluster = await responses.get(key);
    return urlsOf(cluster?.members ?? []).some(isOwn) ? cluster : undefined;
  };
  // The candidates may be outdated, so each response names the voters to count.
  const majorities = candidates.map(async (candidate) => {
    const cluster = await ask(candidate);
    const judged = (cluster?.members ?? []).map(async ({ isLearner, peerURLs }): Promise<Voter> => {
      if (isLearner) return { isLearner, urls: [], ability: 'failed' };
      // Ask twice: part of that cluster is running, so one lost request must not be taken for a lost member.
      const clusters = await Promise.all(peerURLs.map(async (url) => (await ask(url)) ?? ask(url, 2)));
      const url = peerURLs.find((_url, at) => clusters[at]?.clusterId === cluster?.clusterId);
      if (url === undefined) return { isLearner, urls: [], ability: 'failed' };
      const standing = await standingAt(url);
      return {
        isLearner,
        urls: [url],
        ability: standing.kind === 'member' ? abilityAfterStall(standing) : 'working',
        isAlone: standing.kind === 'member' && standing.isAlone === true,
      };
    });
    const { canCommit, replicating } = countVoters(
      await Promise.all(judged),
      ({ ability }) => ability,
      ({ isAlone }) => isAlone === true,
    );
    const running = canCommit ? replicating : [];
    return running.flatMap(({ urls, isAlone }) =>
      isAlone ? `${urls}, which serves alone with the witness` : urls,
    );
  });
  return (await Promise.all(majorities)).find((running) => running.length > 0) ?? [];
}

/** What a recovery has learned of the other members, by their peer URLs. */
export interface FormerPeers {
  /** Those that may be running but could not be asked, each with the reason. */
  readonly unchecked: readonly string[];
  /** Those that run without their files. Stopping one destroys its copy of the data. */
  readonly withoutFiles: readonly string[];
}

export const NO_FORMER_PEERS: FormerPeers = { unchecked: [], withoutFiles: [] };

/**
 * For `etcdutl recover`. It has no certificates, so it does not verify the peers' either: a response can only stop the recovery.
 * @param advice what to do with this member if there is a quorum
 * @throws FatalError (rejects)
 */
export async function expectNoQuorum(
  memberId: bigint,
  members: readonly ClusterMember[],
  advice: string,
): Promise<FormerPeers> {
  const own = urlsOf(members.filter(({ id }) => id === memberId));
  const others = members.filter(({ id }) => id !== memberId);
  const client = new PeerHttpClient(clientTls({ insecureSkipVerify: true }));
  const [running, standings] = await Promise.all([
    runningQuorum(createInquirer(client, silentLogger), own, urlsOf(others), (url) =>
      askStanding(client, [url]),
    ),
    Promise.all(others.map(({ peerURLs }) => askStanding(client, peerURLs))),
  ]);
  client.close();
  if (running.length === 0) {
    const unchecked = standings.flatMap((standing, at) =>
      standing.kind === 'silent' && standing.sign !== 'refused'
        ? [
            `${others[at]?.peerURLs} (${/:SSL routines:[^:]*:([^:]+)/.exec(standing.reason)?.[1] ?? standing.reason.trim()})`,
          ]
        : [],
    );
    const withoutFiles = standings.flatMap((standing, at) =>
      standing.kind === 'member' && standing.sickCauses?.includes('files-lost')
        ? String(others[at]?.peerURLs)
        : [],
    );
    return { unchecked, withoutFiles };
  }
  throw new FatalError(
    `the quorum is not lost: a majority of the members is running (${running.join(', ')}), and their newer writes would be lost; nothing was changed. ${advice}. To replace their data with this member's, stop them first. To make a separate copy, use "etcdutl export" and "etcdutl snapshot restore"`,
  );
}
