// Through which quorum a member joins, whom it replaces, and which place it takes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hex64 } from '@quorate/base';
import { type MemberStanding, type Standing, UnusableData } from '../../contracts/healing.ts';
import { historyOf } from '../testing/fixtures.ts';
import {
  damaged,
  empty,
  member,
  named,
  outcome,
  plan,
  REPLACES_A,
  seeing,
  silent,
  started,
  url,
} from '../testing/observations.ts';
import type { Observation, Peer } from './observation.ts';

test('waits for a cluster without a quorum, and names recover', () => {
  assert.match(outcome(seeing(member({ hasQuorum: false }), empty('c'))), /^wait.*etcdutl recover/);
});

test('takes a majority of responding Go members for a quorum', () => {
  const go = member({ hasQuorum: undefined });
  assert.equal(outcome(seeing(go, go)), REPLACES_A);
  assert.match(outcome(seeing(go, silent)), /^wait.*no quorum/);
});

test('changes no membership through a quorum that confirms reads, but cannot write', () => {
  const sick = (cause: string) => member({ isSick: true, sickCauses: [cause] });
  assert.match(outcome(seeing(member(), sick('files-lost'))), /^wait.*no quorum.*recover/);
  for (const other of [sick('disk-full'), member({ isSick: true })])
    assert.equal(outcome(seeing(member(), other)), REPLACES_A);
});

test('does not advise a recovery if no running member has the files for it', () => {
  const lost = member({ isSick: true, sickCauses: ['files-lost'] });
  for (const other of [lost, silent, empty('c')]) {
    const said = outcome(seeing(lost, other));
    assert.match(said, /^wait: cluster \w+ at http:\/\/b:2380 has no quorum, and .* lost their files/);
    assert.match(said, /snapshot of each now.*restore the most up-to-date/);
    assert.doesNotMatch(said, /recover/);
  }
  assert.match(outcome(seeing(lost, member())), /^wait.*etcdutl recover/);
  const leaderless = member({ hasQuorum: false, isSick: true, sickCauses: ['no-leader'] });
  assert.match(outcome(seeing(leaderless, silent)), /^wait.*etcdutl recover/);
});

test('does not choose between two clusters', () => {
  assert.match(outcome(seeing(member(), member({ clusterId: 7n }))), /^wait.*different clusters/);
});

test('a new member removes nobody, and a namesake is removed only for its own URL or disk', () => {
  const others = plan.members.filter(({ name }) => name !== 'a');
  assert.equal(outcome(seeing(member({ members: others }), silent)), 'join, replacing []');
  const moved = member({ members: [...others, { ...plan.local, peerURLs: url('old') }] });
  const old = (standing: Standing): Peer[] => [{ role: 'learned', urls: url('old'), standing }];
  assert.equal(outcome(seeing(moved, moved)), 'survey again');
  assert.match(outcome(seeing(moved, moved, {}, old(silent))), /^wait.*may only be restarting/);
  assert.equal(outcome(seeing(moved, moved, {}, old(empty('a')))), REPLACES_A);
  const ownDisk = { unusable: damaged, diskOwner: plan.local.id };
  assert.equal(outcome(seeing(moved, moved, ownDisk, old(silent))), REPLACES_A);
  // The damaged files may be a copy.
  assert.match(
    outcome(seeing(moved, moved, { unusable: damaged }, old(silent))),
    new RegExp(`^wait.*"etcdctl member remove ${hex64(plan.local.id)}"`),
  );
  assert.match(outcome(seeing(moved, moved, {}, old(moved))), /^wait.*change --name/);
});

test('never removes a member that responds at its own peer URL', () => {
  const seen = seeing(member(), member());
  const peers = seen.peers.with(0, { role: 'own', urls: url('a'), standing: member() });
  assert.match(outcome({ ...seen, peers }), /^wait.*another process/);
});

test('claiming a peer URL removes its member only if the URL leads to this process', () => {
  const seen = seeing(member(), member());
  const peers = seen.peers.with(0, { role: 'own', urls: url('a'), standing: silent });
  assert.match(outcome({ ...seen, peers }), /^wait.*nothing shows that the URL leads to this process/);
  assert.equal(outcome({ ...seen, peers, dialledBy: [plan.clusterId] }), REPLACES_A);
});

