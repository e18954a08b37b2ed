/** Keeps a client's endpoints in step with the cluster's membership. */
import { systemClock } from '@quorate/base';
import { ENDPOINT_SYNC_TIMEOUT_MS } from '../common/limits.ts';
import type { Cluster } from './cluster.ts';
import type { Connection } from './connection.ts';
import { parseEndpoint } from './endpoint.ts';

interface EndpointSync {
  readonly intervalMs: number;
  /** The application's endpoints. They stay in the list, because advertised URLs may be unreachable from here. */
  readonly configured: () => readonly string[];
  /** Whether an endpoint without a scheme uses TLS. */
  readonly hasTls: boolean;
}

export function startEndpointSync(connection: Connection, cluster: Cluster, options: EndpointSync): void {
  const isSecure = (endpoint: string): boolean => parseEndpoint(endpoint).secure ?? options.hasTls;
  const sync = async (): Promise<void> => {
    const { members } = await cluster.memberList({}, { timeoutMs: ENDPOINT_SYNC_TIMEOUT_MS });
    const configured = options.configured();
    const advertised = members
      .flatMap(({ isLearner, clientURLs }) => (isLearner ? [] : clientURLs))
      // A client that was configured for TLS must not send its password in plain text.
      .filter((url) => isSecure(url) || !configured.every(isSecure));
    const endpoints = [...new Set([...configured, ...advertised])];
    if (endpoints.join() !== connection.endpoints.join()) connection.setEndpoints(endpoints);
  };
  const schedule = (): void => {
    // After a failure the endpoints stay as they are until the next round.
    if (!connection.closed)
      systemClock.setTimer(options.intervalMs, () => void sync().then(schedule, schedule));
  };
  schedule();
}
