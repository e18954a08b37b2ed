import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { Permission, PermissionType } from '@quorate/proto';
import { AuthStore } from '../auth/auth-store.ts';
import { earlyRefusal, type RefusalState } from './early-refusal.ts';

test('a grant is refused exactly if the role would keep other access to that range', () => {
  const random = seededRandom(1);
  const store = new AuthStore({ get: () => undefined, put: () => {}, delete: () => {}, range: () => [] });
  const permissionsOf = (name: string) => store.role(name).keyPermission;
  const state = { auth: { permissionsOf }, goRelease: {}, alarms: {} } as unknown as RefusalState;
  let refusals = 0;
  for (let round = 0; round < 1000; round++) {
    const name = `role${Math.floor(round / 10)}`;
    if (round % 10 === 0) store.addRole(name);
    const perm = Permission.from({
      permType: random.nextBelow(3),
      key: 'ab'[random.nextBelow(2)],
      rangeEnd: ['', 'c', 'd'][random.nextBelow(3)],
    });
    const refusal = earlyRefusal(state, {
      kind: 'authRoleGrantPermission',
      request: { name, perm },
      raw: undefined,
      requester: undefined,
    });
    store.grantPermission(name, perm);
    const others = permissionsOf(name).filter(
      ({ key, rangeEnd, permType }) =>
        key[0] === perm.key[0] && rangeEnd[0] === perm.rangeEnd[0] && permType !== perm.permType,
    );
    assert.equal(refusal !== undefined, others.length > 0 && perm.permType !== PermissionType.READWRITE);
    if (refusal !== undefined) refusals++;
  }
  assert.ok(refusals > 0);
});
