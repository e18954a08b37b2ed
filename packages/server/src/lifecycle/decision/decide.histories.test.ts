// Which cluster a member trusts beside a recovery, a restore or a copy.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { History } from '@quorate/storage';
import { type MemberStanding, type Standing, UnusableData } from '../../contracts/healing.ts';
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
import { judgeStart } from './judge-start.ts';
import type { Peer } from './observation.ts';
import { Trust } from './trust.ts';

const history = (id: string, ...ancestors: string[]): History => ({
  kind: 'recovered',
  origin: id,
  id,
  ancestors,
  beganMs: 1,
});
const [old, next, other] = [history('1'), history('2', '1'), history('3')];
const restored = (...names: string[]) =>
  member({ clusterId: 7n, history: { ...next, kind: 'restored' }, members: named(...names) });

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

test('a cluster that only stored data names is never joined', () => {
  const source = (role: Peer['role']): Peer[] => [{ role, urls: url('d'), standing: member() }];
  assert.equal(outcome(seeing(silent, silent, {}, source('learned'))), REPLACES_A);
  assert.match(outcome(seeing(silent, silent, {}, source('hearsay'))), /^wait/);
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
