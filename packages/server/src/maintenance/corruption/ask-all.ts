// Requests the hashes of all other members.
import { hex64 } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import { type AskHash, hashTimeoutMs, onlyFrom, type PeerHash } from '../../peer/requests/hash.ts';
import type { CheckedMember } from './checked-member.ts';

export interface Asking {
  readonly member: CheckedMember;
  readonly ask: AskHash;
  /** How long a member may take to return its hash, not counting the hashing. */
  readonly timeoutMs: number;
  readonly logger: Logger;
}

/**
 * The other members' hashes at a revision, or at their current ones for 0. Members that return no hash are logged and omitted.
 */
export async function askAll(asking: Asking, revision: number): Promise<Map<bigint, PeerHash>> {
  const { member, ask, logger } = asking;
  const timeoutMs = hashTimeoutMs(asking.timeoutMs, member.backend);
  const { memberId, clusterId } = member;
  const answers = new Map<bigint, PeerHash>();
  const questions = member.membership.members().map(async ({ id, peerURLs }) => {
    if (id === memberId || member.agreement.isForeign(id)) return;
    const response = await ask({ urls: peerURLs, clusterId, revision, timeoutMs, probe: false });
    const answer = onlyFrom(id, member.agreement.history(), response);
    if (answer.kind === 'hash') {
      // It may have turned out to have another history while it was hashing.
      if (!member.agreement.isForeign(id)) answers.set(id, answer.found);
      return;
    }
    logger.warn('a peer did not return its hash', {
      'remote-peer-id': hex64(id),
      'requested-revision': revision,
      error: answer.kind === 'failed' ? answer.error : `the revision is ${answer.kind}`,
    });
  });
  await Promise.all(questions);
  return answers;
}

/** Resolves once everything that is committed now has been applied here. */
export function readBarrier(member: Pick<CheckedMember, 'readBarrier'>): Promise<void> {
  return new Promise((resolve, reject) => {
    member.readBarrier({ cancelled: false, ready: resolve, failed: reject });
  });
}
