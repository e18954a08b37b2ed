// What the comparison of data needs of the member.
import type { HasAgreement } from '../../contracts/agreement.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { SizedStore } from '../../contracts/startup.ts';

export type CheckedMember = Pick<
  MemberApi,
  | 'memberId'
  | 'clusterId'
  | 'kv'
  | 'membership'
  | 'alarms'
  | 'isLeader'
  | 'isStopping'
  | 'moveLeader'
  | 'onAlarm'
  | 'propose'
  | 'readBarrier'
  | 'revision'
> &
  HasAgreement & { readonly backend: SizedStore & Pick<MemberApi['backend'], 'damage'> };
