import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type Ability, countVoters, majorityOf, Quorum, voteAmong } from './voters.ts';

interface Member {
  readonly isLearner: boolean;
  readonly isHolder: boolean;
  readonly ability: Ability;
}

const RUNS = { numRuns: 1000 };
const clusters = fc
  .tuple(
    fc.array(
      fc.record({
        isLearner: fc.constantFrom(false, false, false, true),
        ability: fc.constantFrom<Ability>('working', 'degraded', 'failed'),
      }),
      { maxLength: 7 },
    ),
    fc.nat(3),
  )
  .map(([members, holder]): Member[] =>
    members.map((member, at) => ({ ...member, isHolder: at === holder })),
  );

const isHolder = (member: Member): boolean => member.isHolder;
const works = ({ ability }: Member): boolean => ability === 'working';
const replicates = ({ ability }: Member): boolean => ability !== 'failed';

function subsetsOf(members: readonly Member[]): Member[][] {
  return members.reduce<Member[][]>((sets, member) => sets.flatMap((set) => [set, [...set, member]]), [[]]);
}

/** A side serves if it has more voters than the other side, or the holder of a pair. */
function naivelyServes(members: readonly Member[], side: readonly Member[]): boolean {
  const inside = side.filter(({ isLearner }) => !isLearner);
  const outside = members.filter((member) => !member.isLearner && !side.includes(member));
  return inside.length > outside.length || (inside.length + outside.length === 2 && inside.some(isHolder));
}

test('every side of a partition serves as in a naive model, and never both', async () => {
  await fc.assert(
    fc.property(clusters, (members) => {
      const quorum = new Quorum(members, isHolder);
      for (const side of subsetsOf(members)) {
        const isInside = (member: Member): boolean => side.includes(member);
        const rest = members.filter((member) => !isInside(member));
        assert.equal(quorum.canServe(isInside), naivelyServes(members, side));
        assert.equal(quorum.canServeWithout(isInside), naivelyServes(members, rest));
        assert.ok(!quorum.canServe(isInside) || !quorum.canServeWithout(isInside));
      }
    }),
    RUNS,
  );
});

test('a cluster survives one failure fewer than the smallest set that stops it', async () => {
  await fc.assert(
    fc.property(clusters, (members) => {
      const up = members.filter(works);
      const fatal = subsetsOf(up).filter((rest) => !naivelyServes(members, rest));
      const fewest = Math.min(...fatal.map((rest) => up.length - rest.length));
      assert.equal(new Quorum(members, isHolder).failuresSurvived(works), Math.max(0, fewest - 1));
    }),
    RUNS,
  );
});

test('a degraded voter helps to commit, but not to accept every write', async () => {
  await fc.assert(
    fc.property(clusters, (members) => {
      const { hasQuorum, canCommit } = countVoters(members, ({ ability }) => ability, isHolder);
      assert.equal(hasQuorum, naivelyServes(members, members.filter(works)));
      assert.equal(canCommit, naivelyServes(members, members.filter(replicates)));
    }),
    RUNS,
  );
});

test('a majority and a vote are won by the larger side, whoever holds the record', async () => {
  await fc.assert(
    fc.property(clusters, (members) => {
      const plain = members.map((member) => ({ ...member, isHolder: false }));
      assert.equal(majorityOf(members).canServe(works), naivelyServes(plain, plain.filter(works)));
      const agreeing = members.filter(works).length;
      assert.equal(voteAmong(members.length).isWonBy(agreeing), agreeing > members.length - agreeing);
    }),
    RUNS,
  );
});
