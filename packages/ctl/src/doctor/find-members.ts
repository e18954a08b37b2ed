/** Finds the members of a cluster and a URL at which each responds, with or without a quorum or a login. */

import { type MemberFacts, peerIdsOf } from '@quorate/admin';
import type { EtcdClient } from '@quorate/client';
import { printableEndpoints } from '../cli/advice.ts';
import { type GetSettings, httpGet } from '../http-get.ts';
import { isProxyList } from '../v3/proxy-list.ts';
import { isBalanced, type Scrape, scrape } from './scrape.ts';

export interface FoundMember extends MemberFacts, Pick<Scrape, 'atMs'> {
  readonly clientURLs: readonly string[];
  readonly peerURLs: readonly string[];
}

interface ListedMember {
  readonly id: string;
  readonly name: string;
  readonly clientURLs: readonly string[];
  readonly peerURLs: readonly string[];
  readonly isLearner?: boolean;
  readonly isUnlisted?: boolean;
  readonly isForeign?: boolean;
}

async function listMembers(
  client: EtcdClient,
  url: string,
  settings: GetSettings,
): Promise<readonly ListedMember[]> {
  try {
    const { members } = await client.cluster.memberList(
      { linearizable: false },
      { timeoutMs: settings.timeoutMs },
    );
    if (isProxyList(members)) throw new Error(`${url} is a proxy`);
    return members.map((member) => ({ ...member, id: member.ID.toString(16) }));
  } catch (error) {
    // The v2 member list needs no login.
    const { status, text } = await httpGet(url, '/v2/members', settings);
    if (status !== 200) throw error;
    const { members } = JSON.parse(text) as { members: ListedMember[] };
    return members.map((one) => ({ ...one, clientURLs: one.clientURLs ?? [], peerURLs: one.peerURLs ?? [] }));
  }
}

function isSameAddress(a: string, b: string): boolean {
  const addressOf = (url: string): string => url.replace(/^\w+:\/\/([^/]*@)?|\/$/g, '');
  return addressOf(a) === addressOf(b);
}

/** Without a member list, the metrics still give the IDs of a member's peers. */
function peersOf({ metrics }: Scrape): ListedMember[] {
  const ids = metrics === undefined ? [] : peerIdsOf(metrics);
  return ids.map((id) => ({ id, name: '', clientURLs: [], peerURLs: [], isUnlisted: true }));
}

/**
 * @param clientAt opens a client of one endpoint
 * @param note reports a check that could not be made
 */
export async function findMembers(
  endpoints: readonly string[],
  settings: GetSettings,
  clientAt: (url: string) => Promise<EtcdClient>,
  note: (text: string) => void,
): Promise<FoundMember[]> {
  const given = await Promise.all(endpoints.map((url) => scrape(url, settings)));
  const responded = given.filter(({ id }) => id !== undefined);
  // A member that is cut off may have an outdated list. A proxy may have no metrics, but pass the request on.
  const source =
    responded.find(({ metrics }) => metrics?.sum('etcd_server_has_leader')) ?? responded[0] ?? given[0];
  const { url, clientPort } = source as Scrape;
  const listing = clientPort === 'silent' ? undefined : listMembers(await clientAt(url), url, settings);
  const listed = await listing?.catch((error: Error) => {
    if (responded.length > 0)
      note(`the other members, because the member list is unavailable: ${error.message}`);
    return undefined;
  });

  const known = new Map((listed ?? responded.flatMap(peersOf)).map((member) => [member.id, member]));
  for (const { id = '', url } of responded) {
    if (known.get(id)?.isUnlisted ?? !known.has(id))
      known.set(id, { id, name: url, clientURLs: [], peerURLs: [], isForeign: listed !== undefined });
  }
  // A probe or a suggested command that is meant for one member must not go through a load balancer.
  const balanced: Scrape[] = [];
  for (const one of known.size > 1 ? responded : []) {
    const advertisers = listed?.filter(({ clientURLs }) =>
      clientURLs.some((url) => isSameAddress(url, one.url)),
    );
    if (advertisers?.length !== 1 && (await isBalanced(one, settings))) balanced.push(one);
  }
  const members = await Promise.all(
    [...known.values()].map(
      async ({
        id,
        name,
        clientURLs,
        peerURLs,
        isLearner = false,
        isUnlisted,
        isForeign,
      }): Promise<FoundMember> => {
        const own = responded.filter((one) => one.id === id);
        const direct = own.filter((one) => !balanced.includes(one));
        const tried =
          direct.length > 0
            ? direct
            : [...(await Promise.all(clientURLs.map((url) => scrape(url, settings)))), ...own];
        const found = tried.find((one) => one.id === id);
        const base = { id, name: name || id, isLearner, isForeign, clientURLs, peerURLs };
        if (found !== undefined) return { ...found, ...base };
        const first = tried.find(({ waiting, clientPort }) => waiting ?? clientPort) ?? tried[0];
        if (first === undefined) return { ...base, url: undefined, isUnlisted };
        if (first.id === undefined) return { ...first, ...base };
        return { ...base, url: first.url, error: `the member ${first.id} responds there instead` };
      },
    ),
  );
  if (members.length > 0) {
    for (const { id, url, error } of given) {
      if (id === undefined && !members.some((member) => member.url && isSameAddress(member.url, url)))
        note(`the endpoint ${printableEndpoints([url])}, at which no member responds: ${error}`);
    }
    return members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  }
  return given.map((one) => ({
    ...one,
    id: '',
    name: one.url,
    isLearner: false,
    clientURLs: [],
    peerURLs: [],
  }));
}
