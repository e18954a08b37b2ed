import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeMember } from '@quorate/storage';
import type { Roster } from '../../contracts/healing.ts';
import { toPeerJson } from '../../contracts/peer-json.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { findMajority, memberOf, peerUrlsOf, standingOf } from '../testing/fixtures.ts';
import { expectNoQuorum } from './running-quorum.ts';

/** A member that lists the others counts even if it gives no standing. */
const listing = (roster: Roster | undefined) => ({ kind: 'silent', reason: '', roster }) as const;

/** Each letter is a member and its peer URL; a capital is a learner. */
function cluster(letters: string, clusterId = 9n): Roster {
  const members = [...letters].map((name, at) => ({
    id: BigInt(at + 1),
    name,
    peerURLs: [name],
    clientURLs: [],
    isLearner: name < 'a',
  }));
  return { clusterId, members };
}

test('only a running majority of a cluster that lists this member counts', async () => {
  const found = async (running: Record<string, Roster>, own = 'a'): Promise<string> => {
    return (await findMajority((url) => listing(running[url]), [...own], [...'abc'])).join('');
  };
  const [three, five, withLearner] = [cluster('abc'), cluster('abcde'), cluster('abcD')];
  assert.equal(await found({ b: three, c: three }), 'bc');
  assert.equal(await found({ b: five, d: five, e: five }), 'bde');
  assert.equal(await found({ b: three }), '');
  assert.equal(await found({ a: three, b: three }), '');
  assert.equal(await found({ b: five, c: five }), '');
  assert.equal(await found({ b: withLearner, D: withLearner }), '');
  assert.equal(await found({ b: three, c: cluster('abc', 8n) }), '');
  assert.equal(await found({ b: cluster('bc'), c: cluster('bc') }), '');
  // Members that are restored one by one wait for each other instead.
  assert.equal(await found({ b: three, c: three }, 'abc'), '');
});

test('one lost request does not hide a running majority', async () => {
  const lost = new Set(['c']);
  const ask = (url: string) => listing(lost.delete(url) ? undefined : cluster('abc'));
  assert.deepEqual(await findMajority(ask, ['a'], ['b', 'c']), ['b', 'c']);
});

test('an offline recovery is refused beside a majority, and names the peers that may be running', async (t) => {
  const members = [1, 2, 3].map((id) => memberOf(id));
  const list = {
    status: 200,
    headers: { 'x-etcd-cluster-id': '9' },
    body: Buffer.from(`[${members.map(encodeMember)}]`),
  };
  let status = 404;
  let failures: Record<string, string> = {};
  t.mock.method(PeerHttpClient.prototype, 'fetch', async ({ url, path }: { url: string; path: string }) => {
    const code = failures[url];
    if (code !== undefined) throw Object.assign(new Error(code), { code });
    return path === '/members' ? list : { ...list, status };
  });
  await assert.rejects(
    expectNoQuorum(1n, members, 'Advice'),
    /quorum is not lost.*0\.2:2380.*0\.3:2380.*Advice/,
  );
  // Members that are stopping, or refuse the caller's certificate, still list their cluster.
  status = 503;
  await assert.rejects(expectNoQuorum(1n, members, ''), /quorum is not lost/);
  // So do members whose report this release cannot read.
  status = 200;
  await assert.rejects(expectNoQuorum(1n, members, ''), /quorum is not lost/);
  status = 404;
  for (const code of ['ECONNREFUSED', 'ETIMEDOUT']) {
    failures = { [String(peerUrlsOf(3))]: code };
    assert.deepEqual(
      (await expectNoQuorum(1n, members, '')).unchecked,
      code === 'ETIMEDOUT' ? [`${peerUrlsOf(3)} (${code})`] : [],
    );
  }
});

test('an offline recovery names the peers that run without their files', async (t) => {
  const members = [1, 2, 3].map((id) => memberOf(id));
  t.mock.method(PeerHttpClient.prototype, 'fetch', async ({ url, path }: { url: string; path: string }) => {
    const sickCauses = url === String(peerUrlsOf(2)) ? ['files-lost'] : [];
    const standing = toPeerJson(standingOf(members, { sickCauses }));
    const body = Buffer.from(path === '/members' ? `[${members.map(encodeMember)}]` : standing);
    return { status: 200, headers: { 'x-etcd-cluster-id': '9' }, body };
  });
  assert.deepEqual(await expectNoQuorum(1n, members, ''), { unchecked: [], withoutFiles: peerUrlsOf(2) });
});
