// Findings about prefixes: the one that fills the store, those that are at their quotas, and quotas that differ.
import { OTHER, type PrefixQuota, type PrefixSpace, type Space, sum } from '../activity/activity.ts';
import { formatPercent, NEARLY_FULL_SHARE, usedShare } from '../activity/quotas.ts';
import { unescapeBytes } from '../bytes.ts';
import { shellCommand } from '../printed-command.ts';
import { checkAgain, topAt } from './commands.ts';
import {
  type ClusterFacts,
  type Finding,
  isQuorate,
  namesOf,
  type RespondingMember,
  responding,
} from './facts.ts';

/** These prefixes hold all keys, so a quota on them would stop every write, just like the store's quota. */
const ROOTS = ['/', '/registry/'];
/** Below this record size, suggest a limit on keys, because such records are mostly metadata, which a limit on bytes does not count. */
const SMALL_RECORD_BYTES = 256;

const sizeOf = ({ liveBytes, historyBytes }: PrefixSpace): number => liveBytes + historyBytes;

/** The longest prefix that holds over half of the records' bytes. */
function dominantPrefix({ total, prefixes }: Space): PrefixSpace | undefined {
  const rows = prefixes.filter(({ name }) => name !== OTHER);
  const names = rows.flatMap(({ name }) => [
    name,
    ...Array.from(name.matchAll(/[/:]/g), ({ index }) => name.slice(0, index + 1)),
  ]);
  return [...new Set(names)]
    .filter((name) => name !== '' && !ROOTS.includes(name))
    .sort((a, b) => b.length - a.length)
    .map((name) => {
      const under = rows.filter((row) => unescapeBytes(row.name).startsWith(unescapeBytes(name)));
      return { name, ...sum(under, ['keys', 'revisions', 'liveBytes', 'historyBytes']) };
    })
    .find((prefix) => sizeOf(prefix) > sizeOf(total) / 2);
}

/** A limit to suggest, which is at most the prefix's current usage. */
function suggestedLimit({ keys, liveBytes }: PrefixSpace): string {
  const roundDown = (count: number): number => count - (count % 10 ** Math.max(0, `${count}`.length - 2));
  if (liveBytes < SMALL_RECORD_BYTES * keys) return `${roundDown(keys)}keys`;
  const [unit, size] = liveBytes >= 10 * 2 ** 20 ? ['MiB', 2 ** 20] : ['KiB', 2 ** 10];
  return `${Math.max(1, roundDown(Math.floor(liveBytes / size)))}${unit}`;
}

/** Advice for a prefix that cannot get its own quota, because an existing quota overlaps it. */
function existingQuotaAdvice(quota: PrefixQuota, prefix: PrefixSpace): string {
  if (!quota.isEnforced) return 'only warns; restart the members with --prefix-quota-mode=enforce';
  if (!unescapeBytes(prefix.name).startsWith(unescapeBytes(quota.name)))
    return `overlaps ${prefix.name}; lower or widen that one in --prefix-quota`;
  const share = usedShare(quota);
  return share >= 1
    ? 'is full, so the prefix no longer grows'
    : `is only ${formatPercent(share)} used; lower it in --prefix-quota to stop the growth sooner`;
}

