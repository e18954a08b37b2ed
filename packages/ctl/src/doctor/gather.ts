/** Collects the facts that `doctor` judges. What cannot be learned is noted, and the rest goes on. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterFacts, MemberFacts } from '@quorate/admin';
import { describeError, type EtcdClient, parseEndpoint } from '@quorate/client';
import { connectionOf } from '../cli/advice.ts';
import { openClient } from '../v3/client-factory.ts';
import type { CommandContext } from '../v3/context.ts';
import { type FoundMember, findMembers } from './find-members.ts';
import { anonymousClient, findOpenPorts } from './open-ports.ts';
import { scrape } from './scrape.ts';

/** The time between the two scrapes, in which a healthy member applies what the leader had committed. */
const SETTLE_MS = 500;

export interface Examination {
  readonly facts: ClusterFacts;
  /** The checks that could not be made, each with its reason. */
  readonly unchecked: readonly string[];
}

export async function gatherFacts(context: CommandContext): Promise<Examination> {
  const { flags } = context;
  const endpoints = await context.endpoints();
  const credentials = await context.credentials();
  const settings = { tls: context.tls(), timeoutMs: flags.durationMs('dial-timeout') || 2000 };
  const unchecked = new Set<string>();
  const clients = new Map<string, Promise<EtcdClient>>();
  const isSecure = (url: string): boolean => parseEndpoint(url).secure ?? settings.tls !== undefined;

  const open = async (url: string): Promise<EtcdClient> => {
    const anonymous = (): EtcdClient => anonymousClient(url, settings.tls);
    // Credentials that were given for TLS endpoints are never sent to a plain-text URL that a member advertises.
    if (!isSecure(url) && endpoints.every(isSecure)) return anonymous();
    const client = openClient([url], settings.tls, credentials, flags);
    if (credentials === undefined) return client;
    try {
      await client.authenticate({ timeoutMs: settings.timeoutMs });
      return client;
    } catch (error) {
      client.close();
      unchecked.add(`what needs a login, which failed: ${describeError(error)}`);
      return anonymous();
    }
  };
  const clientAt = (url: string): Promise<EtcdClient> => {
    if (!clients.has(url)) clients.set(url, open(url));
    return clients.get(url) as Promise<EtcdClient>;
  };

  const statusAt = async (url: string): Promise<Pick<MemberFacts, 'statusErrors' | 'clusterId'>> => {
    const client = await clientAt(url);
    // Without a login the request may be refused; Quorate and etcd 3.5 also have the alarms in their metrics.
    const status = await client.maintenance
      .status(url, { timeoutMs: settings.timeoutMs })
      .catch(() => undefined);
    return { statusErrors: status?.errors, clusterId: status?.header?.clusterId.toString(16) };
  };
  const hashAt = async (url: string, revision: number): Promise<MemberFacts['hash']> => {
    try {
      const client = await clientAt(url);
      const { hash, compactRevision } = await client.maintenance.hashKv(url, revision, context.limited);
      // At the compacted revision itself, the hash depends on whether a member has finished compacting.
      return compactRevision >= revision ? undefined : { scope: `${compactRevision}`, value: hash };
    } catch (error) {
      unchecked.add(`whether the members hold the same data: ${describeError(error)}`);
      return undefined;
    }
  };

  try {
    const found = await findMembers(endpoints, settings, clientAt, (text) => unchecked.add(text));
    const revisions = found.flatMap(
      ({ metrics }) => metrics?.sum('etcd_debugging_mvcc_current_revision') ?? [],
    );
    await sleep(revisions.length > 0 ? SETTLE_MS : 0);
    const examine = async (member: FoundMember): Promise<MemberFacts> => {
      const { url, metrics: earlierMetrics } = member;
      if (url === undefined || earlierMetrics === undefined) return member;
      const { metrics, error } = await scrape(url, settings);
      if (metrics === undefined) return { ...member, metrics, error };
      const [status, hash, openPorts] = await Promise.all([
        statusAt(url),
        revisions.length > 1 ? hashAt(url, Math.min(...revisions)) : undefined,
        findOpenPorts(context, member, settings.timeoutMs),
      ]);
      return { ...member, metrics, earlierMetrics, hash, openPorts, ...status };
    };
    const members = await Promise.all(found.map(examine));
    const hasBackups = members.some(({ metrics }) =>
      ['backup', 'archive'].some((kind) => metrics?.samples(`quorate_${kind}_failures_total`).length),
    );
    if (revisions.length > 0 && !hasBackups)
      unchecked.add('backups: no member has --archive-url or --backup-dir');
    return {
      facts: { members, nowMs: Date.now(), connection: connectionOf(context) },
      unchecked: [...unchecked],
    };
  } finally {
    for (const client of clients.values()) (await client).close();
  }
}
