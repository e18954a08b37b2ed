import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { hex64 } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { foundCluster, type History } from '@quorate/storage';
import { type MemberStanding, RelocatedData, type Standing, UnusableData } from '../../contracts/healing.ts';
import { historyOf } from '../testing/fixtures.ts';
import { decide } from './decide.ts';
import { judgeStart } from './judge-start.ts';
import type { Observation, Peer } from './observation.ts';
import { Trust } from './trust.ts';

const url = (name: string): string[] => [`http://${name}:2380`];
const plan = foundCluster(new Map(['a', 'b', 'c'].map((name) => [name, url(name)])), 'token', 'a');
const started = plan.members.map((one) => ({ ...one, clientURLs: ['client'] }));
const named = (...names: string[]) => started.filter(({ name }) => names.includes(name));
const silent: Standing = { kind: 'silent', reason: 'refused' };
const empty = (token: string, founds = plan.clusterId): Standing => ({ kind: 'waiting', token, founds });
const member = (fields: Partial<MemberStanding> = {}): MemberStanding => ({
  kind: 'member',
  clusterId: plan.clusterId,
  members: started,
  history: undefined,
  hasQuorum: true,
  isPristine: false,
  foundedWith: [],
  acceptsChanges: false,
  ...fields,
});
const pristine = member({ hasQuorum: false, isPristine: true });
const damaged = new UnusableData('damaged log', 'the WAL is damaged');

/** What member `a` sees of `b` and `c`, twice in a row. */
function seeing(b: Standing, c: Standing, rest: Partial<Observation> = {}, more: Peer[] = []): Observation {
  const peers: Peer[] = [
    { role: 'own', urls: url('a'), standing: empty('a') },
    { role: 'founder', urls: url('b'), standing: b },
    { role: 'founder', urls: url('c'), standing: c },
    ...more,
  ];
  const own = {
    mayReplace: true,
    mayFound: true,
    name: 'a',
    token: 'a',
    unusable: undefined,
    history: undefined,
    plan,
  };
  return { ...own, peers, previous: peers, hasListened: true, archive: 'empty', ...rest };
}

function outcome(seen: Observation): string {
  const decision = decide(seen);
  if (decision.action === 'join') return `join, replacing [${decision.replaces.map(({ id }) => id)}]`;
  return 'reason' in decision ? `${decision.action}: ${decision.reason}` : decision.action;
}

const REPLACES_A = `join, replacing [${plan.local.id}]`;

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

