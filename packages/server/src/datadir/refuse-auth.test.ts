// Data under authentication, which a member of ours must not lay open.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { permanent, V2Store } from '@quorate/v2store';
import type { AuthApplier } from '../apply/applier.ts';
import { TestPlace } from '../member/testing/fixtures.ts';
import { AUTH_ENABLED_KEY, refuseV2AuthEnabled } from './refuse-auth.ts';

test('a store under authentication is served only by a member that has it', async (t) => {
  const place = new TestPlace();
  t.after(() => place.remove());
  await (await place.start()).stop();
  place.backend = place.backend?.crash();
  place.backend?.put('auth', AUTH_ENABLED_KEY, Buffer.of(1));
  await place.backend?.forceCommit();

  await assert.rejects(place.start(), { name: 'FatalError', message: /every key would be open/ });
  const auth: AuthApplier = {
    apply: () => assert.fail('nothing is proposed'),
    check: () => undefined,
  };
  await (await place.start({ auth })).stop();
});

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
