// A deliberate bug for each rule of --self-heal; see server/src/lifecycle/DESIGN.md.
import type { Mutation } from '../mutations.ts';
import type { Incident } from '../settings.ts';
import { RUNBOOK_MUTATIONS } from './runbooks/mutations.ts';

function mutation(
  name: string,
  file: string,
  find: string,
  replace: string,
  ...incidents: Incident[]
): Mutation {
  const provoke = {
    seeds: 20,
    settings: {
      selfHeal: true,
      members: name.includes('a sole ') ? 1 : name.includes('of five') ? 5 : 3,
      incidents,
    },
  };
  return {
    name: `self-heal: ${name}`,
    file: `server/dist/${file.startsWith('../') ? file.slice(3) : `lifecycle/${file}`}.js`,
    find,
    replace,
    profile: 'mixed',
    provoke,
  };
}

const FOUND = "{ action: 'found', cluster: seen.plan, foundedWith: [] }";

export const HEAL_MUTATIONS: readonly Mutation[] = [
  mutation(
    'a member with data does not restart',
    'join/survey-route',
    '&& hasData(parts.disk, parts.paths)',
    '&& false',
    'wipe',
  ),
  mutation(
    'empty members never found a cluster',
    'decision/without-data',
    '!seen.hasListened ||',
    'true ||',
    'wipe',
  ),
  mutation(
    'silent peers mean a new cluster',
    'decision/without-data',
    'if (missing.length > 0)',
    `if (missing.length > 0) return ${FOUND}; if (false)`,
    'wipe',
  ),
  mutation(
    'a wiped founder takes its old ID',
    'decision/without-data',
    'standing.foundedWith.includes(token) &&',
    '',
    'wipe',
  ),
  mutation(
    'the former identity stays',
    'join/find-place',
    'for (const removal of replaces)',
    'for (const removal of [])',
    'wipe',
  ),
  mutation(
    'the learner is not promoted',
    'join/survey-route',
    'if (!learner.member.isLearner())',
    'if (true)',
    'wipe',
  ),
  mutation('a damaged WAL ends the process', 'local-data', '!(cause instanceof WalError)', 'true', 'damage'),
  mutation(
    'old data is deleted',
    'local-data',
    'moveDirectory(disk, memberDir, ',
    'disk.removeTree(memberDir, ',
    'damage',
  ),
  mutation(
    'a cluster without a quorum is founded again',
    'decision/without-data',
    'if (established !== undefined)',
    `if (established !== undefined && typeof seen.plan !== 'string') return ${FOUND}; if (established)`,
    'recover',
  ),
  mutation(
    'data of a predecessor is not set aside',
    '../datadir/evidence/gate',
    "step.relation === 'successor' ||",
    '',
    'advice',
  ),
  mutation(
    'data of an unrelated history is set aside',
    'decision/without-data',
    'import { compareHistories }',
    "const compareHistories = (a, b) => compare(a, b).replace('unrelated', 'successor'); import { compareHistories as compare }",
    'refound',
    'revive',
  ),
  mutation(
    'the archive is ignored',
    'decision/without-data',
    "if (archive === 'holds data')",
    'if (false)',
    'restore',
  ),
  mutation(
    'a sole founder ignores who dials it',
    'join/find-place',
    'this.#callers.set(key, this.#parts.clock.nowMs());',
    '{}',
    'wipe',
  ),
  mutation(
    'a copy runs under the identity of its source',
    'decision/with-data',
    'if (!(isCopy || isRelocated) ||',
    'if (true ||',
    'copy',
  ),
  mutation(
    'a name is enough to remove a member',
    '../datadir/evidence/gate',
    "case 'name':",
    "case 'name': return undefined;",
    'namesake',
  ),
  mutation(
    'a fork in the same term goes unnoticed',
    '../datadir/evidence/history-rules',
    'const theirs = peer.lastRequest;',
    'const theirs = undefined; peer = { ...peer, terms: [] };',
    'fork',
  ),
  mutation(
    'a fork is forgotten when the log is compacted',
    '../member/history/term-starts',
    'recorded.filter',
    '[].filter',
    'lateFork',
  ),
  mutation(
    'reverted members outvote one that has committed more',
    '../member/history/vote-guard',
    'if (!mayHold(last, committed))',
    'if (false)',
    'revert',
  ),
  mutation(
    'a member votes after truncating a torn WAL tail',
    '../member/history/vote-guard',
    'return index === 0 ?',
    'return false ?',
    'tornTail',
  ),
  mutation(
    'a sole member does not start from its store',
    'bootstrap/create-member',
    'if (continuesFromStore === true)',
    'if (false)',
    'soleLostTail',
  ),
  mutation(
    'data is set aside without room for a new copy',
    'local-data',
    'if (freeBytes >= neededBytes)',
    'if (true)',
    'noRoom',
  ),
  mutation(
    'a member that has moved keeps its old peer URL',
    'join/survey-route',
    'if (!isFollowing)',
    'if (false)',
    'move',
  ),
  mutation(
    'a copy with the name of its source takes its place',
    'join/survey-route',
    'directory = judgeHome(parts)',
    "directory = 'original'",
    'copyElsewhere',
  ),
  mutation(
    'survivors that were recovered apart stay apart',
    'recover/sibling-watch',
    'if (winner === undefined)',
    'if (true)',
    'recoverApart',
  ),
  mutation(
    'a recovered survivor with writes of its own is set aside',
    '../datadir/evidence/sibling-rules',
    'b.isUnchanged === true &&',
    '',
    'recoverApart',
  ),
  mutation(
    'a refused recovery is not remembered',
    '../datadir/refusal',
    'if (refusal === undefined)',
    'if (true)',
    'recoverTooEarly',
  ),
  mutation(
    'recovered survivors ignore each other',
    'decision/first-start',
    'if (siblings.length === 0)',
    'if (true)',
    'recoverTwice',
  ),
  mutation(
    'a voter gives up its identity although a learner is in the way',
    'decision/without-data',
    'limit === undefined || learners.length < limit',
    'true',
    'advice',
  ),
  mutation(
    'the newer survivor of five sets its data aside without a warning',
    '../datadir/evidence/unrecovered-writes',
    'return points.find(',
    'return [].find(',
    'advice',
  ),
  {
    ...mutation(
      'doctor names the stale survivor of five',
      '',
      'candidates].sort((a, b) => commitIndexOf(b) - commitIndexOf(a)',
      'candidates].sort((a, b) => commitIndexOf(a) - commitIndexOf(b)',
      'advice',
    ),
    file: 'admin/dist/doctor/survivors.js',
  },
  ...RUNBOOK_MUTATIONS,
];
