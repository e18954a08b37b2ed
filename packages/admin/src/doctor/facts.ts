// What `etcdctl doctor` and the console learn about a cluster, and what they conclude. Most facts come from /metrics,
// which needs neither a quorum nor a login, and which Go etcd serves under the same names.
import type { Space } from '../activity/activity.ts';
import type { Metrics } from '../metrics.ts';
import { type CommandOptions, type Connection, etcdctlCommand } from '../printed-command.ts';

export interface MemberFacts {
  /** In hex. Empty for an endpoint whose member is unknown. */
  readonly id: string;
  readonly name: string;
  readonly isLearner: boolean;
  /** Known only from a peer's metrics, as behind a proxy. Its URL is unknown, and it may be a learner. */
  readonly isUnlisted?: boolean | undefined;
  /** It responded at one of the endpoints, but the member list lacks it, or another process responds with its ID. */
  readonly isForeign?: boolean | undefined;
  /** The URL that responded, or else one that was tried. Undefined for a member that has never started. */
  readonly url: string | undefined;
  /** Empty or undefined if they are unknown. */
  readonly peerURLs?: readonly string[] | undefined;
  /** Where the member serves HTTP, if `url` serves only gRPC. */
  readonly httpUrl?: string | undefined;
  /** No URL gave its metrics, so `metrics` has only the few values of its gRPC status. */
  readonly isStatusOnly?: boolean | undefined;
  /** Undefined if the member did not respond. */
  readonly metrics?: Metrics | undefined;
  /** A scrape that was complete, on all members, some time before `metrics` was requested. */
  readonly earlierMetrics?: Metrics | undefined;
  /** The time between the two scrapes. */
  readonly intervalSeconds?: number | undefined;
  /** Why there are no metrics. */
  readonly error?: string | undefined;
  /**
   * What the client port did with a connection that it accepted, if there are no metrics. `slow`: it serves other pages.
   * `small-only`: it reacts to a request that fits in a small packet, and to no larger one. `needs-login`: it serves only gRPC, and
   * refuses the status to this user.
   */
  readonly clientPort?: 'silent' | 'closes' | 'slow' | 'small-only' | 'needs-login' | undefined;
  /** The time that the observer took to connect, which is one round trip. */
  readonly connectMs?: number | undefined;
  /**
   * Set if a peer URL responds, which is tried only if there are no metrics. `serving`: the member reports there that it serves
   * clients.
   */
  readonly peerPort?: 'responds' | 'serving' | undefined;
  /** The member's lifecycle state, unless it is serving. */
  readonly waiting?: { readonly state: string; readonly reason: string } | undefined;
  /** The member's own words for its `quorate_witness_problem`, with the store's error. */
  readonly witnessReason?: string | undefined;
  /** The outcome of a linearizable read at the member. Undefined if none was tried. */
  readonly read?: { readonly ms: number } | { readonly error: string } | undefined;
  /** From /debug/vars, for a member whose metrics lack its settings. */
  readonly commandLine?: readonly string[] | undefined;
  /**
   * For a Quorate learner of a Go cluster, the Go members' flags that it lacks or sets differently. A path, URL or secret has no
   * `value`.
   */
  readonly lackingFlags?: readonly { readonly flag: string; readonly value?: string }[] | undefined;
  /** The member's clock minus the observer's lies within these bounds. */
  readonly clockOffsetMs?: readonly [least: number, most: number] | undefined;
  /** Hashes are comparable between members with the same `scope`. */
  readonly hash?: { readonly scope: string; readonly value: number } | undefined;
  /** Why there is no hash, if one was requested. */
  readonly hashError?: string | undefined;
  /** The `errors` of the member's status, which name the alarms. etcd 3.4 has no metric for those. */
  readonly statusErrors?: readonly string[] | undefined;
  readonly clusterId?: string | undefined;
  /** When the certificate of the client port expires, in Unix milliseconds. */
  readonly certificateExpiryMs?: number | undefined;
  /** What anyone can use without a password or certificate. */
  readonly openPorts?: readonly OpenPort[] | undefined;
}

export interface OpenPort {
  readonly kind: 'v3' | 'v2' | 'peer';
  readonly url: string;
}

