// Keeps the endpoints of a v2 proxy current by reading the member list from the cluster's peer ports.
import type { Timer } from '@quorate/base';
import { parseEndpoint } from '@quorate/client';
import type { ClientTlsOptions } from '@quorate/wire';
import type { EndpointPool } from '../endpoint-pool.ts';
import { CONTROL_RETRY_MS } from '../limits.ts';
import type { ProxyLogger } from '../logger.ts';
import { repeat } from '../repeat.ts';
import { urlList, writeClusterFile } from './cluster-file.ts';
import { HttpTransport } from './transport.ts';

export interface RefreshOptions {
  readonly dataDir: string;
  /** Peer URLs to start from. */
  readonly peerUrls: readonly string[];
  readonly peerTls?: ClientTlsOptions | undefined;
  readonly refreshIntervalMs: number;
  readonly logger: ProxyLogger;
}

interface ClusterUrls {
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Every member has published its client URLs. */
  readonly complete: boolean;
}

export function refreshMembers(pool: EndpointPool, options: RefreshOptions): Timer {
  const { dataDir, refreshIntervalMs, logger } = options;
  const transport = new HttpTransport(options.peerTls);
  let { peerUrls } = options;
  let saved = '';
  let stopped = false;
  const timer = repeat(async () => {
    let complete = false;
    try {
      const cluster = await readCluster(transport, peerUrls);
      if (stopped) return 0;
      ({ peerUrls, complete } = cluster);
      if (cluster.clientUrls.join() !== pool.endpoints.map(({ text }) => text).join()) {
        pool.set(cluster.clientUrls.map(parseEndpoint));
        logger.info('httpproxy: endpoints found', { endpoints: cluster.clientUrls });
      }
      if (saved !== peerUrls.join()) writeClusterFile(dataDir, peerUrls);
      saved = peerUrls.join();
    } catch (error) {
      if (!stopped) logger.warn('failed to refresh the member list', { error: (error as Error).message });
    }
    const intervalMs = refreshIntervalMs || CONTROL_RETRY_MS;
    return complete ? intervalMs : Math.min(intervalMs, CONTROL_RETRY_MS);
  });
  return {
    cancel: () => {
      stopped = true;
      timer.cancel();
      transport.close();
    },
  };
}

async function readCluster(transport: HttpTransport, peerUrls: readonly string[]): Promise<ClusterUrls> {
  const errors: string[] = [];
  for (const url of peerUrls) {
    try {
      const { status, text } = await transport.fetch([parseEndpoint(url)], {
        method: 'GET',
        path: '/members',
      });
      if (status !== 200)
        throw new Error(`${url}/members returned status ${status}; check that it is a peer URL`);
      const members = JSON.parse(text) as readonly Readonly<Record<string, unknown>>[];
      const voters = members
        .filter((member) => member['isLearner'] !== true)
        .map((member) => urlList(member['clientURLs']));
      const clientUrls = voters.flat().sort();
      if (clientUrls.length === 0) throw new Error(`${url}/members lists no client URLs yet`);
      return {
        peerUrls: members.flatMap((member) => urlList(member['peerURLs'])).sort(),
        clientUrls,
        complete: voters.every((urls) => urls.length > 0),
      };
    } catch (error) {
      errors.push((error as Error).message);
    }
  }
  throw new Error(errors.join('; '));
}