test('a voter keeps its identity while no place is free for a learner', () => {
  const learner = { id: 7n, name: 'replica', peerURLs: url('d'), clientURLs: ['client'], isLearner: true };
  const beside = (fields: Partial<MemberStanding>, rest: Partial<Observation> = {}): string => {
    const peer = member({ members: [...started, learner], ...fields });
    return outcome(seeing(peer, peer, rest));
  };
  const advice = /^wait.*--max-learners is 1.*replica.*member promote 7.*member remove 7/;
  assert.match(beside({ maxLearners: 1 }, { maxLearners: 2 }), advice);
  assert.equal(beside({ maxLearners: 2 }, { maxLearners: 1 }), REPLACES_A);
  // Go etcd does not report its limit.
  assert.match(beside({}, { maxLearners: 1 }), advice);
  assert.equal(beside({ members: [...named('b', 'c'), learner] }, { maxLearners: 1 }), 'join, replacing []');
  const own = { ...learner, peerURLs: url('a') };
  assert.equal(beside({ members: [...named('b', 'c'), own], maxLearners: 1 }), 'join, replacing [7]');
});

test('a place that was added is taken, unless its member may have voted', () => {
  const place = { ...plan.local, id: 5n, name: '' };
  const listing = (hasQuorum: boolean, own = place) =>
    member({ hasQuorum, members: [...named('b', 'c'), own] });
  assert.equal(outcome(seeing(listing(true), silent)), 'take place');
  assert.equal(outcome(seeing(listing(false), listing(false))), 'take place');
  assert.match(outcome(seeing(listing(false), silent)), /^wait/);
  assert.equal(outcome(seeing(listing(false), silent, { mayFound: false })), 'take place');
  const newer = listing(false, { ...place, clientURLs: ['client'] });
  assert.match(outcome(seeing(listing(false), newer, { mayFound: false })), /^wait/);
  assert.equal(outcome(seeing(listing(true), silent, { unusable: damaged })), 'join, replacing [5]');
  assert.equal(outcome(seeing(listing(true), silent, { unusable: damaged, formerId: 4n })), 'take place');
  const learner = listing(true, { ...place, isLearner: true });
  assert.equal(outcome(seeing(learner, silent)), 'take place');
  assert.equal(outcome(seeing(learner, silent, { isJoining: true })), 'join, replacing [5]');
});

test('a place that the quorum needs is taken on old data, if the cluster has removed its member', () => {
  const members = [...named('b'), { ...plan.local, id: 5n, name: '' }];
  const removed = new UnusableData('removed', 'the member was removed');
  const after = (fields: Partial<MemberStanding>, own: Partial<Observation>): string =>
    outcome(seeing(member({ hasQuorum: false, members, ...fields }), silent, { formerId: 4n, ...own }));
  for (const unusable of [removed, damaged])
    assert.equal(after({ removed: [4n] }, { unusable }), 'take place');
  assert.equal(after({ hasQuorum: undefined }, { unusable: removed, formerId: undefined }), 'take place');
  const history = historyOf(1);
  const superseded = { unusable: new UnusableData('superseded', 'it is superseded'), history };
  assert.equal(after({ removed: [4n], history: historyOf(2, history) }, superseded), 'take place');
  // The peer may have been reverted, or belong to another cluster.
  for (const kept of [
    after({ removed: [] }, { unusable: removed }),
    after({ removed: [] }, { unusable: removed, formerId: 5n }),
    after({ removed: [4n], history: historyOf(2) }, { unusable: removed, history }),
  ])
    assert.match(kept, /^wait: the member was removed\..*move its old data aside/);
});

test('a place that any peer lists is never removed, and is taken only once all of them list it', () => {
  const place = { ...plan.local, id: 5n, name: '' };
  const lists = {
    added: [place],
    'added again': [{ ...place, id: 6n }],
    'not yet removed': named('a'),
    'not yet added': [],
  };
  for (const [b, ofB] of Object.entries(lists))
    for (const [c, ofC] of Object.entries(lists)) {
      const [first, second] = [ofB, ofC].map((own) =>
        member({ hasQuorum: undefined, members: [...named('b', 'c'), ...own] }),
      );
      const isListed = [b, c].some((list) => list.startsWith('added'));
      const expected = !isListed ? /^join/ : b === c ? /^take place/ : /^wait.*do not agree/;
      assert.match(outcome(seeing(first!, second!)), expected, `${b}, ${c}`);
    }
});
