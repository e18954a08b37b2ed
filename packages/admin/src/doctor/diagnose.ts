// Turns the facts about a cluster into findings: one for each cause, the worst first.
import { absentMembers, checkAvailability, problemsOf } from './availability.ts';
import { checkBackups } from './backups.ts';
import { isSick } from './condition.ts';
import { checkClusters, checkData } from './data.ts';
import { checkDisks } from './disks.ts';
import { type ClusterFacts, type Finding, leaderOf, responding } from './facts.ts';
import { checkLargePackets } from './large-packets.ts';
import { checkMemory } from './memory.ts';
import { checkPeerLinks } from './peer-links.ts';
import { checkPostponed } from './postponed.ts';
import { checkPrefixQuotas } from './prefixes.ts';
import { checkSetup } from './setup.ts';
import { checkSpace } from './space.ts';
import { checkRetirement, checkWitness, keepHolderAdvice } from './witness.ts';

/** Within a severity, these checks come first and in this order: lost data, then outages, then their precursors. */
const WORST_FIRST = [
  'members-differ',
  'member-files',
  'pair-retired',
  'mtu',
  'quorum',
  'alarm',
  'member-stalled',
  'member-hung',
  'member-down',
  'member-waiting',
  'member-cut-off',
  'witness',
  'disk-space',
  'connection-limit',
  'quota',
  'prefix-quota',
];

/** A finding of the check in the key is omitted if a finding of one of the listed checks covers all of its members. */
const EXPLAINED_BY: Readonly<Record<string, readonly string[]>> = {
  lag: ['slow-disk', 'peer-link'],
  overload: ['slow-disk'],
  'slow-disk': ['member-stalled'],
};

const MTU_SYMPTOMS = ['quorum', 'member-down', 'member-stalled', 'member-cut-off', 'peer-link', 'lag'];

/** These findings are about one member's own state, so they are not merged. Other checks tend to fail on all members for one reason. */
const isPerMember = ({ check }: Finding): boolean => /^(member-|alarm$|learner$)/.test(check);

function isExplained({ check, members }: Finding, findings: readonly Finding[]): boolean {
  const causes = findings.filter((cause) => EXPLAINED_BY[check]?.includes(cause.check));
  return causes.some((cause) => members.every((name) => cause.members.includes(name)));
}

/** Dropped packets explain the symptoms of the members at both ends, except a stall that a member has traced to its disk. */
function withoutMtuSymptoms(
  facts: ClusterFacts,
  findings: readonly Finding[],
  links: readonly Finding[],
): readonly Finding[] {
  if (links.length === 0) return findings;
  const affected = new Set(links.flatMap(({ members }) => members));
  for (const member of responding(facts)) if (isSick(member, 'disk-stalled')) affected.delete(member.name);
  return findings.filter(
    ({ check, members }) => !(MTU_SYMPTOMS.includes(check) && members.every((name) => affected.has(name))),
  );
}

function merge(findings: readonly Finding[]): Finding[] {
  const merged: Finding[][] = [];
  for (const finding of findings) {
    const group = merged.find(([first]) => first?.check === finding.check && !isPerMember(finding));
    if (group === undefined) merged.push([finding]);
    else group.push(finding);
  }
  const distinct = (texts: readonly string[]): string[] => [...new Set(texts)];
  return merged.map((group) => ({
    ...(group[0] as Finding),
    members: distinct(group.flatMap(({ members }) => members)),
    problem: distinct(group.map(({ problem }) => problem)).join(' '),
    advice: distinct(group.map(({ advice }) => advice)).join(' '),
  }));
}

/** These findings may advise replacing a member. */
function withHolderWarning(facts: ClusterFacts, finding: Finding): Finding {
  const warning = ['members-differ', 'alarm'].includes(finding.check) && keepHolderAdvice(facts);
  return warning ? { ...finding, advice: `${finding.advice} ${warning}` } : finding;
}

function rank({ severity, check }: Finding): number {
  const at = WORST_FIRST.includes(check) ? WORST_FIRST.indexOf(check) : WORST_FIRST.length;
  return severity === 'critical' ? at : WORST_FIRST.length + 1 + at;
}

/**
 * Whether a finding makes the cluster unhealthy. Postponed work may have been caused by the operator, as with move-leader, and a
 * fault that causes it is reported separately.
 */
export function isProblem({ check }: Finding): boolean {
  return check !== 'postponed';
}

/** A healthy cluster has no findings. */
export function diagnose(facts: ClusterFacts): Finding[] {
  // Report nothing else if the endpoints belong to different clusters, or the advice for one would use numbers from the other.
  const mixed = [...checkClusters(facts)];
  if (mixed.length > 0) return mixed;
  const witness = leaderOf(facts) ?? responding(facts)[0];
  const links = [...checkLargePackets(facts)];
  const retired = [...checkRetirement(facts, problemsOf(facts, absentMembers(facts)))];
  const availability = [
    ...links,
    ...withoutMtuSymptoms(facts, [...checkAvailability(facts), ...checkPeerLinks(facts)], links),
    ...checkWitness(facts),
  ];
  const findings = [
    // Advice on how to bring a replaced pair back into service would lead to two clusters.
    ...(retired.length > 0 ? retired : availability),
    ...[...checkData(facts)].map((finding) => withHolderWarning(facts, finding)),
    ...(witness === undefined ? [] : checkSpace(facts, witness)),
    ...checkPrefixQuotas(facts),
    ...checkMemory(facts),
    ...checkDisks(facts),
    ...checkBackups(facts),
    ...checkSetup(facts),
    ...checkPostponed(facts),
  ];
  return merge(findings.filter((one) => !isExplained(one, findings)).sort((a, b) => rank(a) - rank(b)));
}
