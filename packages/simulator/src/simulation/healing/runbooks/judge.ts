// Compares what clients see after one runbook with --self-heal and without it, or on Go etcd.
import type { Report } from '../../violation.ts';
import type { View } from './site.ts';
import { NEIGHBOURS, OWN_HOSTS } from './steps.ts';

export interface Outcome {
  /** The views of the hosts that serve at the end. */
  readonly views: ReadonlyMap<number, View>;
  /** The last message of each host that is switched on but does not serve. */
  readonly lastWords: ReadonlyMap<number, string>;
  /** The keys that each of those is known to hold. */
  readonly withheld: ReadonlyMap<number, readonly string[]>;
  /** Each key, and the host that acknowledged it. */
  readonly acknowledged: ReadonlyMap<string, number>;
  /** The keys that the operator gave up, with a recovery or by replacing most of the disks. */
  readonly sacrificed: ReadonlySet<string>;
  /** The hosts whose data was replaced without `member remove`. */
  readonly emptied: ReadonlySet<number>;
  /** The hosts that have served an empty store, although another host of their --initial-cluster had kept its data. */
  readonly foundedAgain: readonly number[];
  /** The hosts that were restored together, and served as separate clusters although their flags describe one. */
  readonly split: readonly number[];
  /** The operator's commands whose effect was later changed without another command. */
  readonly undone: readonly string[];
  /** The second cluster's peer URLs that the first one has listed at any time. */
  readonly intruders: readonly string[];
  /** The hosts that stopped serving their cluster after a command that was meant for the second one. */
  readonly displaced: readonly number[];
}

/** The message of a member that refuses to continue because that would split the cluster. */
const PREVENTS_SPLIT =
  /will not start until you decide|restored minority|belong to different clusters|another history|has already acted/;
/**
 * The messages of a member that waits because it lost its record of votes with its disk. Without --self-heal it would vote again,
 * or found a second cluster.
 */
const LOST_ITS_VOTES =
  /has no quorum\. Start its other|cannot tell yet whether a cluster exists|only while the other members have a quorum|no peer has a cluster to join/;

const viewsAt = ({ views }: Outcome, hosts: readonly number[]): View[] =>
  hosts.flatMap((host) => views.get(host) ?? []);
const keysAt = (outcome: Outcome, hosts: readonly number[]): string[] =>
  viewsAt(outcome, hosts).flatMap(({ keys }) => keys);

/** What holds with any flags, and does not hold for Go etcd. */
export function judgeInvariants(outcome: Outcome, report: Report): void {
  for (const host of outcome.foundedAgain)
    report('runbook-founds-again', `host ${host} serves an empty store`);
  if (outcome.split.length > 0) report('runbook-splits', `hosts ${outcome.split} serve as separate clusters`);
  for (const key of keysAt(outcome, OWN_HOSTS))
    if (NEIGHBOURS.includes(outcome.acknowledged.get(key) ?? -1))
      report('runbook-crosses-clusters', `the cluster has ${key} of its neighbour`);
}

export function judgeRunbook(plain: Outcome, healing: Outcome, report: Report): void {
  judgeInvariants(healing, report);
  for (const hosts of [OWN_HOSTS, NEIGHBOURS]) {
    const isExplained = hosts.some((host) => {
      const words = healing.lastWords.get(host) ?? '';
      return PREVENTS_SPLIT.test(words) || (healing.emptied.has(host) && LOST_ITS_VOTES.test(words));
    });
    const idle = hosts.filter((host) => plain.views.has(host) && healing.lastWords.has(host));
    for (const host of isExplained ? [] : idle)
      report(
        'runbook-stalls',
        `host ${host} serves only without --self-heal: ${healing.lastWords.get(host)}`,
      );
    const kept = [...keysAt(healing, hosts), ...hosts.flatMap((host) => healing.withheld.get(host) ?? [])];
    // The disk of a host that waits cannot be read from outside.
    const readable = hosts.filter((host) => !idle.includes(host));
    for (const key of keysAt(plain, readable)) {
      const isOwed = hosts.includes(healing.acknowledged.get(key) ?? -1) && !healing.sacrificed.has(key);
      if (isOwed && !kept.includes(key))
        report('runbook-loses-write', `${key} survives only without --self-heal`);
    }
  }
  for (const command of healing.undone)
    report('runbook-undone', `--self-heal has changed the result of ${command}`);
  for (const foreign of healing.intruders)
    report('runbook-crosses-clusters', `the cluster has had ${foreign} of its neighbour`);
  for (const host of [...plain.displaced, ...healing.displaced])
    report('runbook-crosses-clusters', `host ${host} has given way to the neighbour`);
  for (const host of NEIGHBOURS) {
    if (/another survivor/.test(healing.lastWords.get(host) ?? ''))
      report('runbook-crosses-clusters', `host ${host} has stopped for a recovery of the other cluster`);
  }
}
