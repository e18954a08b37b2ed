// The commands that findings suggest. None uses --cluster: advertised URLs such as localhost:2379 may lead to another
// cluster from here, so a command names only URLs at which the examined members have identified themselves.
import type { CommandOptions } from '../printed-command.ts';
import { replicating, working } from './condition.ts';
import { type ClusterFacts, etcdctl, isQuorate, type MemberFacts, responding } from './facts.ts';

/** For requests that read or rewrite a whole store. */
export const LONG_TIMEOUT = { 'command-timeout': '10m' } as const;
export const AS_TABLE = { 'write-out': 'table' } as const;

type Flags = CommandOptions['flags'];

/** A command for specific members. If none of them has responded at a URL, the command uses the observer's endpoints. */
export function atMembers(
  facts: ClusterFacts,
  members: readonly MemberFacts[],
  words: readonly string[],
  flags: Flags = {},
): string {
  const at = members.flatMap(({ url, metrics }) => (url !== undefined && metrics !== undefined ? url : []));
  return etcdctl(facts, words, at.length > 0 ? { at, flags } : { flags });
}

/** A command for the cluster. It goes to one working voter, if possible at an endpoint that the user gave. */
export function atCluster(facts: ClusterFacts, words: readonly string[], flags: Flags = {}): string {
  const given = facts.connection.flags.endpoints.split(',');
  const voters = working(facts).filter(({ isLearner }) => !isLearner);
  const chosen =
    voters.find(({ url = '' }) => given.includes(url)) ??
    replicating(facts).find(({ isLearner }) => !isLearner);
  return atMembers(facts, chosen === undefined ? [] : [chosen], words, flags);
}

/** The command that reruns doctor, for a problem that has to be fixed on a member's host. */
export function checkAgain(facts: ClusterFacts): string {
  return etcdctl(facts, ['doctor']);
}

export function statusTable(facts: ClusterFacts): string {
  return atMembers(facts, responding(facts), ['endpoint', 'status'], AS_TABLE);
}

/** A `top` command that shows which clients load a member. Undefined for Go etcd, which does not collect that data. */
export function topAt(facts: ClusterFacts, member: MemberFacts, ...words: string[]): string | undefined {
  const canRank = responding(facts).some((one) => one === member && isQuorate(one));
  return canRank ? atMembers(facts, [member], ['top', ...words]) : undefined;
}
