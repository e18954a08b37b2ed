// `--corrupt-check-time`: the leader periodically compares the members' data. If it differs, the leader raises the CORRUPT alarm,
// which stops writes in the cluster.
import { errors, hex64 } from '@quorate/base';
import type { PeerHash } from '../../peer/requests/hash.ts';
import { raiseCorruptAlarm } from './alarm.ts';
import { type Asking, askAll, readBarrier } from './ask-all.ts';
import { type Difference, differences } from './compare.ts';

/** Compares once, and raises the alarm for what differs. Rejects when the comparison was not possible. */
export async function compareData(asking: Asking): Promise<readonly Difference[]> {
  const { member, logger } = asking;
  const { memberId, kv } = member;
  const { hash, compactRevision, hashRevision, currentRevision } = await kv.hashByRevision(0);
  const own: PeerHash = { hash, compactRevision, revision: currentRevision };
  const answers = await askAll(asking, hashRevision);
  // Everything that the others had applied when they responded is committed, so after the barrier it is applied here too.
  await readBarrier(member);
  if (member.isStopping() || !member.isLeader()) throw errors.leaderChanged;
  const found = differences({
    localId: memberId,
    own,
    revision: member.revision(),
    compactRevision: kv.compactRevision,
    answers,
    members: member.membership.members().length,
  });
  for (const difference of found) report(asking, difference, own, answers.get(difference.id));
  logger.info('completed the periodic hash comparison', { 'number-of-peers-checked': answers.size });
  return found;
}

function report(
  { member, logger }: Asking,
  { id, reason }: Difference,
  own: PeerHash,
  peer: PeerHash | undefined,
): void {
  logger.error('found data inconsistency between members', {
    'member-id': hex64(id),
    reason,
    'leader-revision': own.revision,
    'leader-compact-revision': own.compactRevision,
    'leader-hash': own.hash,
    ...(peer === undefined
      ? {}
      : {
          'member-revision': peer.revision,
          'member-compact-revision': peer.compactRevision,
          'member-hash': peer.hash,
        }),
  });
  raiseCorruptAlarm(member, id, logger);
}
