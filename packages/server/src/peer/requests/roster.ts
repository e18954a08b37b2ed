// Reads a cluster's members and version from the peer routes that Go etcd serves too.
import { parseHex64 } from '@quorate/base';
import type { Roster } from '../../contracts/healing.ts';
import type { PeerHttpClient } from '../http/client.ts';
import { headerText } from '../http/headers.ts';
import { MEMBERS_PATH, VERSION_PATH } from '../http/paths.ts';
import { parseMembers } from './members-json.ts';

/** @throws Error (rejects) */
export async function fetchMembers(client: PeerHttpClient, url: string, timeoutMs: number): Promise<Roster> {
  const response = await client.fetch({ method: 'GET', url, path: MEMBERS_PATH, timeoutMs });
  if (response.status !== 200) throw new Error(`unexpected http status ${response.status}`);
  const members = parseMembers(response.body.toString('utf8'));
  const clusterId = parseHex64(headerText(response.headers, 'x-etcd-cluster-id'));
  if (clusterId === undefined) throw new Error('the response has no cluster ID');
  if (members.length === 0) throw new Error('failed to get raft cluster member(s) from the given URLs');
  return { clusterId, members };
}

/** Undefined without a valid response. Never rejects. */
export async function fetchClusterVersion(
  client: PeerHttpClient,
  url: string,
  timeoutMs: number,
): Promise<string | undefined> {
  try {
    const { body } = await client.fetch({ method: 'GET', url, path: VERSION_PATH, timeoutMs });
    const { etcdcluster } = JSON.parse(body.toString('utf8')) as Record<string, unknown>;
    return typeof etcdcluster === 'string' ? etcdcluster : undefined;
  } catch {
    return undefined;
  }
}
