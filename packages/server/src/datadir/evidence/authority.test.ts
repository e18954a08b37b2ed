// Who may replace a cluster, for one to five voters in every state.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations, sequences } from '@quorate/base/testing';
import { computeClusterId, type History } from '@quorate/storage';
import { type PeerReport, stoppedReport } from '../../contracts/peer-report.ts';
import {
  type ClusterView,
  displaces,
  fewFounders,
  isGrownMinority,
  isRestoredMinority,
  overrules,
} from './authority.ts';
import { rejectionOf, verdictOf } from './history-rules.ts';

/** The number of voters, and the fewest that are a majority. */
const QUORUMS = [
  [1, 1],
  [2, 2],
  [3, 2],
  [4, 3],
  [5, 3],
] as const;

const history = (kind: History['kind'], id: string, ...ancestors: string[]): History => ({
  kind,
  origin: id,
  id,
  ancestors,
  beganMs: ancestors.length,
});
const HISTORIES = {
  older: history('restored', 'older'),
  same: history('restored', 'own', 'older'),
  restored: history('restored', 'new', 'own', 'older'),
  recovered: history('recovered', 'new', 'own', 'older'),
  refounded: history('founded', 'other'),
  'restored from another cluster': history('restored', 'other'),
  unknown: undefined,
};

const member = (url: string, fields = {}): ClusterView['members'][number] => ({
  peerURLs: [url],
  clientURLs: [url],
  isLearner: false,
  ...fields,
});

/** What the other cluster has at each voter's address. It also runs at a learner's address and at a new one, which count for nothing. */
const layouts = QUORUMS.flatMap(([voters, quorum]) =>
  sequences(['nothing', 'unstarted', 'started'], voters).map((states) => ({
    states,
    isMajority: states.filter((state) => state === 'started').length >= quorum,
    own: {
      clusterId: 1n,
      history: HISTORIES.same,
      members: [
        ...states.map((_, at) => member('', { peerURLs: [`${at}`, `second ${at}`] })),
        member('learner', { isLearner: true }),
      ],
    },
    members: [
      ...states.flatMap((state, at) =>
        state === 'nothing' ? [] : member(`${at}`, state === 'started' ? {} : { clientURLs: [] }),
      ),
      member('learner'),
      member('elsewhere'),
    ],
  })),
);

test('only a recovery of this cluster, or a successor that runs in place of most voters, overrules it', () => {
  for (const {
    layout,
    other: [name, history],
    clusterId,
  } of combinations({ layout: layouts, other: Object.entries(HISTORIES), clusterId: [1n, 2n] })) {
    const { own, members, states, isMajority } = layout;
    const other = { clusterId, history, members };
    const where = `${name}, cluster ${clusterId}: ${states}`;
    const isOrdered =
      name === 'recovered' ? clusterId === 1n || isMajority : name === 'restored' && isMajority;
    assert.equal(displaces(other, own), isMajority, where);
    assert.equal(overrules(other, own), isOrdered, where);
    assert.equal(isRestoredMinority(other, ['0'], own), name.startsWith('restored') && !isMajority, where);
    assert.equal(isRestoredMinority(other, ['elsewhere'], own), false, where);
  }
});

test('members that have joined a restore count only if a majority was restored', () => {
  const local = { termAt: () => 2, isVouchedFor: () => false };
  // The restore names the first members, and is run on the first of those. All but the last member then run in it.
  for (const [voters, named, restored, isOrdered] of [
    [3, 1, 1, false],
    [3, 2, 2, true],
    [3, 3, 2, true],
    [4, 2, 2, false],
    [5, 1, 1, false],
    [5, 2, 2, false],
    [5, 3, 2, false],
    [5, 3, 3, true],
    [5, 5, 3, true],
  ] as const) {
    const where = `${restored} of ${named} in place of ${voters}`;
    const ids = Array.from({ length: voters }, (_, at) => BigInt(at + 1));
    const clusterId = computeClusterId(ids.slice(0, named));
    const started = ids.slice(0, -1).map((id, at) => (at < restored ? id : id + 100n));
    const membersOf = (all: bigint[]) => all.map((id, at) => member(`${at}`, { id }));
    const own = { clusterId, history: HISTORIES.same, members: membersOf(ids) };
    const other = {
      clusterId,
      history: HISTORIES.restored,
      members: membersOf(started),
      removed: ids.slice(restored, named),
    };
    assert.deepEqual([overrules(other, own), isGrownMinority(other, own)], [isOrdered, !isOrdered], where);
    assert.equal(isRestoredMinority(other, ['0'], own), false, 'empty members go on joining');

    const last = { ...stoppedReport(BigInt(voters), clusterId, own.history), isFresh: false, started: ids };
    const responses = started.map((memberId, at) => {
      const report = { ...last, memberId, history: other.history, started };
      return [ids[at]!, { report, rejection: rejectionOf(last, report, local) }] as const;
    });
    assert.equal(
      verdictOf(last, voters, new Map(responses))?.reason,
      isOrdered ? 'superseded' : undefined,
      where,
    );
  }
  const many = Array.from({ length: 100 }, (_, at) => BigInt(at));
  assert.deepEqual(fewFounders(1n, many, 7), [], 'an abandoned search proves nothing');
});

test('a member without a history is never overruled, and does not take its own cluster for a restored minority', () => {
  for (const { layout, clusterId } of combinations({ layout: layouts, clusterId: [1n, 2n] })) {
    const own = { ...layout.own, history: undefined };
    const other = { clusterId, history: HISTORIES.restored, members: layout.members };
    assert.equal(overrules(other, own), false);
    assert.equal(isRestoredMinority(other, ['0'], own), clusterId === 2n && !layout.isMajority);
  }
});

test('a running member stops for a recovery or a majority, and never for a minority or for silence', () => {
  const local = { termAt: () => 2, isVouchedFor: () => false };
  const peerStates = ['silent', 'same', 'older', 'forked', 'refounded', 'restored', 'recovered'] as const;
  for (const [voters, quorum] of QUORUMS) {
    for (const peers of sequences(peerStates, voters - 1)) {
      const states = ['same' as const, ...peers];
      const idsIn = (...wanted: string[]): bigint[] =>
        states.flatMap((state, at) => (wanted.includes(state) ? [BigInt(at + 1)] : []));
      const [own, ...reports] = states.flatMap((state, at): PeerReport[] => {
        if (state === 'silent') return [];
        const report = stoppedReport(BigInt(at + 1), 1n, HISTORIES[state === 'forked' ? 'same' : state]);
        return [
          {
            ...report,
            isFresh: false,
            started: idsIn(state),
            appliedIndex: 5,
            appliedTerm: state === 'forked' ? 3 : 2,
          },
        ];
      });
      const responses = new Map(
        reports.map((report) => [report.memberId, { report, rejection: rejectionOf(own!, report, local) }]),
      );
      let expected: string | undefined;
      if (peers.includes('recovered') || idsIn('restored').length >= quorum) expected = 'superseded';
      else if (idsIn('forked', 'refounded', 'restored').length >= quorum)
        expected = peers.includes('forked') ? 'forked' : 'outvoted';
      assert.equal(verdictOf(own!, voters, responses)?.reason, expected, String(states));
    }
  }
});
