// When an empty member founds a cluster, and what it does without --self-heal.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberStanding, Standing } from '../../contracts/healing.ts';
import { historyOf } from '../testing/fixtures.ts';
import {
  DEFAULTS,
  damaged,
  empty,
  member,
  named,
  outcome,
  plan,
  pristine,
  REPLACES_A,
  seeing,
  silent,
  started,
  url,
  withoutStartOfA,
} from '../testing/observations.ts';
import { decide } from './decide.ts';
import type { Peer } from './observation.ts';

test('founds when all others are empty or founding, and remembers whom it saw', () => {
  assert.deepEqual(decide(seeing(empty('b'), empty('c'))), {
    action: 'found',
    cluster: plan,
    foundedWith: ['b', 'c'],
  });
  assert.equal(outcome(seeing(pristine, empty('c'))), 'found');
});

test('founds only after two equal surveys and the time to be dialled', () => {
  const previous = seeing(empty('b'), empty('earlier')).peers;
  assert.equal(outcome(seeing(empty('b'), empty('c'), { previous })), 'survey again');
  assert.equal(outcome(seeing(empty('b'), empty('c'), { hasListened: false })), 'survey again');
});

test('does not found without every member, and says who is missing', () => {
  assert.match(outcome(seeing(empty('b'), silent)), /^wait.*http:\/\/c:2380 does not respond \(refused\)/);
  assert.match(
    outcome(seeing(empty('b'), empty('c', 7n))),
    /^wait.*c:2380 is empty, and would found cluster 7/,
  );
  assert.match(outcome(seeing(empty('b'), empty('b'))), /^wait.*same process/);
  assert.match(outcome(seeing(empty('b'), empty('a'))), /^wait.*same process/);
  assert.match(outcome(seeing(empty('b'), empty('c'), { plan: 'it is not listed' })), /^wait.*not listed/);
  const caller: Peer = { role: 'learned', urls: url('d'), standing: silent };
  assert.match(outcome(seeing(empty('b'), empty('c'), {}, [caller])), /^wait.*d:2380/);
});

test('takes its founding ID in a running cluster only if a founder saw this very process', () => {
  assert.equal(outcome(seeing(member({ foundedWith: ['a'] }), silent)), 'found');
  assert.equal(outcome(seeing(member({ foundedWith: ['earlier'] }), silent)), REPLACES_A);
});

test('silent peers are not described as a new cluster', () => {
  assert.match(outcome(seeing(silent, silent)), /^wait: cannot tell yet whether a cluster exists/);
});

test('an archive that holds data prevents founding, but not joining', () => {
  assert.equal(outcome(seeing(empty('b'), empty('c'), { archive: 'unknown' })), 'inspect archive');
  assert.match(outcome(seeing(empty('b'), empty('c'), { archive: 'holds data' })), /^exit.*archive restore/);
  assert.equal(outcome(seeing(member(), member(), { archive: 'holds data' })), REPLACES_A);
});

test('no invitation makes a member with data, or of another plan, a founder', () => {
  const inviting = (fields: Partial<MemberStanding> = {}) => member({ foundedWith: ['a'], ...fields });
  assert.equal(outcome(seeing(inviting(), silent, { unusable: damaged })), REPLACES_A);
  assert.equal(outcome(seeing(inviting({ clusterId: 7n }), silent)), REPLACES_A);
  assert.equal(outcome(seeing(inviting({ members: named('b', 'c') }), silent)), 'join, replacing []');
});

test('without --self-heal, an empty member founds only once all have answered, and says how to do without one', () => {
  assert.equal(outcome(seeing(empty('b'), empty('c'), DEFAULTS)), 'found');
  assert.match(
    outcome(seeing(empty('b'), silent, DEFAULTS)),
    /^wait.*c:2380 does not respond.*leave them out of --initial-cluster/,
  );
  // An election has begun, but nobody has served.
  const history = { ...historyOf(1), id: undefined };
  const electing = member({ hasQuorum: false, history, members: plan.members });
  assert.equal(outcome(seeing(electing, empty('c'), DEFAULTS)), 'found');
  const restored = { ...electing, history: { ...history, kind: 'restored' as const } };
  assert.match(outcome(seeing(restored, empty('c'), DEFAULTS)), /^wait.*no quorum/);
});

