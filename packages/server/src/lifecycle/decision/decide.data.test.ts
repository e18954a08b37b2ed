// What becomes of data that is copied, reverted or damaged.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RelocatedData, type Standing, UnusableData } from '../../contracts/healing.ts';
import {
  DEFAULTS,
  damaged,
  empty,
  member,
  named,
  outcome,
  plan,
  REPLACES_A,
  seeing,
  silent,
  url,
} from '../testing/observations.ts';

test('a copy at another address runs only once the cluster lists it there', () => {
  const source = { ...plan.local, peerURLs: url('old') };
  const others = plan.members.filter(({ name }) => name !== 'a');
  const copy = { unusable: new RelocatedData(source, 'a copy'), clearHome: 'clear home' };
  const seen = (peer: Standing, old: Standing) =>
    outcome(seeing(peer, silent, copy, [{ role: 'learned', urls: url('old'), standing: old }]));
  const listing = member({ members: [...others, source] });
  assert.match(seen(listing, silent), /^wait.*"etcdctl member update \w+ --peer-urls=http:\/\/a:2380"/);
  assert.match(seen(listing, silent), /separate cluster.*--force-new-cluster/);
  assert.match(
    seen({ ...listing, hasQuorum: false }, silent),
    /^wait.*stop this member, clear home and start it again/,
  );
  assert.match(seen(listing, listing), /^wait.*is running/);
  assert.equal(seen(listing, empty('a')), 'restart');
  assert.equal(seen(member(), silent), 'restart');
  assert.equal(seen(member({ members: others }), silent), 'join, replacing []');
});

test('a copy starts if a peer without a quorum has recorded its move', () => {
  const source = { ...named('a')[0]!, peerURLs: url('old') };
  const copy = { ...DEFAULTS, unusable: new RelocatedData(source, 'a copy') };
  assert.equal(outcome(seeing(member({ hasQuorum: false }), silent, copy)), 'restart');
  const unmoved = member({ hasQuorum: false, members: [...named('b', 'c'), source] });
  assert.match(outcome(seeing(unmoved, silent, copy)), /^wait/);
});

test('a copy at its listed URL starts, even if its outdated flags name the URL of another process', () => {
  const stored = { ...named('a')[0]!, peerURLs: url('listed') };
  const running = member({ members: [...named('b', 'c'), stored] });
  const copy = { ...DEFAULTS, unusable: new RelocatedData(stored, 'a copy') };
  const withListed = (standing: Standing, twin: Standing): string => {
    const seen = seeing(running, silent, copy, [{ role: 'hearsay', urls: stored.peerURLs, standing }]);
    const peers = seen.peers.map((peer) => (peer.role === 'own' ? { ...peer, standing: twin } : peer));
    return outcome({ ...seen, peers });
  };
  for (const twin of [running, member({ clusterId: 7n, members: named('b') })]) {
    assert.equal(withListed(empty('a'), twin), 'restart');
    assert.match(withListed(silent, twin), /^wait: another process/);
  }
});

test("a process with another member's data waits for a quorum, but not for ever", () => {
  const unusable = new UnusableData('copied', 'it belongs to b');
  const stuck = member({ hasQuorum: false });
  assert.match(outcome(seeing(silent, stuck, { unusable })), /^wait/);
  assert.match(outcome(seeing(silent, stuck, { unusable, hasWaited: true })), /^exit: it belongs to b/);
  assert.equal(outcome(seeing(member(), member(), { unusable, hasWaited: true })), REPLACES_A);
});

test('a reverted member is replaced through a quorum, and restarts without one', () => {
  const unusable = new UnusableData('reverted', 'the log has lost entries');
  assert.equal(outcome(seeing(member(), member(), { unusable })), REPLACES_A);
  assert.equal(outcome(seeing(empty('b'), member({ hasQuorum: false }), { unusable })), 'restart');
});

test('a WAL without a store is replaced through a quorum, and replayed only by a member without peers', () => {
  const unusable = new UnusableData('no store', 'there is no store');
  assert.equal(outcome(seeing(member(), member(), { unusable })), REPLACES_A);
  const seen = seeing(silent, member({ hasQuorum: false }), { unusable });
  assert.match(outcome(seen), /^wait: there is no store.*start it once without --self-heal/);
  assert.equal(outcome({ ...seen, peers: seen.peers.slice(0, 1) }), 'restart');
});

test('damaged data is replaced through a quorum, and never leads to a new cluster', () => {
  const unusable = damaged;
  assert.equal(outcome(seeing(member(), member(), { unusable })), REPLACES_A);
  assert.match(outcome(seeing(empty('b'), empty('c'), { unusable })), /^wait: no peer has a cluster/);
  assert.equal(outcome(seeing(silent, silent, { unusable, peers: [] })), 'exit: the WAL is damaged');
});

test('a member that cannot read its WAL and has no cluster to join repeats the advice of its start', () => {
  const unusable = new UnusableData('damaged log', 'there is no WAL. Move the .wal files');
  for (const peers of [[empty('b'), empty('c')] as const, [silent, silent] as const])
    assert.match(
      outcome(seeing(...peers, { unusable })),
      /^wait: no peer has a cluster.*Move the \.wal files$/,
    );
});
