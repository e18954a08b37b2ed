/** Collects the facts for `doctor`'s diagnosis. A check that cannot be made is recorded, and the others continue. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ClusterFacts,
  conditionOf,
  hasTooFewSlowSyncs,
  isFillingUp,
  isOnTrial,
  isQuorate,
  type MemberFacts,
  namesOf,
  readSpace,
  responding,
  type Space,
  scraped,
  withRelayedWaits,
  witnessProblemOf,
} from '@quorate/admin';
import { describeError, type EtcdClient, parseEndpoint } from '@quorate/client';
import { SpaceResponse, toJson } from '@quorate/proto';
import { connectionOf } from '../cli/advice.ts';
import { stderr } from '../cli/output.ts';
import { openClient } from '../v3/client-factory.ts';
import type { CommandContext } from '../v3/context.ts';
import { anonymousClient } from './anonymous.ts';
import { type FoundMember, findMembers } from './find-members.ts';
import { findOpenPorts } from './open-ports.ts';
import {
  findWaiting,
  probePeerPort,
  probeRead,
  probeSilentPort,
  probeUsualPorts,
  readCommandLine,
  readWitnessReason,
} from './probes.ts';
import { type Scrape, scrapeMember } from './scrape.ts';
import { scrapeStatus } from './status.ts';
import { withLackingFlags } from './trial-flags.ts';

/**
 * The time between the two scrapes. It is long enough for a healthy member to apply what the leader had committed at the first.
 */
const SETTLE_MS = 500;
/** A disk that looks slow is watched for up to this many further intervals. */
const MAX_EXTRA_SCRAPES = 8;
/** The timeout for scanning a store that is filling up, unless --command-timeout is given. */
const SCAN_TIMEOUT_MS = 30_000;

/** If a timeout makes `doctor` examine the cluster a second time, it multiplies the dial timeout by this factor. */
const PATIENCE = 3;
const TIMED_OUT = /no response within|i\/o timeout|deadline exceeded|no connection/;

export interface Examination {
  readonly facts: ClusterFacts;
  /** The checks that could not be made, each with its reason. */
  readonly unchecked: readonly string[];
}

/** Whether the diagnosis would blame a member for a timeout that network latency or a busy host could also explain. */
function restsOnTimeout({ facts, unchecked }: Examination): boolean {
  const isUnexplained = (member: MemberFacts): boolean =>
    member.metrics === undefined
      ? member.waiting === undefined && TIMED_OUT.test(member.error ?? '')
      : conditionOf(facts, member) === 'stalled' && member.metrics.sum('quorate_member_sick') === 0;
  // A login or member list that timed out counts only if some member serves reads. Without a quorum, no timeout is long enough.
  const serves = facts.members.some(({ read }) => read !== undefined && 'ms' in read);
  const lacksList = facts.members.some(({ isUnlisted }) => isUnlisted);
  return (
    facts.members.some(isUnexplained) ||
    (serves && lacksList && unchecked.some((text) => TIMED_OUT.test(text)))
  );
}

/** Examines the cluster. If the diagnosis would depend on a timeout, examines it again with longer timeouts. */
export async function gatherFacts(context: CommandContext): Promise<Examination> {
  const timeoutMs = context.flags.durationMs('dial-timeout') || 2000;
  const first = await examineCluster(context, timeoutMs, 0);
  if (!restsOnTimeout(first)) return first;
  if (process.stderr.isTTY)
    stderr.write('A member did not respond in time. Asking again with longer timeouts.\n');
  return examineCluster(context, timeoutMs, (PATIENCE - 1) * timeoutMs);
}