test('without --self-heal, an empty member takes only a place that has never been used', () => {
  const late = member({ members: withoutStartOfA });
  assert.equal(outcome(seeing(late, silent, DEFAULTS)), 'take place');
  assert.match(
    outcome(seeing({ ...late, hasQuorum: false }, silent, DEFAULTS)),
    /^wait.*no quorum.*--initial-cluster-state existing/,
  );
  assert.match(outcome(seeing(late, member({ hasQuorum: false }), DEFAULTS)), /^exit.*its data is gone/);
  assert.match(
    outcome(seeing(member({ members: named('b', 'c') }), silent, DEFAULTS)),
    /^exit.*removed.*--join/,
  );
  assert.match(
    outcome(seeing(member({ clusterId: 7n, members: named('b') }), silent, DEFAULTS)),
    /^wait: cluster 7 .* is not the one/,
  );
});

test('an emptied member of a pair is told its cure by what the other one has learned from the witness', () => {
  const judge = (fields: Partial<MemberStanding>, rest = {}): string => {
    const other = member({ members: named('a', 'b'), hasQuorum: false, ...fields });
    return outcome(seeing(other, silent, { ...DEFAULTS, ...rest }));
  };
  assert.match(judge({}), /^wait.*30 s to reach a quorum/);
  assert.doesNotMatch(judge({}), /recover|remove/);
  assert.match(judge({ isAlone: true, hasQuorum: true }), /^exit.*otherwise replace it/);
  assert.match(
    judge({ waitsForHolder: plan.local.id }, { hasWaited: true }),
    /^exit.*only copy of acknowledged writes/,
  );
});

test('a replacement that loses its data too is told to remove its own ID, not the founding one', () => {
  const members = started.map((one) => (one.name === 'a' ? { ...one, id: 0xbeen } : one));
  assert.match(outcome(seeing(member({ members }), silent, DEFAULTS)), /^exit.*member remove bee"/);
  assert.match(
    outcome(seeing(member({ members, hasQuorum: false }), silent, DEFAULTS)),
    /^wait.*has lost its data/,
  );
  const added = members.map((one) => (one.name === 'a' ? { ...one, clientURLs: [] } : one));
  assert.match(
    outcome(seeing(member({ members: added }), silent, DEFAULTS)),
    /^exit: member bee has been added at .* --initial-cluster-state existing$/,
  );
});

test('a member whose data is gone is told to replace itself only through a quorum', () => {
  assert.match(
    outcome(seeing(member(), silent, DEFAULTS)),
    /^exit.*otherwise replace it: run "etcdctl member remove/,
  );
  const judge = (fields: Partial<MemberStanding> = {}): string =>
    outcome(seeing(member({ hasQuorum: false, ...fields }), silent, { ...DEFAULTS, hasWaited: true }));
  assert.match(
    judge(),
    /^exit.*Mount its volume.*has no quorum\. Start its other members.*start this member again$/,
  );
  const other = member({ clusterId: 7n, members: named('c') });
  assert.match(outcome(seeing(member({ hasQuorum: false }), other, DEFAULTS)), /^wait/);
  // A recovery removes this member, so the command would fail afterwards.
  assert.doesNotMatch(judge(), /member remove/);
  assert.match(judge({ sickCauses: ['files-lost'] }), /^exit.*save a snapshot of each now/);
});

test('a refusal ends its wait beside empty peers, but not beside a survivor that is starting', () => {
  const judge = (c: Standing): string => {
    const refused = { kind: 'waiting', token: 'b', founds: undefined } as const;
    const seen = seeing(refused, c, { ...DEFAULTS, lostData: 'its data is gone' });
    // It need not reach its own URL.
    const peers = seen.peers.map((peer) => (peer.role === 'own' ? { ...peer, standing: silent } : peer));
    return outcome({ ...seen, peers });
  };
  assert.equal(judge(empty('c')), 'exit: its data is gone');
  for (const fields of [{ isRestored: true }, { recovery: { historyId: 'c' } as never }])
    assert.match(judge({ kind: 'waiting', token: 'c', founds: undefined, ...fields }), /^wait/);
});
