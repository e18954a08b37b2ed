// Admission of peers by cluster ID and version.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { membersBody, parseMembers } from '../requests/members-json.ts';
import { requestHeaders, senderOf, softwareOf } from './headers.ts';
import { CLUSTER_ID_MISMATCH, INCOMPATIBLE_VERSION, refusalOf } from './refusal.ts';

const identity = {
  id: 1n,
  clusterId: 0xabcn,
  serverVersion: '3.7.0',
  peerURLs: ['http://a:1', 'http://b:2'],
};

function lower(headers: Record<string, string>): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
}

test('members of the same cluster with compatible versions are admitted', () => {
  const own = lower(requestHeaders(identity));
  assert.equal(refusalOf(own, identity), undefined);
  const go = { ...own, 'x-server-version': '3.4.23', 'x-min-cluster-version': '3.0.0' };
  assert.equal(refusalOf(go, identity), undefined);
  assert.deepEqual(senderOf(own), { id: 1n, peerURLs: ['http://a:1', 'http://b:2'] });
});

test("an incompatible or invalid version, or another cluster ID, is rejected with etcd's text", () => {
  const own = lower(requestHeaders(identity));
  assert.equal(refusalOf({ ...own, 'x-server-version': '2.3.8' }, identity), INCOMPATIBLE_VERSION);
  assert.equal(refusalOf({ ...own, 'x-min-cluster-version': '3.8.0' }, identity), INCOMPATIBLE_VERSION);
  assert.equal(refusalOf({ ...own, 'x-server-version': 'new' }, identity), INCOMPATIBLE_VERSION);
  // etcd 2.0 sends no version headers.
  assert.equal(refusalOf({ 'x-etcd-cluster-id': 'abc' }, identity), INCOMPATIBLE_VERSION);
  assert.equal(refusalOf({ ...own, 'x-etcd-cluster-id': 'abd' }, identity), CLUSTER_ID_MISMATCH);
});

test('a Quorate member is distinguished from Go etcd of the same version', () => {
  const own = lower(requestHeaders(identity));
  assert.deepEqual(softwareOf(own), { version: '3.7.0', isOurs: true });
  const { 'x-server-software': _, ...go } = own;
  assert.deepEqual(softwareOf(go), { version: '3.7.0', isOurs: false });
  assert.equal(softwareOf({ ...go, 'x-server-version': 'new' }), undefined);
});

test('member IDs above 2^53 survive a JSON round trip', () => {
  const members = [
    {
      id: 0xfffffffffffffffen,
      name: 'a"{',
      peerURLs: ['http://a:1'],
      clientURLs: ['http://a:2'],
      isLearner: true,
    },
    { id: 9007199254740993n, name: '', peerURLs: ['http://b:1'], clientURLs: [], isLearner: false },
  ];
  assert.deepEqual(parseMembers(membersBody(members)), members);
  assert.deepEqual(parseMembers('[]'), []);
  assert.deepEqual(parseMembers('null'), []);
  assert.throws(() => parseMembers('{"id":1}'), SyntaxError);
});
