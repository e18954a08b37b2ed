/** Finds the members of a cluster and a URL at which each responds, with or without a quorum or a login. */

import { historyOf, type MemberFacts, peerIdsOf } from '@quorate/admin';
import type { EtcdClient } from '@quorate/client';
import { printableEndpoints } from '../cli/advice.ts';
import { type GetSettings, httpGet } from '../http-get.ts';
import { isProxyList } from '../v3/proxy-list.ts';
import { isBalanced, type Scrape, scrape } from './scrape.ts';
import { scrapeStatus } from './status.ts';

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
    // Fall back to the v2 member list, which needs no login.
    const { status, text } = await httpGet(url, '/v2/members', settings);
    if (status !== 200) throw error;
    const { members } = JSON.parse(text) as { members: ListedMember[] };
    return members.map((one) => ({ ...one, clientURLs: one.clientURLs ?? [], peerURLs: one.peerURLs ?? [] }));
  }
}

export function isSameAddress(a: string, b: string): boolean {
  const addressOf = (url: string): string => url.replace(/^\w+:\/\/([^/]*@)?|\/$/g, '');
  return addressOf(a) === addressOf(b);
}

/** Without a member list, the metrics still give the IDs of a member's peers. */
function peersOf({ metrics }: Scrape): ListedMember[] {
  const ids = metrics === undefined ? [] : peerIdsOf(metrics);
  return ids.map((id) => ({ id, name: '', clientURLs: [], peerURLs: [], isUnlisted: true }));
}

const hasPage = ({ metrics, isStatusOnly }: Scrape): boolean => metrics !== undefined && !isStatusOnly;

const isGrpcOnly = ({ isStatusOnly, clientPort }: Scrape): boolean =>
  isStatusOnly === true || clientPort === 'needs-login';

/** Whether two responses with one ID come from two processes, such as a member and its separately restored twin. */
function areTwins(a: Scrape, b: Scrape): boolean {
  const [first, second] = [a, b].map(historyOf);
  const startOf = ({ metrics }: Scrape): number =>
    metrics?.samples('process_start_time_seconds')[0]?.value ?? Number.NaN;
  return (
    (first !== undefined && second !== undefined && first !== second) || Math.abs(startOf(a) - startOf(b)) > 1
  );
}

/** The endpoints at which another process responds than at the first endpoint with the same ID. */
function twinsAmong(pages: readonly Scrape[]): FoundMember[] {
  return pages
    .filter((page) => areTwins(pages.find(({ id }) => id === page.id) ?? page, page))
    .map((page) => ({
      ...page,
      id: page.id ?? '',
      name: page.url,
      isLearner: false,
      isForeign: true,
      clientURLs: [],
      peerURLs: [],
    }));
}

/** Whether a URL that serves metrics also serves gRPC. If it is the member's only client URL, this is assumed without a request. */
async function servesBoth(
  { url }: Scrape,
  clientURLs: readonly string[],
  settings: GetSettings,
): Promise<boolean> {
  return (
    clientURLs.every((one) => isSameAddress(one, url)) || (await scrapeStatus(url, settings)) !== undefined
  );
}

/** The best of a member's responses. If it serves gRPC and HTTP at different URLs, the result has both. */
async function combine(
  id: string,
  tried: readonly Scrape[],
  settings: GetSettings,
): Promise<(Scrape & Pick<MemberFacts, 'httpUrl'>) | undefined> {
  const page = tried.find((one) => one.id === id && hasPage(one));
  if (page === undefined) return tried.find((one) => one.id === id);
  const grpc = tried.find((one) => isGrpcOnly(one) && (one.id ?? id) === id);
  if (grpc === undefined || (await servesBoth(page, [grpc.url], settings))) return page;
  return { ...page, url: grpc.url, httpUrl: page.url };
}

/**
 * @param clientAt opens a client of one endpoint
 * @param note reports a check that could not be made
 * @param onUnlisted receives each endpoint that belongs to none of the members
 */
export async function findMembers(
  endpoints: readonly string[],
  settings: GetSettings,
  clientAt: (url: string) => Promise<EtcdClient>,
  note: (text: string) => void,
  onUnlisted: (endpoint: Scrape) => void = () => {},
): Promise<FoundMember[]> {
  const examine = async (url: string): Promise<Scrape> => {
    const page = await scrape(url, settings);
    return (page.mayServeGrpc && (await scrapeStatus(url, settings, clientAt))) || page;
  };
  const given = await Promise.all(endpoints.map(examine));
  const responded = given.filter(({ id }) => id !== undefined);
  // Choose where to get the member list. A partitioned member may have an outdated list. A proxy may have no metrics but still
  // forward the request. If some URLs serve only gRPC, the others may serve only HTTP.
  const candidates = [...given.filter(isGrpcOnly), ...responded];
  const source =
    candidates.find(({ metrics }) => metrics?.sum('etcd_server_has_leader')) ?? candidates[0] ?? given[0];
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
  // Find the endpoints that are load balancers, because a probe or a suggested command for one member must not use them.
  const balanced: Scrape[] = [];
  for (const one of known.size > 1 ? responded.filter(hasPage) : []) {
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
        const direct = own.find((one) => hasPage(one) && !balanced.includes(one));
        const isEnough = direct !== undefined && (await servesBoth(direct, clientURLs, settings));
        const advertised = isEnough ? [] : await Promise.all(clientURLs.map(examine));
        const tried = [...(direct === undefined ? [] : [direct]), ...advertised, ...own];
        const found = await combine(id, tried, settings);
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
    for (const endpoint of given) {
      const { id, url, error, clientPort } = endpoint;
      const outcome = clientPort === 'needs-login' ? 'which needs a login' : 'at which no member responds';
      if (id !== undefined || members.some((member) => member.url && isSameAddress(member.url, url)))
        continue;
      note(`the endpoint ${printableEndpoints([url])}, ${outcome}: ${error}`);
      onUnlisted(endpoint);
    }
    members.push(...twinsAmong(responded.filter(hasPage)));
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
