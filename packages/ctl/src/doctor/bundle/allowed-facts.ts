/** Filters the facts for a bundle. Its report is regenerated from them, so that a finding's text cannot reveal anything else. */
import { type MemberFacts, Metrics } from '@quorate/admin';
import { printableEndpoints } from '../../cli/advice.ts';
import type { Examination } from '../gather.ts';
import { allowedError, allowedFlags, allowedUrl } from './allowed.ts';

/** An endpoint whose member is unknown is named by its URL. */
export const allowedName = ({ name, url }: MemberFacts): string => (name === url ? allowedUrl(name) : name);

function allowedMember(member: MemberFacts, filter: (page: string) => string): MemberFacts {
  const { url, metrics, earlierMetrics, error, hashError, waiting, read, commandLine } = member;
  // This type lists every field, so a new field of MemberFacts is a compile error until it is handled here.
  const allowed: { [Name in keyof Required<MemberFacts>]: MemberFacts[Name] } = {
    id: member.id,
    isLearner: member.isLearner,
    isUnlisted: member.isUnlisted,
    isForeign: member.isForeign,
    isStatusOnly: member.isStatusOnly,
    intervalSeconds: member.intervalSeconds,
    clientPort: member.clientPort,
    peerPort: member.peerPort,
    connectMs: member.connectMs,
    clockOffsetMs: member.clockOffsetMs,
    hash: member.hash,
    clusterId: member.clusterId,
    certificateExpiryMs: member.certificateExpiryMs,
    name: allowedName(member),
    url: url && allowedUrl(url),
    httpUrl: member.httpUrl && allowedUrl(member.httpUrl),
    peerURLs: undefined,
    metrics: metrics && new Metrics(filter(metrics.text)),
    earlierMetrics: earlierMetrics && new Metrics(filter(earlierMetrics.text)),
    error: error && allowedError(error),
    hashError: hashError && allowedError(hashError),
    statusErrors: member.statusErrors?.map(allowedError),
    waiting: waiting && { state: waiting.state, reason: 'see its log' },
    // It may name a bucket or a path. The report then gives the problem's name from the metrics.
    witnessReason: undefined,
    read: read && 'error' in read ? { error: allowedError(read.error) } : read,
    commandLine: commandLine && allowedFlags(commandLine),
    // Needs no filtering: the names come from the flag table, and the values have been parsed.
    lackingFlags: member.lackingFlags,
    openPorts: member.openPorts?.map((port) => ({ kind: port.kind, url: allowedUrl(port.url) })),
  };
  return allowed;
}

/** Filters a note. Its text is written by `doctor` but may contain a URL, and may end with a colon and an error message. */
function allowedNote(note: string, urls: readonly string[]): string {
  const text = urls.reduce((result, url) => result.replaceAll(url, allowedUrl(url)), note);
  const [check = '', ...cause] = text.split(': ');
  return cause.length === 0 ? check : `${check}: ${allowedError(cause.join(': '))}`;
}

/** The scan of the store is left out, because it names prefixes. */
export function allowedExamination(
  { facts, unchecked }: Examination,
  endpoints: readonly string[],
  filter: (page: string) => string,
): Examination {
  const urls = [...endpoints, ...facts.members.flatMap(({ url }) => url ?? [])]
    .flatMap((url) => [url, printableEndpoints([url])])
    .filter((url) => url !== '')
    .sort((a, b) => b.length - a.length);
  return {
    facts: {
      members: facts.members.map((member) => allowedMember(member, filter)),
      nowMs: facts.nowMs,
      connection: { program: 'etcdctl', flags: { endpoints: endpoints.map(allowedUrl).join() } },
    },
    unchecked: unchecked.map((note) => allowedNote(note, urls)),
  };
}