/** @param extraMs is added to the timeouts of connections and reads */
async function examineCluster(
  context: CommandContext,
  timeoutMs: number,
  extraMs: number,
): Promise<Examination> {
  const { flags } = context;
  const endpoints = await context.endpoints();
  const credentials = await context.credentials();
  const settings = { tls: context.tls(), timeoutMs: timeoutMs + extraMs };
  const unchecked = new Set<string>();
  const clients = new Map<string, Promise<EtcdClient>>();
  const isSecure = (url: string): boolean => parseEndpoint(url).secure ?? settings.tls !== undefined;

  const open = async (url: string): Promise<EtcdClient> => {
    const anonymous = (): EtcdClient => anonymousClient(url, settings);
    // Credentials that were given for TLS endpoints are never sent to a plain-text URL that a member advertises.
    if (!isSecure(url) && endpoints.every(isSecure)) return anonymous();
    const client = openClient([url], settings.tls, credentials, flags, settings.timeoutMs);
    if (credentials === undefined) return client;
    try {
      await client.authenticate({ timeoutMs: settings.timeoutMs });
      return client;
    } catch (error) {
      client.close();
      unchecked.add(`what needs a login, which failed at ${url}: ${describeError(error)}`);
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
  const hashAt = async (url: string, revision: number): Promise<Pick<MemberFacts, 'hash' | 'hashError'>> => {
    try {
      const client = await clientAt(url);
      const { hash, compactRevision } = await client.maintenance.hashKv(url, revision, context.limited);
      // At the compacted revision itself, the hash depends on whether a member has finished compacting.
      return compactRevision >= revision ? {} : { hash: { scope: `${compactRevision}`, value: hash } };
    } catch (error) {
      unchecked.add(`whether the members hold the same data: ${describeError(error)}`);
      return { hashError: describeError(error) };
    }
  };

  const scanSpace = async (facts: ClusterFacts): Promise<Space | undefined> => {
    const url = responding(facts).find((one) => isQuorate(one) && !(one.read && 'error' in one.read))?.url;
    if (url === undefined || !isFillingUp(facts)) return undefined;
    const limit = flags.changed('command-timeout') ? context.limited : { timeoutMs: SCAN_TIMEOUT_MS };
    try {
      const response = await (await clientAt(url)).maintenance.space(url, {}, limit);
      return readSpace(JSON.parse(toJson(SpaceResponse, response)));
    } catch (error) {
      unchecked.add(`which prefix fills the store: ${describeError(error)}`);
      return undefined;
    }
  };

  /** Tries a read between two scrapes. It waits as long as any command, so that an election is not taken for a fault. */
  const observe = async (member: FoundMember): Promise<FoundMember> => {
    const { url, metrics: earlierMetrics, atMs: earlierMs = 0 } = member;
    if (url === undefined || earlierMetrics === undefined) return member;
    const { httpUrl = url, isStatusOnly } = member;
    const readSettings = {
      ...settings,
      timeoutMs: (flags.durationMs('command-timeout') || timeoutMs) + extraMs,
    };
    const [read] = await Promise.all([
      probeRead(await clientAt(url), httpUrl, readSettings),
      sleep(SETTLE_MS),
    ]);
    if (read === undefined)
      unchecked.add(`whether ${member.name} serves linearizable reads, because it refused the request`);
    const scrapeAgain = async (): Promise<Scrape> =>
      isStatusOnly
        ? ((await scrapeStatus(url, settings, clientAt)) ?? {
            url,
            error: `no response within ${settings.timeoutMs} ms`,
          })
        : ((await scrapeMember(member.id, httpUrl, settings)) ?? {
            url,
            error: 'other members respond there instead',
          });
    let later = await scrapeAgain();
    for (let count = 0; count < MAX_EXTRA_SCRAPES; count++) {
      if (later.metrics === undefined || !hasTooFewSlowSyncs([earlierMetrics, later.metrics])) break;
      await sleep(SETTLE_MS);
      later = await scrapeAgain();
    }
    const { metrics, error, clientPort, waiting, atMs = earlierMs } = later;
    const intervalSeconds = (atMs - earlierMs) / 1000;
    return { ...member, metrics, earlierMetrics, intervalSeconds, error, clientPort, waiting, read };
  };

  const examineAbsent = async (member: FoundMember): Promise<MemberFacts> => {
    const { id, url, peerURLs } = member;
    const isSilent = url !== undefined && member.clientPort === 'silent';
    // Skip the probes in the first examination, because a port that accepts but does not respond always causes a second one.
    if (isSilent && extraMs === 0) return member;
    const [otherPorts, clientPort] = await Promise.all([
      id === '' && url !== undefined ? probeUsualPorts(url, settings) : probePeerPort(peerURLs, settings),
      isSilent ? probeSilentPort(url, settings) : member.clientPort,
    ]);
    return { ...member, ...otherPorts, clientPort };
  };

  try {
    const unlisted: Scrape[] = [];
    const found = await findMembers(
      endpoints,
      settings,
      clientAt,
      (text) => unchecked.add(text),
      (one) => unlisted.push(one),
    );
    const waiting = findWaiting(
      unlisted,
      found.flatMap(({ peerURLs }) => peerURLs),
      settings,
    );
    const observed = await Promise.all(found.map(observe));
    // Leave two kinds of member out of the hash comparison. A stalled member would not respond with a hash, and its revision may
    // be compacted on the others. A trial learner (Quorate on trial in a Go etcd cluster) reports its own comparisons.
    const isComparable = ({ metrics, read }: MemberFacts): boolean =>
      metrics !== undefined &&
      !isOnTrial({ metrics }) &&
      (!(read && 'error' in read) || metrics.sum('etcd_server_has_leader') === 0);
    const revisions = observed
      .filter(isComparable)
      .flatMap(({ earlierMetrics }) => earlierMetrics?.sum('etcd_debugging_mvcc_current_revision') ?? []);
    const examine = async (member: FoundMember): Promise<MemberFacts> => {
      const { url, metrics } = member;
      if (url === undefined || metrics === undefined) return examineAbsent(member);
      const [status, hash, openPorts, commandLine, witnessReason] = await Promise.all([
        statusAt(url),
        revisions.length > 1 && isComparable(member) ? hashAt(url, Math.min(...revisions)) : undefined,
        findOpenPorts(context, member, settings.timeoutMs),
        member.isStatusOnly ? undefined : readCommandLine(member.httpUrl ?? url, metrics, settings),
        witnessProblemOf(member) && readWitnessReason(member.httpUrl ?? url, settings),
      ]);
      return { ...member, ...hash, openPorts, commandLine, witnessReason, ...status };
    };
    const examined = await Promise.all(observed.map(examine));
    const members = await withLackingFlags(examined, settings, (text) => unchecked.add(text));
    const facts = { members, nowMs: Date.now(), connection: connectionOf(context) };
    const statusOnly = responding(facts).filter(({ isStatusOnly }) => isStatusOnly);
    if (statusOnly.length > 0)
      unchecked.add(
        `what only the metrics of ${namesOf(statusOnly).join(', ')} show, such as quotas, disks, certificates and peer links. Add URLs that serve /metrics to --endpoints`,
      );
    const unmeasured = scraped(facts).filter(
      ({ metrics }) => metrics.samples('quorate_disk_free_bytes').length === 0,
    );
    if (unmeasured.length > 0)
      unchecked.add(`free disk space, which is not reported by ${namesOf(unmeasured).join(', ')}`);
    const hasBackups = members.some(({ metrics }) =>
      ['backup', 'archive'].some((kind) => metrics?.samples(`quorate_${kind}_failures_total`).length),
    );
    const silent = members.filter(({ metrics }) => metrics === undefined).length;
    if (silent < members.length && statusOnly.length === 0 && !hasBackups)
      unchecked.add(
        `backups: no member ${silent > 0 ? 'that responds ' : ''}has --archive-url or --backup-dir`,
      );
    const space = await scanSpace(facts);
    const waitingEndpoints = await waiting;
    if (unlisted.filter(({ clientPort }) => clientPort === undefined).length > waitingEndpoints.length)
      unchecked.add(
        'whether a process waits at such an endpoint with its client port closed. Read its log, or pass a URL of its --listen-metrics-urls in --endpoints',
      );
    return { facts: withRelayedWaits({ ...facts, space, waitingEndpoints }), unchecked: [...unchecked] };
  } finally {
    for (const client of clients.values()) (await client).close();
  }
}
