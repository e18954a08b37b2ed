import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, seededRandom } from '@quorate/base';
import { Permission, PermissionType, TxnRequest } from '@quorate/proto';
import type { RaftOp } from '../../contracts/member-api.ts';
import { AuthStore } from '../../state/auth/auth-store.ts';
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

test('alarms are enforced before the proposal only if a Go member may miss one', () => {
  const put = TxnRequest.from({ failure: [{ requestPut: { key: 'k' } }] });
  const refusals = (alarms: object, enforcesEveryAlarm = false) =>
    [
      [{ kind: 'put' }, { kind: 'leaseGrant' }, { kind: 'txn', request: put }],
      [
        { kind: 'deleteRange' },
        { kind: 'compaction' },
        { kind: 'leaseRevoke' },
        { kind: 'txn', request: TxnRequest.create() },
      ],
      [{ kind: 'alarm' }, { kind: 'authRoleGrantPermission', request: {} }],
    ].flatMap((alike) => {
      const state = { alarms, goRelease: { rules: { enforcesEveryAlarm } } } as RefusalState;
      return [...new Set(alike.map((op) => earlyRefusal(state, op as RaftOp)))];
    });
  assert.deepEqual(refusals({ noSpace: true }), [errors.noSpace, undefined, undefined]);
  assert.deepEqual(refusals({ corrupt: true }), [errors.corrupt, errors.corrupt, undefined]);
  for (const none of [refusals({}), refusals({ corrupt: true }, true)])
    assert.deepEqual(none, [undefined, undefined, undefined]);
});

test('beside a Go member, the order of equal keys is trusted only in a short list', () => {
  const isRefused = (keys: string): boolean => {
    const held = [...keys].map((key, at) =>
      Permission.from({ permType: PermissionType.READWRITE, key, rangeEnd: `z${at}` }),
    );
    const state = {
      auth: { permissionsOf: () => held },
      goRelease: { followed: '3.5.0' },
    } as unknown as RefusalState;
    const request = { name: 'role', perm: Permission.from({ key: 'a', rangeEnd: 'z0' }) };
    return earlyRefusal(state, { kind: 'authRoleGrantPermission', request } as RaftOp) !== undefined;
  };
  assert.deepEqual(['aabcde', 'aabcdef', 'abcdefg'].map(isRefused), [false, true, false]);
});
