import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { services } from '@quorate/proto';
import type { MembershipResult } from '../../../contracts/member-api.ts';
import { call, failure, start } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

const { MemberAdd, MemberUpdate, MemberRemove, MemberPromote } = services.Cluster;

test('membership calls are proposed and return the members, and a promotion carries a verified token', async (t) => {
  const { router, member, auth, promotions } = await startApi(t);
  const members = member.membership.members();
  const proposed: unknown[] = [];
  member.propose = ({ kind, request }, sink) => {
    proposed.push([kind, request]);
    if (auth.access.enabled) sink.failed(errors.timeout);
    else sink.done({ kind, members, member: members[0] } as MembershipResult);
  };
  const peerURLs = ['http://localhost:2'];
  const added = await call(router, MemberAdd, { peerURLs, isLearner: true });
  assert.deepEqual([added.member?.ID, added.members], [member.memberId, [added.member]]);
  assert.deepEqual((await call(router, MemberUpdate, { ID: 2n, peerURLs })).members, added.members);
  assert.deepEqual((await call(router, MemberRemove, { ID: 2n })).members, added.members);
  await start(router, MemberPromote, { ID: 2n }, { token: 'unverified' }).outcome;
  const token = await auth.enable().access.authenticator.login('root', 'root');
  const { message } = await failure(router, MemberPromote, { ID: 2n }, { token });
  assert.deepEqual(promotions, [undefined, message]);
  assert.deepEqual(proposed, [
    ['memberAdd', { peerURLs, isLearner: true }],
    ['memberUpdate', { id: 2n, peerURLs }],
    ['memberRemove', { id: 2n }],
    ['memberPromote', { id: 2n, token: undefined }],
    ['memberPromote', { id: 2n, token }],
  ]);
});
