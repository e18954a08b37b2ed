// What the comparison of data needs of the member.
import type { MvccStore } from '@quorate/storage';
import type { Agreement } from '../../contracts/agreement.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { SizedStore } from '../../contracts/startup.ts';

export type CheckedMember = Pick<
  MemberApi,
  | 'memberId'
  | 'clusterId'
  | 'membership'
  | 'alarms'
  | 'isLeader'
  | 'isStopping'
  | 'moveLeader'
  | 'onAlarm'
  | 'propose'
  | 'readBarrier'
  | 'revision'
> & {
  readonly kv: Pick<MvccStore, 'revision' | 'compactRevision' | 'hashByRevision' | 'compactionHashRevisions'>;
  readonly backend: SizedStore & Pick<MemberApi['backend'], 'damage'>;
  readonly agreement: Pick<Agreement, 'history' | 'isForeign' | 'digests' | 'onDigestMismatch'>;
};