function capAdvice(prefix: PrefixSpace, { quotas }: Space): string {
  const bytes = unescapeBytes(prefix.name);
  const overlapping = quotas.filter(
    ({ name }) => bytes.startsWith(unescapeBytes(name)) || unescapeBytes(name).startsWith(bytes),
  );
  const [existing] = overlapping;
  if (overlapping.length > 1)
    return `The quotas on ${overlapping.map(({ name }) => name).join(', ')} overlap ${prefix.name}; lower them in --prefix-quota, or replace them all with one.`;
  if (existing !== undefined)
    return `The quota on ${existing.name} ${existingQuotaAdvice(existing, prefix)}.`;
  const escaped = prefix.name.replace(/^["' ]| $|[,=*\ufffd]/g, (character) =>
    Array.from(new TextEncoder().encode(character), (byte) => `\\x${byte.toString(16)}`).join(''),
  );
  const flag = shellCommand(['--prefix-quota', `${escaped}=${suggestedLimit(prefix)}`]);
  return `To stop the growth of ${prefix.name}, add ${flag} to the flags of every member.`;
}

/** Sentences for a finding about a store that is filling up, each with a leading space. Empty if no prefix dominates. */
export function describeDominantPrefix(facts: ClusterFacts): Pick<Finding, 'problem' | 'advice'> {
  const { space } = facts;
  const prefix = space && dominantPrefix(space);
  if (space === undefined || prefix === undefined) return { problem: '', advice: '' };
  const share = formatPercent(sizeOf(prefix) / sizeOf(space.total));
  const problem = ` The prefix ${prefix.name} holds ${share} of the data`;
  // A prefix quota does not limit history.
  if (prefix.historyBytes > prefix.liveBytes)
    return { problem: `${problem}, mostly as history.`, advice: '' };
  // Do not suggest --prefix-quota if there are Go members, which would not start with that flag.
  if (!responding(facts).every(isQuorate)) return { problem: `${problem}.`, advice: '' };
  return { problem: `${problem}.`, advice: ` ${capAdvice(prefix, space)}` };
}

function modeOf({ metrics }: RespondingMember): string {
  return metrics.samples('quorate_prefix_quota_exceeded_total')[0]?.labels['mode'] ?? 'enforce';
}

/** With authentication, the metrics show a prefix only as its position in --prefix-quota, so only the limits can be compared. */
function limitsOf({ metrics }: RespondingMember): string[] {
  return metrics
    .samples('quorate_prefix_quota_limit')
    .map(({ labels, value }) => `${labels['prefix']?.replace(/^#\d+$/, '')} ${value} ${labels['resource']}`)
    .sort();
}

/** Go members are left out, because they cannot be given the setting. */
function* checkSameQuotas(facts: ClusterFacts): Generator<Finding> {
  const members = responding(facts).filter(isQuorate);
  const groups = new Map<string, { readonly names: string[]; readonly summary: string }>();
  for (const member of members) {
    const [limits, mode] = [limitsOf(member), modeOf(member)];
    const count = `${limits.length} ${limits.length === 1 ? 'limit' : 'limits'}`;
    const setting = [mode, ...limits].join('\n');
    const group = groups.get(setting) ?? {
      names: [],
      summary: limits.length === 0 ? 'none' : `${count}, ${mode}`,
    };
    group.names.push(member.name);
    groups.set(setting, group);
  }
  if (groups.size < 2) return;
  const settings = Array.from(groups.values(), ({ names, summary }) => `${names.join(', ')} (${summary})`);
  yield {
    check: 'prefix-quotas-differ',
    severity: 'warning',
    members: namesOf(members),
    problem: `The prefix quotas differ between members: ${settings.join('; ')}.`,
    advice:
      'A write is checked only by the member that receives it. Give every member the same --prefix-quota and --prefix-quota-mode.',
    command: checkAgain(facts),
  };
}

export function* checkPrefixQuotas(facts: ClusterFacts): Generator<Finding> {
  yield* checkSameQuotas(facts);
  for (const member of responding(facts)) {
    const { metrics } = member;
    const isEnforced = modeOf(member) !== 'warn';
    for (const { labels, value: limit } of metrics.samples('quorate_prefix_quota_limit')) {
      const { prefix = '', resource } = labels;
      const used = metrics.sum(
        'quorate_prefix_quota_used',
        (of) => of['prefix'] === prefix && of['resource'] === resource,
      );
      const command = topAt(facts, member, '--space');
      if (used < NEARLY_FULL_SHARE * limit || command === undefined) continue;
      const numbering = /^#\d+$/.test(prefix)
        ? ' With authentication the quotas are numbered, and this command names them in that order.'
        : '';
      yield {
        check: 'prefix-quota',
        severity: 'warning',
        members: [member.name],
        problem: `The prefix ${prefix.replace(/\\(.)/g, '$1')} uses ${formatPercent(used / limit)} of its quota of ${resource}.`,
        advice: `${isEnforced ? 'Writes that exceed it fail.' : 'In warn mode, writes that exceed it succeed.'} Delete keys, or raise --prefix-quota on every member.${numbering}`,
        command,
      };
    }
  }
}
