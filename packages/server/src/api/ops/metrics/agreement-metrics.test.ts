import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Agreement } from '../../../contracts/agreement.ts';
import type { MembershipApi } from '../../../contracts/member-api.ts';
import { addAgreementMetrics } from './agreement-metrics.ts';
import { Exposition } from './exposition.ts';

test('a Go member that differs is reported only until it is removed', () => {
  const members = [{ id: 1n }, { id: 2n }];
  const agreement = {
    history: () => undefined,
    isForeign: () => false,
    digests: () => ({ equal: [], different: [] }),
  } as unknown as Agreement;
  const membership = { members: () => members } as unknown as MembershipApi;
  const page = new Exposition();
  addAgreementMetrics(page, agreement, membership, new Map([[2n, true]]));
  assert.match(page.render(), /^quorate_go_member_differs\{member="2"\} 1$/m);
  members.pop();
  assert.doesNotMatch(page.render(), /^quorate_go_member_differs/m);
});
