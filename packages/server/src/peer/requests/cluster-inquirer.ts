// Fetches the members and versions of a cluster that this member has not joined yet.

import { parseHex64 } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { ClusterInquirer, RemoteCluster, RemoteVersions } from '../../contracts/remote-cluster.ts';
import type { PeerHttpClient } from '../http/client.ts';
import { headerText } from '../http/headers.ts';
import { MEMBERS_PATH, VERSION_PATH } from '../http/paths.ts';
import { CLUSTER_QUESTION_TIMEOUT_MS } from '../limits.ts';
import { parseMembers } from './members-json.ts';

export async function fetchMembers(
  client: PeerHttpClient,
  url: string,
  timeoutMs: number,
): Promise<RemoteCluster> {
  const response = await client.fetch({ method: 'GET', url, path: MEMBERS_PATH, timeoutMs });
  if (response.status !== 200) throw new Error(`unexpected http status ${response.status}`);
  const members = parseMembers(response.body.toString('utf8'));
  const clusterId = parseHex64(headerText(response.headers, 'x-etcd-cluster-id'));
  if (clusterId === undefined) throw new Error('the response has no cluster ID');
  if (members.length === 0) throw new Error('failed to get raft cluster member(s) from the given URLs');
  return { clusterId, members };
}

async function fetchVersions(client: PeerHttpClient, url: string): Promise<RemoteVersions> {
  const response = await client.fetch({
    method: 'GET',
    url,
    path: VERSION_PATH,
    timeoutMs: CLUSTER_QUESTION_TIMEOUT_MS,
  });
  const value = JSON.parse(response.body.toString('utf8')) as Record<string, unknown>;
  const { etcdserver: server, etcdcluster: cluster } = value;
  if (typeof server !== 'string' || typeof cluster !== 'string')
    throw new Error('the /version response lacks etcdserver or etcdcluster');
  return { server, cluster };
}

export function createInquirer(client: PeerHttpClient, logger: Logger): ClusterInquirer {
  return {
    // In parallel, so that an unresponsive member does not delay the others.
    members: async (peerURLs, timeoutMs) => {
      const responses = peerURLs.map(async (url) => {
        try {
          return await fetchMembers(client, url, timeoutMs);
        } catch (error) {
          logger.debug('a peer did not return the member list', {
            address: url,
            error: (error as Error).message,
          });
          throw error;
        }
      });
      return Promise.any(responses).catch(() => undefined);
    },
    versions: async (peerURLs) => {
      const responses = peerURLs.map((url) => fetchVersions(client, url));
      return Promise.any(responses).catch(() => undefined);
    },
  };
}
