/** Examines a member at a port without /metrics, as with --listen-client-http-urls or --host-whitelist. */
import { Metrics } from '@quorate/admin';
import { describeError, type EtcdClient, GrpcCode, hasCode, hasReason } from '@quorate/client';
import type { StatusResponse } from '@quorate/proto';
import type { GetSettings } from '../http-get.ts';
import { anonymousClient } from './anonymous.ts';
import type { Scrape } from './scrape.ts';

const needsLogin = (error: unknown): boolean =>
  hasReason(error, 'userEmpty') ||
  hasCode(error, GrpcCode.PermissionDenied) ||
  hasCode(error, GrpcCode.Unauthenticated);

/** The status under the names of etcd's metrics, so that the same checks apply. */
function asScrape(url: string, status: StatusResponse): Scrape {
  const memberId = status.header?.memberId ?? 0n;
  const values = {
    etcd_server_has_leader: Number(status.leader !== 0n),
    etcd_server_is_leader: Number(status.leader === memberId),
    etcd_server_proposals_committed_total: status.raftIndex,
    etcd_server_proposals_applied_total: status.raftAppliedIndex || status.raftIndex,
    etcd_debugging_mvcc_current_revision: status.header?.revision ?? 0,
    etcd_mvcc_db_total_size_in_bytes: status.dbSize,
    etcd_mvcc_db_total_size_in_use_in_bytes: status.dbSizeInUse || status.dbSize,
  };
  const lines = Object.entries(values).map(([name, value]) => `${name} ${value}`);
  const metrics = new Metrics(lines.join('\n'));
  return { url, id: memberId.toString(16), metrics, isStatusOnly: true, atMs: performance.now() };
}

/**
 * Undefined if the port does not serve gRPC. Never rejects.
 * @param clientAt opens a client with the user's login. A password is sent only if this is given and the member requires a login.
 */
export async function scrapeStatus(
  url: string,
  settings: GetSettings,
  clientAt?: (url: string) => Promise<EtcdClient>,
): Promise<Scrape | undefined> {
  const ask = async (client: EtcdClient): Promise<Scrape> =>
    asScrape(url, await client.maintenance.status(url, { timeoutMs: settings.timeoutMs }));
  let anonymous: EtcdClient | undefined;
  try {
    anonymous = anonymousClient(url, settings);
    return await ask(anonymous);
  } catch (refusal) {
    if (!needsLogin(refusal)) return undefined;
    const status = await clientAt?.(url)
      .then(ask)
      .catch(() => undefined);
    return status ?? { url, clientPort: 'needs-login', error: describeError(refusal) };
  } finally {
    anonymous?.close();
  }
}
