import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { DowngradeAction, services } from '@quorate/proto';
import type { DowngradeInfo } from '../../../contracts/member-api.ts';
import { start } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';
import { checkTarget, downgradeTooFar } from './downgrade.ts';

test('one downgrade at a time is enabled, by one minor version, and can be cancelled', async (t) => {
  const { router, member } = await startApi(t);
  const none = member.membership.downgradeInfo();
  member.propose = ({ request }, sink) => {
    member.membership.downgradeInfo = () => request as DowngradeInfo;
    sink.done({ kind: 'downgradeInfoSet', revision: 1 });
  };
  for (const [action, version, expected, targetVersion] of [
    ['CANCEL', '', errors.noInflightDowngrade.message, ''],
    ['ENABLE', 'x', errors.wrongDowngradeVersionFormat.message, ''],
    ['ENABLE', '3.5', errors.invalidDowngradeTargetVersion.message, ''],
    ['VALIDATE', '3.6', '3.7', ''],
    ['ENABLE', '3.6.4', '3.7', '3.6.0'],
    ['ENABLE', '3.6', errors.downgradeInProcess.message, '3.6.0'],
    ['CANCEL', '', '3.7', ''],
  ] as const) {
    const outcome = await start(router, services.Maintenance.Downgrade, {
      action: DowngradeAction[action],
      version,
    }).outcome;
    assert.equal(outcome.error === undefined ? outcome.response.version : outcome.error.message, expected);
    assert.deepEqual(member.membership.downgradeInfo(), { enabled: targetVersion !== '', targetVersion });
  }
  assert.equal(checkTarget('3.4.0', '3.5.0', none), downgradeTooFar);
  assert.equal(checkTarget('3.6.0', undefined, none), errors.clusterVersionUnavailable);
});
