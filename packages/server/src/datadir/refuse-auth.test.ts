// Data under authentication, which a member of ours must not lay open.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { permanent, V2Store } from '@quorate/v2store';
import { refuseV2AuthEnabled } from './refuse-auth.ts';

test('v2 keys are refused while their own flag is set', () => {
  const v2 = new V2Store();
  const set = (value: string): unknown => v2.set('/2/enabled', false, value, permanent, 0);
  refuseV2AuthEnabled(v2);
  set('false');
  refuseV2AuthEnabled(v2);
  set('true');
  assert.throws(() => refuseV2AuthEnabled(v2), { name: 'FatalError', message: /every v2 key would be open/ });
  assert.equal(v2.stats.getsSuccess + v2.stats.getsFail, 0, 'clients have read nothing');
});
