// The ways in which a member has overruled an operator or broken an invariant of the lifecycle, each with a short runbook that shows it.
import type { Mutation } from '../../mutations.ts';

function mutation(name: string, file: string, find: string, replace: string, runbook: string): Mutation {
  const provoke = { seeds: 3, settings: { runbook } };
  return {
    name: `runbook: ${name}`,
    file: `server/dist/${file}.js`,
    find,
    replace,
    profile: 'mixed',
    provoke,
  };
}

export const RUNBOOK_MUTATIONS: readonly Mutation[] = [
  mutation(
    'empty members found a cluster without asking',
    'lifecycle/decision/without-data',
    'const isAtOwnUrl =',
    "if (true) return { action: 'found', cluster: plan, foundedWith: [] }; const isAtOwnUrl =",
    'found 0,1,2; wipe 1,2 offline',
  ),
  mutation(
    'a renamed copy serves under the ID of its source',
    'lifecycle/decision/with-data',
    'isSuspect && members.length > 1',
    'false',
    'found 0,1,2; neighbour 2 renamed',
  ),
  mutation(
    'members that were restored one by one start as separate clusters',
    'lifecycle/decision/first-start',
    'rivals.length === 0',
    'true',
    'found 0,1,2; restore 0,1,2 alone',
  ),
  mutation(
    'one restored member rolls the cluster back',
    'datadir/evidence/authority',
    'function isRestoredMajority(other, own) {',
    'function isRestoredMajority(other, own) { return true;',
    'found 0,1,2; restore 2 bare-offline',
  ),
  mutation(
    'a member that was added waits for the quorum that needs it',
    'lifecycle/decision/without-data',
    'if (vacancy !== undefined)',
    'if (false)',
    'found 0; add 1 voter',
  ),
  mutation(
    'a member that was added is removed and added again',
    'lifecycle/decision/vacancy',
    "place.name !== '' ||",
    'true ||',
    'found 0,1,2; add 3 voter',
  ),
  mutation(
    "an operator's learner promotes itself",
    'lifecycle/join/survey-route',
    'if (!isJoining(parts))',
    'if (false)',
    'found 0; add 1 learner',
  ),
  mutation(
    'a reboot undoes member update',
    'datadir/evidence/gate',
    'if (!step.hasMoved)',
    'if (false)',
    'found 0,1,2; move 0 reboot',
  ),
  mutation(
    'a clone takes the peer URL of its source',
    'datadir/evidence/gate',
    'if (!step.isConfigured)',
    'if (false)',
    'found 0,1,2; neighbour 1 clone',
  ),
  mutation(
    'an empty member joins the cluster that a copy names',
    'lifecycle/join/find-place',
    "role: 'hearsay'",
    "role: 'learned'",
    'found 0,1,2; neighbour 1 clone',
  ),
  mutation(
    'an empty member joins through a clone',
    'lifecycle/decision/trust',
    'if (isThere)',
    'if (true)',
    'found 0,1,2; neighbour 1 clone-early',
  ),
  mutation(
    "an empty member joins the cluster that a copy's peer names",
    'lifecycle/decision/trust',
    '&& lists(standing, [...this.#confirmed])',
    '',
    'found 0; neighbour 0 force-added',
  ),
  mutation(
    'a cluster gives way to a copy after member update',
    'datadir/evidence/history-rules',
    'export function isRecoveredCopy(own, other, listedUrls) {',
    'export function isRecoveredCopy(own, other, listedUrls) { return false;',
    'found 0,1,2; neighbour 1 force-misdirected',
  ),
  mutation(
    'a reverted founder makes the others set their data aside',
    'lifecycle/decision/judge-start',
    'standing.removed?.includes(own.memberId) ??',
    '',
    'found 0; add 1 voter; add 2 voter; revert 0; reboot 1,2',
  ),
];
