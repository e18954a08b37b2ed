// Raises and clears the CORRUPT alarm through the log.
import { type EtcdError, hex64 } from '@quorate/base';
import { AlarmAction, AlarmRequest, AlarmType } from '@quorate/proto';
import type { Logger } from '../../contracts/logger.ts';
import type { CheckedMember } from './checked-member.ts';

/** The member ID of the alarm when members differ but no version of the data has a majority. */
export const UNKNOWN_MEMBER = 0n;

export function hasCorruptAlarm(member: Pick<CheckedMember, 'alarms'>, id: bigint): boolean {
  return member.alarms().some(({ memberID, alarm }) => memberID === id && alarm === AlarmType.CORRUPT);
}

/** Raises the alarm for a member, unless it is already raised. If the proposal fails, the next comparison tries again. */
export function raiseCorruptAlarm(member: CheckedMember, id: bigint, logger: Logger): void {
  if (!hasCorruptAlarm(member, id)) propose(member, id, AlarmAction.ACTIVATE, 'raise', logger);
}

/** Clears the alarm of a member. */
export function lowerCorruptAlarm(member: CheckedMember, id: bigint, logger: Logger): void {
  propose(member, id, AlarmAction.DEACTIVATE, 'lower', logger);
}

function propose(member: CheckedMember, id: bigint, action: AlarmAction, verb: string, logger: Logger): void {
  const request = AlarmRequest.create({ action, memberID: id, alarm: AlarmType.CORRUPT });
  member.propose(
    { kind: 'alarm', request, raw: undefined, requester: undefined },
    {
      cancelled: false,
      done: () => {},
      failed: (error: EtcdError) =>
        logger.warn(`failed to ${verb} the alarm`, { 'member-id': hex64(id), error: error.message }),
    },
  );
}