export interface ClusterFacts {
  readonly members: readonly MemberFacts[];
  readonly nowMs: number;
  /** A scan of the store. It is made only if the store is filling up, and needs the root role. */
  readonly space?: Space | undefined;
  /** The endpoints of processes that do not serve as members yet and are not in the member list, with the reasons they give, unless peer TLS hides those. */
  readonly waitingEndpoints?: readonly { readonly url: string; readonly reason: string | undefined }[];
  /** How the observer reached the cluster. The findings' commands reach it in the same way. */
  readonly connection: Connection;
}

export interface Finding {
  /** A stable name for scripts. */
  readonly check: string;
  /** `critical`: clients are affected, or data is at risk, now. */
  readonly severity: 'critical' | 'warning';
  readonly members: readonly string[];
  readonly problem: string;
  readonly advice: string;
  /** The next command to run. It can be pasted as it stands, and has no placeholders. */
  readonly command: string;
}

export type RespondingMember = MemberFacts & { readonly metrics: Metrics };

export function responding({ members }: ClusterFacts): RespondingMember[] {
  return members.filter((member): member is RespondingMember => member.metrics !== undefined);
}

/** The members whose /metrics were read. Only for these does an absent metric mean something. */
export function scraped(facts: ClusterFacts): RespondingMember[] {
  return responding(facts).filter(({ isStatusOnly }) => !isStatusOnly);
}

export function leaderOf(facts: ClusterFacts): RespondingMember | undefined {
  return responding(facts).find(({ metrics }) => metrics.sum('etcd_server_is_leader') > 0);
}

export function isQuorate({ metrics }: Pick<RespondingMember, 'metrics'>): boolean {
  return metrics.label('etcd_server_go_version', 'server_go_version')?.startsWith('node') === true;
}

export interface Software {
  readonly name: 'Quorate' | 'Go etcd';
  /** Undefined for Quorate up to 0.4, which does not report it. */
  readonly release: string | undefined;
}

/** What a member runs. Undefined if it did not respond. */
export function softwareOf({ metrics }: Pick<MemberFacts, 'metrics'>): Software | undefined {
  if (metrics === undefined) return undefined;
  if (isQuorate({ metrics }))
    return { name: 'Quorate', release: metrics.label('quorate_build_info', 'version') };
  const release = metrics.label('etcd_server_version', 'server_version');
  return release === undefined ? undefined : { name: 'Go etcd', release };
}

/** Whether a member is a Quorate learner of a Go cluster. It then changes nothing by itself, whatever its settings and faults. */
export function isOnTrial({ metrics }: Pick<MemberFacts, 'metrics'>): boolean {
  return (metrics?.sum('quorate_learner_passive') ?? 0) > 0;
}

export function describeSoftware(member: Pick<MemberFacts, 'metrics'>): string {
  const software = softwareOf(member);
  return software === undefined ? 'unknown' : `${software.name} ${software.release ?? '0.4 or earlier'}`;
}

/** The hex IDs of a member's peers, for when there is no member list. */
export function peerIdsOf(metrics: Metrics): string[] {
  const known = metrics.samples('etcd_network_known_peers').filter(({ value }) => value > 0);
  return known.flatMap(({ labels }) => labels['Remote'] ?? []);
}

export const namesOf = (members: readonly MemberFacts[]): string[] => members.map(({ name }) => name);

/** The groups of members that agree on a value, largest first. */
export function groups(
  members: readonly MemberFacts[],
  pick: (member: MemberFacts) => unknown,
): MemberFacts[][] {
  const values = new Set(members.map(pick).filter((value) => value !== undefined));
  return [...values]
    .map((value) => members.filter((one) => pick(one) === value))
    .sort((a, b) => b.length - a.length);
}

export const describeGroups = (parts: readonly MemberFacts[][]): string =>
  parts.map((part) => namesOf(part).join(', ')).join(' versus ');

export const hasFailedRead = ({ read }: MemberFacts): boolean => read !== undefined && 'error' in read;

/** An etcdctl command for the examined cluster. */
export function etcdctl(facts: ClusterFacts, words: readonly string[], options?: CommandOptions): string {
  return etcdctlCommand(facts.connection, words, options);
}
