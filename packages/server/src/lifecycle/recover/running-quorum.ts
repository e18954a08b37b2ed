// Asks the former peers on behalf of `etcdutl recover` and `etcdutl repair`, before they change anything.
import { assert } from '@quorate/base';
import { clientTls } from '@quorate/tls';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { askStanding } from '../../peer/requests/healing.ts';
import { askAll } from '../check-start.ts';
import { decide } from '../decision/decide.ts';
import type { Responses } from '../decision/stored-data.ts';

/** What a recovery has learned of the other members, by their peer URLs. */
export interface FormerPeers {
  /** Those that may be running but could not be asked, each with the reason. */
  readonly unchecked: readonly string[];
  /** Those that run without their files. Stopping one destroys its copy of the data. */
  readonly withoutFiles: readonly string[];
}

export const NO_FORMER_PEERS: FormerPeers = { unchecked: [], withoutFiles: [] };

/**
 * The command has no certificates, so it does not verify the peers' either: a response can only stop the recovery.
 * @param advice what to do with this member if there is a quorum
 * @throws FatalError (rejects)
 */
export async function expectNoQuorum(
  memberId: bigint,
  members: readonly ClusterMember[],
  advice: string,
): Promise<FormerPeers> {
  const client = new PeerHttpClient(clientTls({ insecureSkipVerify: true }));
  let responses: Responses = new Map();
  try {
    for (;;) {
      const verdict = decide({ stage: 'stopped', memberId, members, responses, advice });
      if (verdict.action === 'refuse') throw verdict.error;
      if (verdict.action === 'start') return describePeers(members, responses);
      assert(verdict.action === 'ask', 'a stopped member has no port and no flags');
      responses = await askAll(
        (urls, timeoutMs) => askStanding(client, urls, timeoutMs),
        verdict.urls,
        responses,
      );
    }
  } finally {
    client.close();
  }
}

function describePeers(members: readonly ClusterMember[], responses: Responses): FormerPeers {
  const found = { unchecked: [] as string[], withoutFiles: [] as string[] };
  for (const { peerURLs } of members) {
    const standings = peerURLs.flatMap((url) => responses.get(url)?.standing ?? []);
    if (standings.some((one) => one.kind === 'member' && one.sickCauses?.includes('files-lost')))
      found.withoutFiles.push(String(peerURLs));
    if (!standings.every((one) => one.kind === 'silent')) continue;
    const reason = standings.find(({ sign }) => sign !== 'refused')?.reason;
    if (reason !== undefined)
      found.unchecked.push(
        `${peerURLs} (${/:SSL routines:[^:]*:([^:]+)/.exec(reason)?.[1] ?? reason.trim()})`,
      );
  }
  return found;
}
