// What a running member does for a peer that runs --self-heal. It knows no HTTP, so the simulator calls it too.
import { type Clock, emptyBytes, errors, parseHex64, utf8Text } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type {
  AttestedPromotion,
  MemberStanding,
  RosterChange,
  SurvivorPosition,
} from '../../contracts/healing.ts';
import type { MemberApi, MembershipResult, RaftOp, ReadSink } from '../../contracts/member-api.ts';
import { contentsOf } from '../../datadir/evidence/sibling-rules.ts';
import { QUORUM_WAIT_MS } from '../limits.ts';

export interface HealingService
  extends Pick<MemberStanding, 'foundedWith' | 'acceptsChanges' | 'processToken' | 'maxLearners'> {
  /** Where this member's recovery started the new history. `contents` is the result of `contentsOf` at the end of the recovery. */
  readonly recovery?: (SurvivorPosition & { readonly contents?: string | undefined }) | undefined;
  readonly member: Pick<
    MemberApi,
    'memberId' | 'clusterId' | 'membership' | 'leaderId' | 'readBarrier' | 'v2' | 'backend' | 'witnessStatus'
  > & {
    readonly kv: { readonly revision: number };
    readonly agreement: Pick<MemberApi['agreement'], 'history' | 'recoveryPoints'> & {
      committed(): MemberStanding['committed'];
    };
    readonly fitness: { readonly sickness: object | undefined; readonly causes?: readonly string[] };
    readonly defragmentations: number;
    isPristine(): boolean;
  };
}

/** The promotion errors that are final, because they come from the leader's own check or from apply. */
const PROMOTION_VERDICTS: readonly unknown[] = [
  errors.learnerNotReady,
  errors.memberNotLearner,
  errors.memberNotFound,
];

export async function standingOf(
  { member, recovery, ...settings }: HealingService,
  clock: Clock,
): Promise<MemberStanding> {
  const hasQuorum = member.leaderId() !== 0n && (await confirmsQuorum(member, clock));
  const { clusterId, membership } = member;
  const { sickness, causes } = member.fitness;
  const recoveryPoints = member.agreement.recoveryPoints();
  const { state, isAlone, holder } = member.witnessStatus() ?? {};
  return {
    kind: 'member',
    clusterId,
    members: membership.members(),
    clusterVersion: membership.clusterVersion() ?? 'not_decided',
    history: member.agreement.history(),
    memberId: member.memberId,
    committed: member.agreement.committed(),
    removed: member.backend
      .range('members_removed', emptyBytes, undefined, 0)
      .flatMap(({ key }) => parseHex64(utf8Text(key)) ?? []),
    hasQuorum,
    isPristine: member.isPristine(),
    recovery: recovery && {
      ...recovery,
      isUnchanged:
        hasQuorum && recovery.contents === contentsOf(member.kv.revision, member.v2, member.backend),
    },
    ...(recoveryPoints.length > 0 && { recoveryPoints }),
    ...(sickness !== undefined && { isSick: true, ...(causes && { sickCauses: causes }) }),
    ...(member.defragmentations > 0 && { isDefragmenting: true }),
    ...(isAlone === true && { isAlone }),
    ...(state === 'peer-is-holder' && holder !== undefined && { waitsForHolder: holder.id }),
    ...settings,
  };
}

function confirmsQuorum(member: Pick<MemberApi, 'readBarrier'>, clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isConfirmed: boolean): void => {
      sink.cancelled = true;
      timer.cancel();
      resolve(isConfirmed);
    };
    const sink: ReadSink = { cancelled: false, ready: () => end(true), failed: () => end(false) };
    const timer = clock.setTimer(QUORUM_WAIT_MS, () => end(false));
    member.readBarrier(sink);
  });
}

/** The caller has been authenticated as a peer. @returns the members after the change @throws EtcdError (rejects) */
export async function changeRoster(
  member: Pick<MemberApi, 'propose'>,
  change: RosterChange,
): Promise<readonly ClusterMember[]> {
  const submit = (op: RaftOp): Promise<readonly ClusterMember[]> =>
    new Promise((resolve, reject) => {
      const done = (result: unknown): void => resolve((result as MembershipResult).members);
      member.propose(op, { cancelled: false, done, failed: reject });
    });
  const internal = { raw: undefined, requester: undefined };
  switch (change.kind) {
    case 'remove':
      return submit({ kind: 'memberRemove', request: { id: change.id }, ...internal });
    case 'addLearner':
      return submit({
        kind: 'memberAdd',
        request: { peerURLs: change.peerURLs, isLearner: true },
        ...internal,
      });
    case 'promote':
      try {
        return await submit({ kind: 'memberPromote', request: { id: change.id }, ...internal });
      } catch (error) {
        if (PROMOTION_VERDICTS.includes(error)) throw error;
        // A Go leader with auth rejects a forwarded promotion that has no token, but accepts the proposal itself.
        const request: AttestedPromotion = { id: change.id, isCaughtUp: true };
        return submit({ kind: 'memberPromote', request, ...internal });
      }
  }
}
