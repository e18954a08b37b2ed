/**
 * Whether a snapshot has every acknowledged write. A current Quorate member refuses to send one that may not, but Go etcd and
 * Quorate 0.10 send whatever they have.
 */

import { isQuorate, Metrics } from '@quorate/admin';
import { describeError, GrpcCode, hasCode } from '@quorate/client';
import { httpGet, type Page } from '../../http-get.ts';
import type { CommandContext } from '../context.ts';

/** Undefined if the port does not respond, as when it serves only gRPC. */
async function getPage(context: CommandContext, path: string): Promise<Page | undefined> {
  const [endpoint = ''] = await context.endpoints();
  const settings = { tls: context.tls(), timeoutMs: context.flags.durationMs('command-timeout') };
  return httpGet(endpoint, path, settings).catch(() => undefined);
}

/** After a linearizable read, the member has applied every write that was acknowledged before. @throws Error (rejects) */
export async function confirmCurrent(context: CommandContext): Promise<void> {
  const client = await context.client();
  try {
    // The metadata lets a Quorate learner serve the read.
    const settings = { ...context.limited, metadata: { consistency: 'l' } };
    await client.kv.range({ key: 'health', countOnly: true }, settings);
  } catch (error) {
    let cause = describeError(error);
    if (cause.includes('not supported for learner')) {
      // A learner of Go etcd or Quorate 0.10 makes such a read only for its health check.
      const health = await getPage(context, '/health?exclude=NOSPACE');
      if (health?.status === 200) return;
      cause = `the learner's /health: ${health?.text.trim() ?? 'no response'}`;
    } else {
      const isOutage = hasCode(error, GrpcCode.Unavailable) || hasCode(error, GrpcCode.DeadlineExceeded);
      if (!isOutage || client.connectionError !== undefined) throw error;
    }
    throw new Error(
      `the snapshot may lack acknowledged writes, because no quorum has confirmed that the member is current (${cause}). Use another member, or rescue this one's data with --consistency s`,
    );
  }
}

/** Whether the member is Go etcd, whose snapshots omit the v2 store, and serves v2 keys or has v2 authentication. */
export async function omitsV2Keys(context: CommandContext): Promise<boolean> {
  const root = await getPage(context, '/v2/keys/');
  if (root?.status !== 401 && !(root?.status === 200 && root.text.includes('"nodes":['))) return false;
  const metrics = await getPage(context, '/metrics');
  return metrics?.status === 200 && !isQuorate({ metrics: new Metrics(metrics.text) });
}
