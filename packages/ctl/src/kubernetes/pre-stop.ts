// Decides whether a member whose pod has been deleted may stop. Kubernetes' RollingUpdate deletes the pod with the highest
// ordinal even if another member is down, but the member keeps voting for as long as its preStop hook runs.

import { majorityOf } from '@quorate/admin/voters';

/** What a pod has just observed of another voting member. */
export interface Voter {
  readonly name: string;
  readonly isReady: boolean;
  /** Its own preStop hook is running. */
  readonly isStopping: boolean;
}

export interface StopDecision {
  readonly mayStop: boolean;
  readonly reason: string;
  /** Later observations do not change this decision. */
  readonly isFinal?: boolean;
}

/** @param witnessState this member's `quorate_witness_state`, if it has a witness */
export function decideStop(
  self: string,
  others: readonly Voter[],
  witnessState?: string,
  previous?: StopDecision,
): StopDecision {
  if (previous?.isFinal) return previous;
  if (others.length === 0) return { mayStop: true, reason: 'no other member votes' };
  const quorum = majorityOf([{ name: self, isReady: true, isStopping: true }, ...others]);
  const ready = others.filter(({ isReady }) => isReady);
  // Members that are deleted together stop in descending order of name, so one with a lower name stays until this one has
  // stopped.
  const staying = ready.filter(({ name, isStopping }) => !isStopping || name < self);
  if (quorum.canServe((voter) => staying.includes(voter)))
    return { mayStop: true, reason: 'the other members have a quorum' };
  // The last member of a pair goes on alone and stays ready, so it must remember that its peer was deleted with it.
  const isPair = others.length === 1 && witnessState !== undefined;
  if (quorum.canServe(({ isReady }) => isReady) && ready.every(({ isStopping }) => isStopping))
    return { mayStop: true, reason: 'the whole cluster is shutting down', isFinal: isPair };
  if (isPair)
    return witnessState === 'protected' && ready.length === 1
      ? { mayStop: true, reason: 'the other member can go on alone' }
      : { mayStop: false, reason: 'the other member could not go on alone; etcdctl doctor says why' };
  const missing = others.filter((voter) => !staying.includes(voter)).map(({ name }) => name);
  const awaited = others.length === 1 ? 'a third member votes' : `${missing.join(' or ')} is ready`;
  return { mayStop: false, reason: `the quorum needs this member until ${awaited}` };
}