test("a process with another member's data waits for a quorum, but not for ever", () => {
  const unusable = new UnusableData('copied', 'it belongs to b');
  const stuck = member({ hasQuorum: false });
  assert.match(outcome(seeing(silent, stuck, { unusable })), /^wait/);
  assert.match(outcome(seeing(silent, stuck, { unusable, hasWaited: true })), /^exit: it belongs to b/);
  assert.equal(outcome(seeing(member(), member(), { unusable, hasWaited: true })), REPLACES_A);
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

test('silent peers are not described as a new cluster', () => {
  assert.match(outcome(seeing(silent, silent)), /^wait: cannot tell yet whether a cluster exists/);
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

test('an archive that holds data prevents founding, but not joining', () => {
  assert.equal(outcome(seeing(empty('b'), empty('c'), { archive: 'unknown' })), 'inspect archive');
  assert.match(outcome(seeing(empty('b'), empty('c'), { archive: 'holds data' })), /^exit.*archive restore/);
  assert.equal(outcome(seeing(member(), member(), { archive: 'holds data' })), REPLACES_A);
});

const history = (id: string, ...ancestors: string[]): History => ({
  kind: 'recovered',
  origin: id,
  id,
  ancestors,
  beganMs: 1,
});
const [old, next, other] = [history('1'), history('2', '1'), history('3')];

test('data is set aside only for a cluster that continues its history', () => {
  const own = { unusable: new UnusableData('superseded', 'superseded'), history: old };
  assert.equal(outcome(seeing(member({ history: next }), member({ history: old }), own)), REPLACES_A);
  assert.match(
    outcome(seeing(member({ history: next, hasQuorum: false }), member({ history: old }), own)),
    /^wait/,
  );
  for (const unusable of [own.unusable, damaged])
    assert.match(
      outcome(seeing(member({ history: other }), silent, { ...own, unusable })),
      /^exit.*leaves it alone/,
    );
  assert.match(
    outcome(seeing(member({ history: old }), member({ history: other }))),
    /^wait.*different clusters/,
  );
});

test('a peer that has not learned its history yet does not prove that the cluster is unrelated', () => {
  const own = { unusable: new UnusableData('superseded', 'superseded'), history: old };
  assert.match(outcome(seeing(member(), silent, own)), /^wait.*c:2380 does not respond/);
  assert.match(outcome(seeing(member(), member(), own)), /^exit.*leaves it alone/);
});

const restored = (...names: string[]) =>
  member({ clusterId: 7n, history: { ...next, kind: 'restored' }, members: named(...names) });

test('an empty member does not give a restored minority its majority', () => {
  assert.equal(outcome(seeing(member({ history: old }), restored('c'))), REPLACES_A);
  const survivor = member({ history: old, hasQuorum: false });
  assert.match(outcome(seeing(survivor, restored('c'))), /^wait: http:..c:2380 was restored from a backup/);
  assert.equal(outcome(seeing(empty('b'), restored('c'))), 'join, replacing []');
});

test('a restored minority is not joined when a member of the old cluster falls silent', () => {
  const after = (lastResponse: Standing, c = restored('c')): string => {
    const seen = seeing(silent, c);
    const peers = seen.peers.map((peer) => (peer.standing === silent ? { ...peer, lastResponse } : peer));
    return outcome({ ...seen, peers });
  };
  const survivor = member({ history: old, hasQuorum: false });
  assert.match(
    after(survivor),
    /^wait: http:..c:2380 was restored from a backup.*restore each from the same file.*restart this member/,
  );
  assert.equal(after(empty('b')), 'join, replacing []');
  assert.equal(after(survivor, restored('b', 'c')), 'join, replacing []');
  assert.equal(after(survivor, member({ history: next, members: named('c') })), 'join, replacing []');
});

test('a cluster that only stored data names is never joined', () => {
  const source = (role: Peer['role']): Peer[] => [{ role, urls: url('d'), standing: member() }];
  assert.equal(outcome(seeing(silent, silent, {}, source('learned'))), REPLACES_A);
  assert.match(outcome(seeing(silent, silent, {}, source('hearsay'))), /^wait/);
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

test('a member that does not become ready learns from a quorum that it never will', () => {
  const verdict = (standing: Standing, memberId = plan.local.id): string | undefined => {
    const error = judgeStart({ memberId, clusterId: plan.clusterId, history: old, members: started }, [
      standing,
    ]);
    return error instanceof UnusableData ? error.trouble : error && 'exit';
  };
  assert.equal(verdict(member({ history: old })), undefined);
  assert.equal(verdict(member({ history: old }), 7n), 'removed');
  assert.equal(verdict(member({ history: old, hasQuorum: undefined }), 7n), undefined);
  assert.equal(verdict(member({ history: next })), 'superseded');
  assert.equal(verdict(member({ history: other }), 7n), 'exit');
  assert.equal(verdict(member({ history: other, members: named('c') })), undefined);
  assert.equal(verdict(restored('c')), undefined);
  assert.equal(verdict(restored('b', 'c')), 'superseded');
  assert.equal(verdict(member({ history: next, members: named('c') })), 'superseded');
  assert.equal(verdict(member({ history: old, removed: [] }), 7n), undefined);
  assert.equal(verdict(member({ history: old, removed: [7n] }), 7n), 'removed');
});

test('joins through an unlisted address only if the listed one leads to the same process', () => {
  const [b] = named('b');
  const at = (processToken: string | undefined) =>
    member({ members: [{ ...b!, peerURLs: url('listed') }], memberId: b!.id, processToken });
  const finding = (listed: Standing, configured = at('one')) =>
    outcome(seeing(configured, silent, {}, [{ role: 'hearsay', urls: url('listed'), standing: listed }]));
  assert.equal(finding(at('one')), 'join, replacing []');
  assert.equal(finding(at(undefined), at(undefined)), 'join, replacing []');
  for (const listed of [at('another'), at(undefined), silent])
    assert.match(
      finding(listed),
      /^wait.*may run on a copy.*--endpoints=CLIENT_URL member update \w+ --peer-urls=http:\/\/b:2380/,
    );
});

test('joins an address that it has learned only if the member there lists a configured one', () => {
  const d = { ...started[0]!, id: 4n, name: 'd', peerURLs: url('d') };
  const finding = (members: MemberStanding['members']) => {
    const trust = new Trust([], []);
    trust.review(seeing(member({ members: [...named('b'), d], hasQuorum: false }), silent).peers);
    const seen = seeing(silent, silent, {}, [
      { role: 'hearsay', urls: url('d'), standing: member({ members }) },
    ]);
    return outcome({ ...seen, peers: trust.review(seen.peers) });
  };
  assert.equal(finding([...named('b'), d]), 'join, replacing []');
  assert.match(finding([d]), /^wait.*d:2380 is, but its address may come from a copy/);
});

test('a recovered copy that dials this member, or that its source lists by mistake, is not joined', () => {
  const history: History = { kind: 'founded', origin: 'one', id: 'one', ancestors: [], beganMs: 1 };
  const recovered: History = { kind: 'recovered', origin: 'two', id: 'two', ancestors: ['one'], beganMs: 2 };
  const moved = { ...named('b')[0]!, peerURLs: url('copy') };
  for (const [members, callers] of [
    [started, url('copy')],
    [[...named('a', 'c'), moved], []],
  ] as const) {
    const trust = new Trust([], []);
    const source = member({ history, members });
    for (const listed of [started, named('b'), [moved]]) {
      const standing = member({ history: recovered, members: listed });
      const seen = seeing(source, source, {}, [{ role: 'hearsay', urls: url('copy'), standing }]);
      assert.equal(outcome({ ...seen, peers: trust.review(seen.peers, callers) }), REPLACES_A);
    }
  }
});

test('no invitation makes a member with data, or of another plan, a founder', () => {
  const inviting = (fields: Partial<MemberStanding> = {}) => member({ foundedWith: ['a'], ...fields });
  assert.equal(outcome(seeing(inviting(), silent, { unusable: damaged })), REPLACES_A);
  assert.equal(outcome(seeing(inviting({ clusterId: 7n }), silent)), REPLACES_A);
  assert.equal(outcome(seeing(inviting({ members: named('b', 'c') }), silent)), 'join, replacing []');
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

const DEFAULTS = { mayReplace: false };
const withoutStartOfA = started.map((one) => (one.name === 'a' ? plan.local : one));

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

test('a replacement that loses its data too is told to remove its own ID, not the founding one', () => {
  const members = started.map((one) => (one.name === 'a' ? { ...one, id: 0xbeen } : one));
  assert.match(outcome(seeing(member({ members }), silent, DEFAULTS)), /^exit.*member remove bee"/);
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
  assert.match(
    outcome(seeing(member({ hasQuorum: false }), silent, DEFAULTS)),
    /^exit.*Mount its volume.*has no quorum\. Start its other members.*Only once it has a quorum.*member remove/,
  );
  const lost = member({ hasQuorum: false, sickCauses: ['files-lost'] });
  assert.match(outcome(seeing(lost, silent, DEFAULTS)), /^exit.*save a snapshot of each now/);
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

test('every combination of data, flags and peers keeps the invariants', () => {
  const recovered: History = { ...historyOf(2), kind: 'recovered', ancestors: [historyOf(1).id!] };
  const standings = (name: string): Standing[] => [
    silent,
    empty(name),
    empty(name, 7n),
    { kind: 'waiting', token: name, founds: undefined },
    { ...pristine, members: plan.members },
    ...combinations({
      hasQuorum: [true, false, undefined],
      members: [started, withoutStartOfA, named('b', 'c')],
      history: [undefined, historyOf(1), historyOf(3), recovered],
    }).map(member),
  ];
  const source = { ...named('a')[0]!, peerURLs: url('old') };
  const troubles = ['damaged log', 'damaged store', 'superseded', 'removed', 'copied', 'reverted'] as const;
  const relocated = new RelocatedData(source, 'a copy');
  const actions = new Set<string>();
  for (const { b, c, mayReplace, unusable, archive } of combinations({
    b: standings('b'),
    c: standings('c'),
    mayReplace: [false, true],
    unusable: [undefined, relocated, ...troubles.map((trouble) => new UnusableData(trouble, trouble))],
    archive: ['empty', 'holds data'],
  })) {
    // Without --self-heal, any other trouble ends the start before a survey.
    if (!mayReplace && unusable !== undefined && unusable !== relocated) continue;
    const history = unusable && historyOf(1);
    const decision = decide(seeing(b, c, { mayReplace, unusable, history, archive, clearHome: 'home' }));
    actions.add(decision.action);
    const peers = [b, c];
    const members = peers.filter((peer) => peer.kind === 'member');
    const holds = (condition: boolean, rule: string): void => {
      if (!condition)
        assert.fail(`${rule}: ${inspect({ b, c, mayReplace, unusable, decision }, { depth: 3 })}`);
    };
    if (decision.action === 'found') {
      holds(
        unusable === undefined && archive === 'empty',
        'only an empty member with an empty archive founds',
      );
      holds(
        peers.every((peer) =>
          peer.kind === 'member' ? peer.isPristine : peer.kind === 'waiting' && !!peer.founds,
        ),
        'every founder has answered, and has no data',
      );
    }
    if (decision.action === 'join' || decision.action === 'take place') {
      holds(
        members.some(({ hasQuorum }) => hasQuorum !== false),
        'only a quorum gives an identity',
      );
      holds(mayReplace || (decision.action === 'take place' && !unusable), 'only --self-heal replaces');
      holds(
        unusable === undefined || members.some((peer) => peer.history?.id !== historyOf(3).id),
        'data is never given up for an unrelated history',
      );
    }
    if (decision.action === 'restart' && unusable === relocated)
      holds(
        members.some((peer) => peer.members.some(({ id }) => id === source.id)),
        'a copy runs only where its cluster lists it',
      );
    if ('reason' in decision) holds(!/undefined|\[object/.test(decision.reason), 'the reason is complete');
  }
  assert.deepEqual([...actions].sort(), ['exit', 'found', 'join', 'restart', 'take place', 'wait']);
});
