// Whether a member may run on its usable data. It may not if the data is another member's, or if it would replace a cluster that
// has more writes.
import { majorityOf } from '@quorate/admin/voters';
import { coverageMark, FatalError, hex64 } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { RelocatedData, rosterIn, UnusableData } from '../../contracts/healing.ts';
import { hasStarted, sharesUrl } from '../../datadir/evidence/authority.ts';
import { clearAdvice } from '../../datadir/record.ts';
import { FORCE_ATTEMPT_MS, FORCE_ATTEMPTS } from '../limits.ts';
import { judgeFirstStart } from './first-start.ts';
import { runningMajority } from './running-majority.ts';
import { type OpenedData, type StoppedData, unasked, urlsOf, type Verdict } from './stored-data.ts';

const START: Verdict = { action: 'start' };

export function judgeOpenedData(seen: OpenedData): Verdict {
  return (seen.forces ? judgeRepeatedForce(seen) : judgeIdentity(seen)) ?? judgeFirstStart(seen) ?? START;
}

export function judgeRecovery({ memberId, members, responses, advice }: StoppedData): Verdict {
  const own = urlsOf(members.filter(({ id }) => id === memberId));
  const majority = runningMajority(responses, own, urlsOf(members));
  if (!Array.isArray(majority)) return majority;
  if (majority.length === 0) return START;
  const reason = `the quorum is not lost: a majority of the members is running (${majority.join(', ')}), and their newer writes would be lost; nothing was changed. ${advice}. To replace their data with this member's, stop them first. To make a separate copy, use "etcdutl export" and "etcdutl snapshot restore"`;
  return { action: 'refuse', error: new FatalError(reason) };
}

/**
 * Catches a data directory that was copied from another member. Two processes with one ID could each vote in the same term.
 *
 * etcd ignores --name and the --initial-* flags after the first start, so they may be outdated. Without --self-heal, the flags
 * therefore prove a copy only if they match another member's name and peer URL. Any other sign of a copy makes the member ask its peers.
 */
function judgeIdentity(seen: OpenedData): Verdict | undefined {
  const { name, peerURLs, memberId, members, directory, mayReplace } = seen;
  const own = members.find(({ id }) => id === memberId);
  if (own === undefined && members.length > 0)
    coverageMark('a member restarts before it has applied its own addition');
  const isAtOwnUrl = (member: ClusterMember): boolean => sharesUrl(member.peerURLs, peerURLs);
  if (own === undefined || isAtOwnUrl(own)) return undefined;
  const isRenamed = own.name !== '' && own.name !== name;
  const namesOther = members.some((member) => member.name === name && isAtOwnUrl(member));
  const hasCompany = members.length > 1 || sharesUrl(own.peerURLs, seen.configured.flat());
  const isCopy = mayReplace ? namesOther || (isRenamed && hasCompany) : namesOther && isRenamed;
  // --self-heal has its own evidence for a move; see ../join/follow-move.ts.
  const isSuspect =
    directory === 'copy' ||
    (directory === 'original' && isRenamed) ||
    (directory === 'unknown' && !mayReplace);
  const isRelocated = isSuspect && members.length > 1;
  if (!(isCopy || isRelocated) || seen.isAtListedAddress === true) return undefined;
  if (seen.isAtListedAddress === undefined) return { action: 'resolve', listed: own.peerURLs };
  const { dataDir } = seen.paths;
  if (!isCopy) {
    // No quorum could record the move of a sole voter whose learners have never run, so only a response holds it back.
    const isAlone = members.every((member) => member === own || (member.isLearner && !hasStarted(member)));
    if (directory === 'unknown' && isAlone && runningAt(seen, urlsOf(members)) === undefined)
      return unasked(seen.responses, urlsOf(members));
    const reason = `${dataDir} ${directory === 'copy' ? 'is' : 'may be'} a copy of the data of member ${hex64(memberId)} at ${own.peerURLs}, but this process is at ${peerURLs}`;
    return { action: 'refuse', error: new RelocatedData(own, reason, members) };
  }
  const reason =
    `${dataDir} belongs to member ${hex64(memberId)} (${own.name} at ${own.peerURLs}), but this process is ${name} at ${peerURLs}. ` +
    'If the directory is a copy, move it aside and replace this member; otherwise correct --name and --initial-advertise-peer-urls';
  return { action: 'refuse', error: new UnusableData('copied', reason) };
}

/** The first of the URLs at which a member of this cluster has responded. */
function runningAt({ clusterId, responses }: OpenedData, urls: readonly string[]): string | undefined {
  return urls.find((url) => rosterIn(responses.get(url)?.standing)?.clusterId === clusterId);
}

/**
 * Catches a --force-new-cluster that was left in the configuration. For example, an operator recovers A with it and adds B and C. A's
 * next restart would remove both, and lose the writes that A has not received.
 */
function judgeRepeatedForce(seen: OpenedData): Verdict | undefined {
  const { memberId, members, responses, mayReplace } = seen;
  const urls = urlsOf(members.filter(({ id }) => id !== memberId));
  if (urls[0] === undefined || seen.record.forced === undefined) return undefined;
  const clear = clearAdvice(seen.paths, 'forced');
  const refuse = (reason: string): Verdict => ({
    action: 'refuse',
    error: new FatalError(
      `--force-new-cluster has already acted on member ${hex64(memberId)}, and ${reason}`,
    ),
    ...(mayReplace && { changes: { forced: 'refused' } }),
  });
  const running = runningAt(seen, urls);
  if (running !== undefined)
    return refuse(
      `would now remove the running member at ${running}: remove the flag. To use it again on purpose, stop the other members first${mayReplace ? `, and ${clear}` : ''}`,
    );
  const attempts = responses.get(urls[0])?.times ?? 0;
  if (attempts < FORCE_ATTEMPTS) return { action: 'ask', urls, afterMs: attempts && FORCE_ATTEMPT_MS };
  // No member responds. If the others form a quorum, they may have committed writes that this member lacks. With --self-heal they
  // would rejoin automatically, and those writes would be lost without an error.
  if (!mayReplace || !majorityOf(members).canServe((voter) => voter.id !== memberId && hasStarted(voter)))
    return undefined;
  return refuse(
    `the members at ${urls.join(', ')} may have newer writes, although they do not respond: remove the flag. If they are lost for good, ${clear} and start again`,
  );
}
