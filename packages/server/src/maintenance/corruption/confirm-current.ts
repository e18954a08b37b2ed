// The condition for a scheduled backup and for Maintenance.Snapshot. Stale or suspect data must not count as a success, nor
// replace a good backup.
import type { MemberApi } from '../../contracts/member-api.ts';
import { hasCorruptAlarm, UNKNOWN_MEMBER } from './alarm.ts';
import { readBarrier } from './ask-all.ts';

/** Resolves once the stores have every write that was acknowledged before the call. @throws Error (rejects) with the reason */
export async function confirmCurrent(
  member: Pick<MemberApi, 'readBarrier' | 'alarms' | 'memberId'>,
): Promise<void> {
  await readBarrier(member).catch((error: Error) => {
    throw new Error(`no quorum has confirmed that the member is current (${error.message})`);
  });
  if (hasCorruptAlarm(member, member.memberId) || hasCorruptAlarm(member, UNKNOWN_MEMBER))
    throw new Error('a CORRUPT alarm is active for this member');
}
